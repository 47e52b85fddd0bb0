/**
 * Thrown by synchronous code that needs something which is being fetched: an encryption key, or a newer CRD. It is not a
 * failure. `withKeys`, `withConversions` and `eachWithConversions` wait for the fetch and repeat the call.
 */
export class FetchPending extends Error {
  override readonly name = 'FetchPending';
  readonly fetched: Promise<unknown>;
  constructor(fetched: Promise<unknown>) {
    super('a fetch was requested outside of withKeys');
    this.fetched = fetched;
  }
}

/** Runs a function that encrypts or decrypts. It may run again, so it must have no side effects. */
export async function withKeys<T>(work: () => T): Promise<T> {
  for (;;) {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof FetchPending)) throw error;
      await error.fetched;
    }
  }
}
