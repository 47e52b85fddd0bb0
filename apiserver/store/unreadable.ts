import { bytesOf, utf8Text } from '../../base/bytes.ts';
import { type ApiError, internalError } from '../errors.ts';

/** A value in the store is not an object of its resource. The message never quotes the value, which may be secret. */
export class UnreadableValue extends Error {
  override readonly name = 'UnreadableValue';
}

/** A key of the store whose value cannot be decoded or decrypted. */
export interface Unreadable {
  /** The key, as a byte string. */
  readonly key: string;
  /** Never quotes the value. */
  readonly reason: string;
}

/** Returns the 500 of a request that needs an unreadable object. */
export const unreadableObject = ({ key, reason }: Unreadable): ApiError =>
  internalError(`the stored object at ${JSON.stringify(utf8Text(bytesOf(key)))} cannot be read: ${reason}`);
