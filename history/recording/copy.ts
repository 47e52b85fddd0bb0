import { readJson, writeJson } from '../../apiserver/scheme/exact-json.ts';
import { TransformError, type ValueTransformer } from '../../apiserver/store/encryption/transformer.ts';
import { valueBuffer } from '../../apiserver/store/object-store.ts';
import { keyOf, pagesOf } from '../../backup/mirror-compare.ts';
import { prefixEnd } from '../../base/bytes.ts';
import { isSecret } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { deadlineOf } from '../../member/clients/deadline.ts';
import { storeOf } from '../../member/clients/planned-reads.ts';
import type { Member } from '../../member/member.ts';
import { EMPTY_DELETE_RANGE_REQUEST, EMPTY_PUT_REQUEST, type KeyValue, type RequestOp } from '../../proto/gen/etcd.ts';
import { RECORDING_LIMITS } from './limits.ts';

/** A change of one key. Without a value, it is a deletion. */
export interface Write {
  readonly key: string;
  readonly value?: Buffer;
}

/** Returns the write of one of the recording's own records. */
export const recordWrite = (key: string, record: object): Write => ({
  key,
  value: Buffer.from(JSON.stringify(record)),
});

/** The recorded objects, in a private member whose log is archived. Writes are applied in the order of the calls. */
export class Copy {
  /** Aborts with the error of the first write that fails. No later write is proposed. */
  readonly failed: AbortSignal;
  readonly #failing = new AbortController();
  readonly #member: Member;
  readonly #transformer: ValueTransformer;
  #last: Promise<unknown> = Promise.resolve();
  #pendingWrites = 0;
  #pendingBytes = 0;

  constructor(member: Member, transformer: ValueTransformer) {
    this.#member = member;
    this.#transformer = transformer;
    this.failed = this.#failing.signal;
  }

  /** Whether the caller must wait for `settled` before it takes more input. */
  get isBusy(): boolean {
    return this.#pendingWrites > RECORDING_LIMITS.pendingWrites || this.#pendingBytes > RECORDING_LIMITS.pendingBytes;
  }

  /** Returns the write of an object. A secret one is encrypted, so that it is not on the disk in plain text. */
  objectWrite(key: string, object: StoredObject): Write {
    const json = Buffer.from(`${writeJson(object)}\n`);
    return { key, value: isSecret(object) ? this.#transformer.toStorage(json, key) : json };
  }

  /** Starts to apply the writes as one revision. */
  commit(writes: readonly Write[]): void {
    if (writes.length === 0 || this.failed.aborted) return;
    const sizeBytes = writes.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
    const txn = { compare: [], success: writes.map(opOf), failure: [] };
    const deadline = deadlineOf(this.#member.io.clock, undefined, RECORDING_LIMITS.writeMs);
    this.#pendingWrites++;
    this.#pendingBytes += sizeBytes;
    this.#last = this.#member
      .propose({ case: 'txn', txn }, deadline)
      .then(({ outcome }) => outcome.type === 'error' && Promise.reject(outcome.error))
      .catch((error: unknown) => this.#failing.abort(error))
      .finally(() => {
        this.#pendingWrites--;
        this.#pendingBytes -= sizeBytes;
      });
  }

  /** Applies any number of writes, in as few revisions as their size allows. */
  async commitAll(writes: Iterable<Write>): Promise<void> {
    const batch: Write[] = [];
    let sizeBytes = 0;
    for (const write of writes) {
      sizeBytes += write.value?.length ?? 0;
      if (batch.push(write) < RECORDING_LIMITS.batchKeys && sizeBytes < RECORDING_LIMITS.batchBytes) continue;
      this.commit(batch.splice(0));
      sizeBytes = 0;
      if (this.isBusy) await this.settled();
    }
    this.commit(batch);
  }

  /** Resolves when the writes so far have been applied, or have failed. */
  async settled(): Promise<void> {
    await this.#last;
  }

  /** Yields the current values under a prefix. Errors: StoreError, DiskError. */
  readonly under = (prefix: string): AsyncIterable<KeyValue> => valuesUnder(this.#member, prefix);

  /** Returns the current keys under a prefix. Errors: as for `under`. */
  async keys(prefix: string): Promise<Set<string>> {
    const keys = new Set<string>();
    const range = { key: prefix, rangeEnd: prefixEnd(prefix), keysOnly: true };
    for await (const { kvs } of pagesOf(storeOf(this.#member), range)) for (const { key } of kvs) keys.add(key);
    return keys;
  }

  /** Returns undefined if there is no such object, or if its encryption key is lost. Errors: as for `under`. */
  async object(key: string): Promise<StoredObject | undefined> {
    const stored = await keyOf(storeOf(this.#member), key);
    if (stored === undefined) return undefined;
    try {
      return readJson(String(this.#transformer.fromStorage(valueBuffer(stored), stored.key).value)) as StoredObject;
    } catch (error) {
      if (error instanceof TransformError) return undefined;
      throw error;
    }
  }
}

async function* valuesUnder(member: Member, prefix: string): AsyncGenerator<KeyValue> {
  for await (const { kvs } of pagesOf(storeOf(member), { key: prefix, rangeEnd: prefixEnd(prefix) })) yield* kvs;
}

const opOf = ({ key, value }: Write): RequestOp => ({
  request:
    value === undefined
      ? { case: 'requestDeleteRange', requestDeleteRange: { ...EMPTY_DELETE_RANGE_REQUEST, key } }
      : { case: 'requestPut', requestPut: { ...EMPTY_PUT_REQUEST, key, value } },
});
