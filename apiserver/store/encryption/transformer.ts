import type { Fault } from '../unreadable.ts';

/** A decrypted value. */
export interface Revealed {
  readonly value: Buffer;
  /** The value should be written again, even when nothing in it changes: another key or form is used for writing. */
  readonly isStale: boolean;
}

/**
 * Converts between values and their stored form. `key` is the whole key in the store, a byte string. Must be
 * called inside `withKeys` or `eachWithConversions`. Errors: TransformError.
 */
export interface ValueTransformer {
  fromStorage(stored: Buffer, key: string): Revealed;
  toStorage(value: Buffer, key: string): Buffer;
}

/** Thrown for a stored value that no key decrypts or that was modified. It never includes the value or a key. */
export class TransformError extends Error {
  override readonly name = 'TransformError';
  readonly fault: Fault;

  constructor(message: string, fault: Fault = 'damaged') {
    super(message);
    this.fault = fault;
  }
}

/** Thrown when a KMS plugin does not provide a key. The same call may succeed later. */
export class KeyUnavailable extends TransformError {
  constructor(message: string, fault: Fault = 'unavailable') {
    super(message, fault);
  }
}

/** Returns what a command that reads stored values should advise after an error, if a key is the cause. */
export function adviseOnKeys(error: unknown): string | undefined {
  if (!(error instanceof TransformError)) return undefined;
  return error.fault === 'unavailable' ? 'try again when the KMS is available' : 'check --encryption-provider-config';
}

/** A transformer and the prefix of the values that it writes. */
export interface Prefixed {
  readonly prefix: string;
  readonly transformer: ValueTransformer;
}

/** The prefix of encrypted values of every provider. */
/** The prefix of every encrypted value. */
export const ENCRYPTED = Buffer.from('k8s:enc:');

/** Reports whether any provider has encrypted a value. */
export const isEncrypted = (stored: Buffer): boolean => hasPrefix(stored, ENCRYPTED);

/** Leaves values unchanged. It rejects encrypted ones, which would otherwise be mistaken for damaged objects. */
export const identity: ValueTransformer = {
  fromStorage: (stored) => {
    if (isEncrypted(stored))
      throw new TransformError('identity transformer tried to read encrypted data', 'missing-key');
    return { value: stored, isStale: false };
  },
  toStorage: (value) => value,
};

/**
 * Writes with the first of `choices`, and reads with any whose prefix the value has, in order: several may have the
 * same prefix and other keys. `otherwise` is the error when no prefix fits. Source: apiserver
 * storage/value/transformer.go.
 */
export function firstOf(choices: readonly [Prefixed, ...Prefixed[]], otherwise: string): ValueTransformer {
  const prefixed = choices.map(({ prefix, transformer }) => ({ prefix: Buffer.from(prefix), transformer }));
  const writer = choices[0].transformer;
  const own = Buffer.from(choices[0].prefix);
  return {
    fromStorage: (stored, key) => {
      const failures: TransformError[] = [];
      for (const [index, { prefix, transformer }] of prefixed.entries()) {
        if (!hasPrefix(stored, prefix)) continue;
        try {
          const { value, isStale } = transformer.fromStorage(stored.subarray(prefix.length), key);
          return { value, isStale: isStale || index > 0 };
        } catch (error) {
          if (!(error instanceof TransformError) || error instanceof KeyUnavailable) throw error;
          // An empty prefix matches everything, so a value that it cannot read may belong to a later transformer.
          if (prefix.length > 0) failures.push(error);
        }
      }
      const [first = otherwise, ...others] = new Set(failures.map(({ message }) => message));
      const fault = failures.some((each) => each.fault === 'damaged') ? 'damaged' : 'missing-key';
      throw new TransformError(others.length === 0 ? first : `[${[first, ...others].join(', ')}]`, fault);
    },
    toStorage: (value, key) => {
      const stored = writer.toStorage(value, key);
      return own.length === 0 ? stored : Buffer.concat([own, stored]);
    },
  };
}

/** Reports whether the bytes begin with the prefix. */
export const hasPrefix = (bytes: Buffer, prefix: Buffer): boolean =>
  bytes.length >= prefix.length && bytes.compare(prefix, 0, prefix.length, 0, prefix.length) === 0;
