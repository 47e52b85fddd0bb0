import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { MIN_MAX_FRAME_BYTES } from '../../net/http2/protocol.ts';
import {
  decodeDeleteRangeResponse,
  decodeRangeResponse,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  encodeDefragmentRequest,
  encodeDeleteRangeRequest,
  encodeHashKVRequest,
  encodeRangeRequest,
  encodeSnapshotRequest,
} from '../../proto/gen/etcd.ts';
import { ALL, call, fill, keyOf } from '../growth/fill.ts';
import { compact, onConnection } from '../growth/maintenance.ts';

const VALUE_BYTES = 500;
const LARGE_VALUE_BYTES = 100_000;
const LARGE_WRITERS = 16;

/** A store of one member, and the number of keys with which it is filled. */
export interface Filled {
  readonly url: string;
  readonly keys: number;
}

/** Work on all keys of a store. */
export interface Operation {
  readonly name: string;
  /** Whether each round first puts all keys, which is not timed. */
  readonly refills?: true;
  /** Returns a check of the response, if there is one. It is not timed. */
  run(store: Filled): Promise<(() => void) | undefined>;
}

/** Puts all keys. */
export const putAll = ({ url, keys }: Filled): Promise<void> => fill([url], keys, VALUE_BYTES);

/** The operations, in an order in which each finds the keys that it needs. */
export const OPERATIONS: readonly Operation[] = [
  { name: 'get all keys and values', run: (store) => list(store, { keysOnly: false }) },
  { name: 'list only the keys', run: (store) => list(store, { keysOnly: true }) },
  { name: 'hash the store', run: ({ url }) => maintain(url, 'HashKV', encodeHashKVRequest({ revision: 0 })) },
  { name: 'receive a snapshot', run: ({ url }) => maintain(url, 'Snapshot', encodeSnapshotRequest({})) },
  { name: 'compact one revision of each key, and defragment', refills: true, run: compactAndDefragment },
  { name: 'delete all keys by prefix', refills: true, run: deleteAll },
];

/** Makes `count` puts of 100 KB to ten keys. The generator has no flow control, so it uses the store's client. */
export async function putLargeValues(url: string, count: number): Promise<void> {
  const client = connectKvClient({ endpoints: [url] });
  const value = randomBytes(LARGE_VALUE_BYTES);
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < count) await client.put({ ...EMPTY_PUT_REQUEST, key: keyOf(next++ % 10), value });
  };
  try {
    await Promise.all(Array.from({ length: LARGE_WRITERS }, write));
  } finally {
    await client.close();
  }
}

async function list({ url, keys }: Filled, { keysOnly }: { readonly keysOnly: boolean }): Promise<() => void> {
  const response = await respond(url, 'Range', encodeRangeRequest({ ...EMPTY_RANGE_REQUEST, ...ALL, keysOnly }));
  return () => assert.equal(decodeRangeResponse(response).kvs.length, keys);
}

async function deleteAll({ url, keys }: Filled): Promise<() => void> {
  const response = await respond(url, 'DeleteRange', encodeDeleteRangeRequest({ ...ALL, prevKv: false }));
  return () => assert.equal(decodeDeleteRangeResponse(response).deleted, keys);
}

async function compactAndDefragment({ url }: Filled): Promise<undefined> {
  await onConnection(url, compact);
  return maintain(url, 'Defragment', encodeDefragmentRequest({}));
}

/** Returns the response to a call of the KV service. */
async function respond(url: string, method: string, request: Uint8Array): Promise<Uint8Array> {
  let response: Uint8Array = new Uint8Array(0);
  await onConnection(url, (connection) =>
    call(connection, `/etcdserverpb.KV/${method}`, request, (message) => {
      // A message of one frame is a view of the buffer that the next read overwrites.
      response = message.length > MIN_MAX_FRAME_BYTES ? message : Uint8Array.from(message);
    }),
  );
  return response;
}

/** Makes a call of the Maintenance service, and discards its responses. */
async function maintain(url: string, method: string, request: Uint8Array): Promise<undefined> {
  await onConnection(url, (connection) => call(connection, `/etcdserverpb.Maintenance/${method}`, request));
}
