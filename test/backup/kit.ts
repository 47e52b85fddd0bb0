import { readFileSync } from 'node:fs';
import { Archive } from '../../backup/archive.ts';
import { type ArchiveKey, archiveKey } from '../../backup/format/keys.ts';
import type { ObjectStore } from '../../backup/object-store.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { utf8Text } from '../../base/bytes.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import type { Machine } from '../../storage/machine/machine.ts';

/** The key of the encrypted fixtures, in hexadecimal. */
export const FIXTURE_KEY = '7'.padStart(64, '0');

export const fixtureKeys = (kind: string): readonly ArchiveKey[] =>
  kind.endsWith('encrypted') ? [archiveKey(Buffer.from(FIXTURE_KEY, 'hex'))] : [];

/**
 * Loads an archive that a release wrote: its objects by name, in base64. Its revisions are 2: a=1, 3: b=1, 4: leased=x
 * on a lease, 5: a=2 and b deleted in one transaction, then a role, a user and a compaction, 6: c=3, 7: a=4.
 */
export function fixtureStore(kind: string): MemoryStore {
  const url = new URL(`../../../test/backup/archives/${kind}.json`, import.meta.url);
  const store = new MemoryStore();
  for (const [name, text] of Object.entries(JSON.parse(readFileSync(url, 'utf8')) as Record<string, string>))
    store.objects.set(name, Buffer.from(text, 'base64'));
  return store;
}

export function archiveOn(store: ObjectStore, keys: readonly ArchiveKey[] = []): Archive {
  return new Archive(store, { keys, random: nodeRandom });
}

/** Returns all keys and values as `a=1 b=2`. */
export function keysOf(machine: Machine): string {
  const all = machine.range({ ...EMPTY_RANGE_REQUEST, key: '\0', rangeEnd: '\0' });
  const kvs = all.type === 'ready' ? all.kvs.map((bytes) => decodeKeyValue(bytes)) : [];
  return kvs.map(({ key, value }) => `${key}=${utf8Text(value)}`).join(' ');
}
