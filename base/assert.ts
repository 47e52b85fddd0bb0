/** A violated invariant. It is always a programming error, never a user's, and the process must stop. */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/** Throws if an invariant is violated. Assertions stay enabled in production. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Reports a violated invariant. `if (…) broken(…)` builds the message only on failure. */
export function broken(message: string): never {
  throw new AssertionError(message);
}

/** Marks a branch that the types say cannot be reached. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${String(value)}`);
}
