import { bytesOf, utf8Text } from '../../base/bytes.ts';
import { type ApiError, internalError } from '../errors.ts';

/**
 * Why a stored value cannot be read. Only a damaged one is known to be lost.
 * - `unavailable`: its KMS plugin does not work now.
 * - `missing-key`: the configuration lacks its key, or a working KMS rejects it.
 * - `damaged`: the key that it names does not decrypt it, or the result is not an object.
 * - `unsupported`: it is an object, but of a version or with a value that this release cannot decode.
 */
export type Fault = 'unavailable' | 'missing-key' | 'damaged' | 'unsupported';

/** Returns the fault that an error of decrypting or decoding reports. */
export const faultOf = (error: unknown): Fault =>
  error instanceof Error && 'fault' in error ? (error.fault as Fault) : 'unsupported';

/** A value in the store is not an object of its resource. The message never quotes the value, which may be secret. */
export class UnreadableValue extends Error {
  override readonly name = 'UnreadableValue';
  readonly fault: Fault;

  constructor(message: string, fault: Fault = 'unsupported') {
    super(message);
    this.fault = fault;
  }
}

/** A key of the store whose value cannot be decoded or decrypted. */
export interface Unreadable {
  /** The key, as a byte string. */
  readonly key: string;
  /** Never quotes the value. */
  readonly reason: string;
  readonly fault?: Fault | undefined;
}

/** Returns the 500 of a request that needs an unreadable object. */
export const unreadableObject = ({ key, reason }: Unreadable): ApiError =>
  internalError(`the stored object at ${JSON.stringify(utf8Text(bytesOf(key)))} cannot be read: ${reason}`);
