/**
 * Thrown by synchronous code that needs an encryption key which is being fetched. It is not a failure: `withKeys` and
 * `eachWithConversions` wait for the fetch and repeat the call, which then finds the key or the reason for its absence.
 */
export class KeyPending extends Error {
  override readonly name = 'KeyPending';
  readonly fetched: Promise<unknown>;
  constructor(fetched: Promise<unknown>) {
    super('an encryption key was requested outside of withKeys');
    this.fetched = fetched;
  }
}

/** Runs a function that encrypts or decrypts. It may run again, so it must have no side effects. */
export async function withKeys<T>(work: () => T): Promise<T> {
  for (;;) {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof KeyPending)) throw error;
      await error.fetched;
    }
  }
}
