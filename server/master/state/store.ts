import { utf8Bytes } from '../../../base/bytes.ts';
import {
  type Compare,
  CompareResult,
  CompareTarget,
  EMPTY_COMPARE,
  EMPTY_PUT_REQUEST,
  type RequestOp,
} from '../../../proto/gen/etcd.ts';

/** Returns the condition that a key was last written at `modRevision`; with 0, that it does not exist. */
export const unchangedSince = (key: string, modRevision: number): Compare => ({
  ...EMPTY_COMPARE,
  key,
  result: CompareResult.EQUAL,
  target: CompareTarget.MOD,
  targetUnion: { case: 'modRevision', modRevision },
});

/** Returns a transaction operation that writes a string. */
export const put = (key: string, value: string, lease = 0n): RequestOp => ({
  request: { case: 'requestPut', requestPut: { ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(value), lease } },
});
