import { ownText } from '../../base/own-text.ts';
import { ACCOUNT_LIMITS, SHORTAGE_LIMITS } from './limits.ts';

/** The tallies age in steps of this part of their half-life. */
const STEPS = 16;

/**
 * The net bytes that each author has recently added through this server. It is no `BoundedMap`, because a full table
 * must forget its lightest authors, and not those that have been idle.
 */
export class Authors {
  readonly #addedBytes = new Map<string, number>();
  #agedMs: number | undefined;

  add(author: string, sizeBytes: number, nowMs: number): void {
    this.#age(nowMs);
    const known = this.#addedBytes.get(author);
    const total = (known ?? 0) + sizeBytes;
    if (total <= 0) this.#addedBytes.delete(author);
    else this.#addedBytes.set(known === undefined ? ownText(author) : author, total);
    if (this.#addedBytes.size <= ACCOUNT_LIMITS.maxRows) return;
    for (const [name] of heaviestFirst(this.#addedBytes).slice(ACCOUNT_LIMITS.maxRows / 2))
      this.#addedBytes.delete(name);
  }

  get addedBytes(): ReadonlyMap<string, number> {
    return this.#addedBytes;
  }

  clear(): void {
    this.#addedBytes.clear();
  }

  #age(nowMs: number): void {
    const halfLives = (nowMs - (this.#agedMs ??= nowMs)) / SHORTAGE_LIMITS.halfLifeMs;
    if (halfLives < 1 / STEPS) return;
    this.#agedMs = nowMs;
    for (const [author, sizeBytes] of this.#addedBytes) {
      const aged = sizeBytes / 2 ** halfLives;
      if (aged < SHORTAGE_LIMITS.objectBytes) this.#addedBytes.delete(author);
      else this.#addedBytes.set(author, aged);
    }
  }
}

export const heaviestFirst = (sizes: Iterable<readonly [string, number]>): (readonly [string, number])[] =>
  [...sizes].sort((a, b) => b[1] - a[1]);
