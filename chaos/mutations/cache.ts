import { type Mutation, planted } from './mutation.ts';

/** Planted bugs in evicting and loading values, and in the saved index. */
export const CACHE_MUTATIONS: readonly Mutation[] = [
  planted('cache-eviction-shrinks-the-data', {
    story: 'evicted values no longer count towards the quota, which then differs between members',
    file: 'storage/mvcc/slabs.js',
    find: 'this.placeUncached(owner, places.length(owner));',
    replace: 'places.place(owner, NOT_CACHED, 0, places.length(owner));',
  }),
  planted('cache-evicts-during-a-write', {
    story: 'a put evicts a value that a later operation of its transaction reads',
    file: 'storage/mvcc/store.js',
    find: 'changes.append(main, sub, exists ? "update" : "create", id);',
    replace: 'changes.append(main, sub, exists ? "update" : "create", id); store.slabs.evict();',
  }),
  planted('cache-takes-a-superseded-value', {
    story: 'a value that was read from the disk is cached although its key has changed meanwhile',
    file: 'storage/mvcc/store.js',
    find: '!keys.records.isAt(id, main, sub) || slabs.isCached(id)',
    replace: '!keys.records.exists(id) || slabs.isCached(id) || value.length !== keys.records.length(id)',
  }),
  planted('cache-compare-holds-without-its-value', {
    story: 'a compare of a value that is not cached holds, so members take different branches',
    file: 'storage/mvcc/compare.js',
    find: 'return kv && holdsForValue(compare, kv);',
    replace: 'return kv === void 0 || holdsForValue(compare, kv);',
  }),
  planted('cache-reads-before-the-write', {
    story: 'an evicted value is read before its row is written',
    file: 'member/apply/backend-writer.js',
    find: 'pairs.some(({ main }) => main > this.#writtenRevision)',
    replace: 'false',
  }),
  planted('cache-event-without-its-previous-value', {
    story: 'a watcher is sent an event whose previous value was not loaded',
    file: 'watch/delivery.js',
    find: 'if (!shape.prevKv || this.#incomplete.length === 0)',
    replace: 'if (true)',
  }),
  planted('cache-loads-another-change', {
    story: 'the loaded values of two changes in one revision are mixed up',
    file: 'storage/mvcc/store.js',
    find: 'sub: records.modSub(id), sizeBytes',
    replace: 'sub: 0, sizeBytes',
  }),
  planted('cache-checkpoint-skips-a-revision', {
    story: 'a start continues one revision too late after its checkpoint',
    profile: 'blackouts',
    file: 'member/start/restore-machine.js',
    find: 'checkpoint.of.revision + 1',
    replace: 'checkpoint.of.revision + 2',
  }),
  planted('cache-checkpoint-without-leases', {
    story: 'keys from a checkpoint are no longer attached to their leases',
    profile: 'leases',
    file: 'storage/mvcc/checkpoint-restore.js',
    find: 'store.attach(records.lease(id), id);',
    replace: ';',
  }),
  planted('cache-checkpoint-of-another-backend', {
    story: 'a checkpoint from before a snapshot is continued with the rows of that snapshot, which lack tombstones',
    profile: 'snapshots',
    file: 'member/start/checkpoint.js',
    find: 'contents.owner === nameOf(owner)',
    replace: 'true',
  }),
];
