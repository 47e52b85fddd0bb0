import type { CachedObject } from './types.ts';

type Listener = (objects: readonly CachedObject[]) => void;

/** The pages of the first attempt to fill a cache, so that a copy of the cache can be loaded at the same time. */
export class Preview {
  /** Undefined when the attempt has ended. */
  #pages: (readonly CachedObject[])[] | undefined = [];
  #revision: number | undefined;
  readonly #listeners = new Set<Listener>();

  /** See `ResourceCache.preview`. */
  subscribe(onObjects: Listener): () => number | undefined {
    if (this.#pages === undefined) return () => undefined;
    for (const page of this.#pages) onObjects(page);
    this.#listeners.add(onObjects);
    return () => {
      this.#listeners.delete(onObjects);
      return this.#revision;
    };
  }

  add(page: readonly CachedObject[]): void {
    if (this.#pages === undefined) return;
    this.#pages.push(page);
    for (const onObjects of this.#listeners) onObjects(page);
  }

  /** Records that the pages are the whole state at `revision`. */
  complete(revision: number): void {
    if (this.#pages !== undefined) this.#revision = revision;
  }

  end(): void {
    this.#pages = undefined;
    this.#listeners.clear();
  }
}
