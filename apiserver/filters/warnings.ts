import { FILTER_LIMITS } from './limits.ts';

/**
 * The Warning headers of one response. Source: apiserver endpoints/filters/warning.go, apimachinery util/net
 * NewWarningHeader.
 */
export class Warnings {
  readonly #texts = new Set<string>();

  add(text: string): void {
    // biome-ignore lint/suspicious/noControlCharactersInRegex: a header cannot hold them.
    const clean = text.replace(/[\x00-\x1f\x7f]+/g, ' ').trim();
    if (clean !== '') this.#texts.add(clean);
  }

  get count(): number {
    return this.#texts.size;
  }

  /** Drops all but the first `count` warnings. */
  truncate(count: number): void {
    for (const text of [...this.#texts].slice(count)) this.#texts.delete(text);
  }

  /** Returns the header values, truncating each if their total is too long. */
  headers(): readonly string[] {
    const texts = [...this.#texts];
    const total = texts.reduce((sum, text) => sum + text.length, 0);
    const cut = total > FILTER_LIMITS.maxWarningChars ? FILTER_LIMITS.warningCutChars : Number.POSITIVE_INFINITY;
    let left: number = FILTER_LIMITS.maxWarningChars;
    const values: string[] = [];
    for (const text of texts) {
      // The warning that exceeds the limit is the last one.
      if (left <= 0) break;
      const shown = text.slice(0, cut);
      left -= shown.length;
      values.push(`299 - "${asHeader(shown)}"`);
    }
    return values;
  }
}

/** Quotes a warning, with non-ASCII bytes as latin1, which is how Node writes headers. */
function asHeader(text: string): string {
  return Buffer.from(text.replaceAll('\\', '\\\\').replaceAll('"', '\\"'), 'utf8').toString('latin1');
}
