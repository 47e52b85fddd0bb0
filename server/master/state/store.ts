/** Reads and writes the masters' records. */

import { prefixEnd, utf8Bytes, utf8Text } from '../../../base/bytes.ts';
import type { CallOptions } from '../../../etcd-client/call-options.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import {
  type Compare,
  CompareResult,
  CompareTarget,
  decodeKeyValue,
  EMPTY_COMPARE,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  type KeyValue,
  type RequestOp,
} from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { RECORDS } from './records.ts';

/** Rows of the store by key, as they were read together. */
export type Records = ReadonlyMap<string, KeyValue>;

/** One record of `RECORDS` with its type. If its key is a prefix, an `id` names one of its values. */
export class StoreRecord<T> {
  readonly key: string;
  readonly #isText: boolean;

  /** Values are JSON unless `isText`. */
  constructor(name: keyof typeof RECORDS, { isText = false } = {}) {
    this.key = RECORDS[name].key;
    this.#isText = isText;
  }

  /** Returns the value. A malformed one counts as absent, so that a master replaces it. */
  in(records: Records, id = ''): T | undefined {
    const row = records.get(this.key + id);
    const text = row && utf8Text(row.value);
    return (text === undefined || this.#isText ? text : (parseJson(text) ?? undefined)) as T | undefined;
  }

  /** Returns the values by id. */
  allIn(records: Records): ReadonlyMap<string, T> {
    const ids = [...records.keys()].filter((key) => key.startsWith(this.key)).map((key) => key.slice(this.key.length));
    const values = ids.map((id) => [id, this.in(records, id)] as const);
    return new Map(values.filter((entry): entry is readonly [string, T] => entry[1] !== undefined));
  }

  /** Returns the revision of the last write, or 0. */
  revisionIn(records: Records): number {
    return records.get(this.key)?.modRevision ?? 0;
  }

  /** Returns the condition that nothing has written the record since `records` were read. */
  unchangedIn(records: Records): Compare {
    return unchangedSince(this.key, this.revisionIn(records));
  }

  /** Reads one value with its revision. Errors: StoreError. */
  async read(
    kv: KvClient,
    options?: ReadOptions,
  ): Promise<{ readonly value: T | undefined; readonly revision: number }> {
    const records = await fetchRecords(kv, [this], options);
    return { value: this.in(records), revision: this.revisionIn(records) };
  }

  put(value: T, id = '', lease = 0n): RequestOp {
    return put(this.key + id, this.#isText ? String(value) : JSON.stringify(value), lease);
  }

  /** Returns the deletion of one value, or of all. */
  delete(id = ''): RequestOp {
    return deletionOf(this.key + id);
  }
}

export interface ReadOptions extends CallOptions {
  /** Reads the member's own memory, which needs no quorum. */
  readonly serializable?: boolean;
}

/** Reads records at one revision. Errors: StoreError. */
export async function fetchRecords(
  kv: KvClient,
  wanted: readonly { readonly key: string; readonly keysOnly?: boolean }[],
  { serializable = false, ...call }: ReadOptions = {},
): Promise<Records> {
  const success = wanted.map(({ key, keysOnly = false }): RequestOp => {
    const requestRange = { ...EMPTY_RANGE_REQUEST, ...spanOf(key), serializable, keysOnly };
    return { request: { case: 'requestRange', requestRange } };
  });
  const { responses } = await kv.txn({ compare: [], success, failure: [] }, { ...CALL, ...call });
  const rows = responses.flatMap(({ response }) =>
    response?.case === 'responseRange' ? response.responseRange.kvs : [],
  );
  return new Map(rows.map(decodeKeyValue).map((row) => [row.key, row]));
}

/** Yields the rows under a prefix. Each page has the newest revision, so a compaction interrupts nothing. Errors: StoreError. */
export async function* readPages(
  kv: KvClient,
  prefix: string,
  { limit, serializable = false, ...call }: ReadOptions & { readonly limit: number },
): AsyncGenerator<readonly KeyValue[]> {
  const range = { ...EMPTY_RANGE_REQUEST, rangeEnd: prefixEnd(prefix), limit, serializable };
  for (let key: string | undefined = prefix; key !== undefined; ) {
    const { kvs, more } = await kv.range({ ...range, key }, { ...CALL, ...call });
    const page: readonly KeyValue[] = kvs.map(decodeKeyValue);
    yield page;
    key = more ? `${page.at(-1)?.key}\0` : undefined;
  }
}

/** Applies writes together if all conditions hold, and returns the new revision; otherwise undefined. Errors: StoreError. */
export async function commit(
  kv: KvClient,
  success: readonly RequestOp[],
  { when: compare = [], ...call }: CallOptions & { readonly when?: readonly Compare[] } = {},
): Promise<number | undefined> {
  const { succeeded, header } = await kv.txn({ compare, success, failure: [] }, { ...CALL, ...call });
  return succeeded ? (header?.revision ?? 0) : undefined;
}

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

/** Returns the deletion of a key, or of all under one that ends with a slash. */
export const deletionOf = (key: string): RequestOp => ({
  request: { case: 'requestDeleteRange', requestDeleteRange: { ...EMPTY_DELETE_RANGE_REQUEST, ...spanOf(key) } },
});

/** Returns the range of a key, or of all under one that ends with a slash. */
export const spanOf = (key: string) => ({ key, rangeEnd: key.endsWith('/') ? prefixEnd(key) : '' });

/** Returns the value of a JSON text, or undefined if it is malformed. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
