import { type Mutation, planted } from './mutation.ts';

/** Planted bugs in continuous backup. */
export const ARCHIVE_MUTATIONS: readonly Mutation[] = [
  planted('archive-followers-keep-nothing', {
    story: 'followers drop entries that are not archived yet, so a new leader cannot continue the log',
    profile: 'archive-leaders',
    file: 'backup/write/archiver.js',
    find: 'this.#keeper.resign();',
    replace: 'this.#tail.reset(this.#tail.last);',
  }),
  planted('archive-failed-upload-counts', {
    story: 'a segment counts as archived although its upload failed',
    profile: 'archive-leaders',
    file: 'backup/write/archiver.js',
    find: '[encodeRecord(record), ...chunks]);',
    replace: '[encodeRecord(record), ...chunks]).catch(() => undefined);',
  }),
  planted('archive-base-without-leases', {
    story: 'a base omits the leases, as a backup by a watch does',
    profile: 'archive-leaders',
    file: 'backup/write/base-reader.js',
    find: 'of RESTORE_ORDER)',
    replace: "of RESTORE_ORDER.filter((each) => each !== 'lease'))",
  }),
  planted('archive-replay-keeps-deleted-rows', {
    story: 'a replay ignores the deletion of a row, so revoked leases return',
    profile: 'archive-leaders',
    file: 'backup/read/row-state.js',
    find: 'this.#others.delete(nameOf(space, key));',
    replace: 'continue;',
  }),
  planted('archive-restores-one-too-many', {
    story: 'a restore to a revision includes the next one',
    profile: 'archive-leaders',
    file: 'backup/read/restore.js',
    find: 'current.revision >= target.revision',
    replace: 'current.revision > target.revision',
  }),
  planted('archive-gap-without-base', {
    story: 'the log continues after a gap, and no new base makes it usable',
    profile: 'archive',
    file: 'backup/write/archiver.js',
    find: '(hasGap || this.#needsBase(position))',
    replace: '(position.base === undefined)',
  }),
  planted('proof-never-repeats', {
    story: 'a proof that has passed once counts forever',
    profile: 'archive-lifecycle',
    file: 'server/master/backup/prover.js',
    find: 'this.#record = record;',
    replace: 'this.#record = record; this.#proofAtMs = clock.nowMs();',
  }),
  planted('proof-failure-counts', {
    story: 'a restore that fails on a damaged object counts as a proof',
    profile: 'archive-lifecycle',
    file: 'server/master/backup/verdict.js',
    find: 'ok: false,',
    replace: 'ok: true,',
  }),
  planted('archive-copy-unnoticed', {
    story: 'the status ignores the timeline of a restored copy',
    profile: 'archive-lifecycle',
    file: 'backup/write/archiver.js',
    find: 'this.#locator.isSuperseded',
    replace: 'false',
  }),
];
