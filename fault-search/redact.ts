import type { Finding } from './finding.ts';
import { type Entry, valueAt } from './state/entry.ts';

/** Shorter values, such as `true` or a port, would match unrelated text. */
const MIN_SECRET_LENGTH = 6;

/** Masks the values of a run's Secrets in texts, because a program may log them or copy them into other objects. */
export class Redactor {
  readonly #values = new Set<string>();

  /** Remembers the values of an entry if it is a Secret, both in Base64 and line by line. */
  note({ kind, group, body }: Entry): void {
    if (kind !== 'Secret' || group !== '') return;
    for (const encoded of Object.values(valueAt(body, 'data') ?? {}).map(String)) {
      const lines = Buffer.from(encoded, 'base64').toString().split('\n');
      for (const value of [encoded, ...lines.map((line) => line.trim())])
        if (value.length >= MIN_SECRET_LENGTH) this.#values.add(value);
    }
  }

  readonly text = (text: string): string => {
    let masked = text;
    for (const value of this.#values) masked = masked.replaceAll(value, '••••••••');
    return masked;
  };

  /** A finding's own text has only names and paths. */
  readonly finding = ({ objects, output, ...rest }: Finding): Finding => ({
    ...rest,
    ...(objects && { objects: { expected: this.text(objects.expected), actual: this.text(objects.actual) } }),
    ...(output && { output: output.map(this.text) }),
  });
}
