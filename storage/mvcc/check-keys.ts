import { assert } from '../../base/assert.ts';
import { byteStringAt } from '../../base/bytes.ts';
import type { ChangeLog } from './change-log.ts';
import type { KeyId } from './key-records.ts';
import { parseKeyValue } from './key-value.ts';
import type { Keys } from './keys.ts';
import type { Slabs } from './slabs.ts';

/** The range of valid revisions. Every revision above `compactRevision` is in the change log. */
interface RevisionBounds {
  readonly revision: number;
  readonly compactRevision: number;
}

/**
 * Asserts that every key can be found, that its record agrees with its value, and that the change log matches the keys'
 * revisions.
 */
export function checkKeys(keys: Keys, slabs: Slabs, changes: ChangeLog, bounds: RevisionBounds): void {
  keys.live.check();
  keys.dead.check();
  const known = new Set<string>();
  let liveBytes = 0;
  for (const cursor = keys.live.cursor(''); cursor.valid; cursor.next()) {
    assert(keys.records.exists(cursor.id), 'a live key has a value');
    checkNewest(keys, cursor.id, bounds.revision);
    if (slabs.isCached(cursor.id)) checkValue(keys, cursor.id, slabs.view(cursor.id));
    liveBytes += keys.records.length(cursor.id);
    addRevisions(keys, cursor.id, bounds.compactRevision, known);
  }
  assert(liveBytes === slabs.liveBytes, 'the bytes of all live keys are counted');
  for (const cursor = keys.dead.cursor(''); cursor.valid; cursor.next()) {
    assert(!keys.records.exists(cursor.id), 'a dead key has no value');
    const list = keys.records.older(cursor.id);
    const length = keys.lists.length(list);
    assert(length > 0 && keys.lists.isTombstone(list, length - 1), 'the last revision of a dead key is a tombstone');
    addRevisions(keys, cursor.id, bounds.compactRevision, known);
  }
  checkChanges(changes, known, bounds);
}

function checkValue({ records }: Keys, id: KeyId, bytes: Uint8Array): void {
  const fields = parseKeyValue(bytes);
  assert(fields !== undefined, 'a live key has an encoded value');
  assert(byteStringAt(bytes, fields.keyStart, fields.keyEnd) === records.name(id), 'a value is that of its key');
  const { createRevision, modRevision, version, lease } = fields;
  const isSame =
    createRevision === records.createRevision(id) &&
    modRevision === records.modRevision(id) &&
    version === records.version(id) &&
    lease === records.lease(id);
  assert(isSame, 'the record of a key and its value have the same numbers');
}

function checkNewest(keys: Keys, id: KeyId, revision: number): void {
  const { records, lists } = keys;
  assert(keys.find(records.name(id)) === id, 'a key is found by its name');
  const createRevision = records.createRevision(id);
  const modRevision = records.modRevision(id);
  const version = records.version(id);
  assert(createRevision <= modRevision && modRevision <= revision && version >= 1, 'the numbers of a key are possible');
  const list = records.older(id);
  const length = lists.length(list);
  const isLast =
    length === 0 ||
    isBefore(lists.main(list, length - 1), lists.sub(list, length - 1), modRevision, records.modSub(id));
  assert(isLast, 'the newest revision of a key is its last one');
}

/** Adds a key's revisions above the compact revision to `known`. */
function addRevisions({ records, lists }: Keys, id: KeyId, compactRevision: number, known: Set<string>): void {
  const list = records.older(id);
  for (let i = 0; i < lists.length(list); i++) {
    const main = lists.main(list, i);
    const sub = lists.sub(list, i);
    assert(
      i === 0 || isBefore(lists.main(list, i - 1), lists.sub(list, i - 1), main, sub),
      'revisions of a key ascend',
    );
    if (main > compactRevision) known.add(`${main}.${sub} ${id}`);
  }
  if (records.exists(id) && records.modRevision(id) > compactRevision)
    known.add(`${records.modRevision(id)}.${records.modSub(id)} ${id}`);
}

function checkChanges(
  changes: ChangeLog,
  known: ReadonlySet<string>,
  { revision, compactRevision }: RevisionBounds,
): void {
  let count = 0;
  for (let at = changes.first; at < changes.end; at++) {
    const main = changes.main(at);
    assert(main <= revision, 'no change is newer than the store');
    const isNext = at === changes.first || isBefore(changes.main(at - 1), changes.sub(at - 1), main, changes.sub(at));
    assert(isNext, 'changes are in the order of their revisions');
    if (main <= compactRevision) continue;
    assert(known.has(`${main}.${changes.sub(at)} ${changes.key(at)}`), 'a change is a revision of its key');
    count++;
  }
  assert(count === known.size, 'every revision above the compact revision is among the changes');
}

function isBefore(main: number, sub: number, nextMain: number, nextSub: number): boolean {
  return main < nextMain || (main === nextMain && sub < nextSub);
}
