import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { type Entry, entryOf, type JsonObject } from '../../fault-search/state/entry.ts';
import { EMPTY_KEY_VALUE } from '../../proto/gen/etcd.ts';

/** Returns a key of the store as the runner sees it. */
export function key(name: string, value: string, lease = 0n, revision = 1): Entry {
  const row = {
    ...EMPTY_KEY_VALUE,
    key: name,
    value: Buffer.from(value),
    lease,
    createRevision: revision,
    modRevision: revision,
  };
  return entryOf(row) ?? assert.fail(`${name} is not an entry`);
}

/** Returns a stored object with a new UID, by default in the namespace `default`. */
export function object(kind: string, given: JsonObject, rest: JsonObject): Entry {
  const metadata: JsonObject = { namespace: 'default', uid: randomUUID(), ...given };
  const path = `/registry/${kind.toLowerCase()}s/${metadata['namespace']}/${metadata['name']}`;
  return key(path, JSON.stringify({ apiVersion: 'v1', kind, metadata, ...rest }));
}
