import { type Edit, type Mutation, planted } from './mutation.ts';

const plant = (name: string, bug: { readonly story: string } & Edit): Mutation =>
  planted(`masters-${name}`, { ...bug, profile: 'masters' });

/** Planted bugs in the protocols between masters. */
export const MASTER_MUTATIONS: readonly Mutation[] = [
  plant('found-beside-silence', {
    story: 'a reinstalled first master founds a cluster although the others do not respond',
    file: 'server/master/membership/formation.js',
    find: 'if (obstacles.length > 0)',
    replace: 'if (false)',
  }),
  plant('join-forgets-promotion', {
    story: 'a joining master requests its promotion without recording that it may vote',
    file: 'server/master/membership/join-store.js',
    find: 'await joiner.record({ state: "promoting" });',
    replace: '',
  }),
  plant('join-discards-voter', {
    story: 'a master that crashed during its promotion starts again with an empty store',
    file: 'server/master/membership/join-store.js',
    find: 'await joiner.start()',
    replace: "await joiner.start('')",
  }),
  plant('join-ignores-late-learner', {
    story: 'a delayed request adds a learner after its announcement was cleared, and no master removes it',
    file: 'server/master/rollout/lock.js',
    find: 'writes.push(put(OVERDUE + announced, announced, lease));',
    replace: '',
  }),
  plant('remove-promoted-learner', {
    story: 'undoing a join removes a member that has become a voter',
    file: 'server/master/rollout/lock.js',
    find: 'isLearner && peerURLs',
    replace: 'peerURLs',
  }),
  plant('remove-no-abandoned-learner', {
    story: 'the masters do not remove the learner of a join that stopped',
    file: 'server/master/reconciler/reconciler.js',
    find: 'await settleAbandonedJoin(kv, peerUrl, clock)',
    replace: 'undefined',
  }),
  plant('remove-failure-counts', {
    story: 'a removal that failed is reported as done',
    file: 'server/membership/changes.js',
    find: 'ignore("MEMBER_NOT_FOUND")',
    replace: '() => undefined',
  }),
  plant('rotate-signs-at-once', {
    story: 'the new CAs sign before every master trusts them',
    file: 'server/master/state/keys/authorities.js',
    find: 'trusting(old, next),',
    replace: 'trusting(next, old),',
  }),
  plant('rotate-overtakes-joiner', {
    story: 'the masters do not wait for one that joined while the rotation advanced',
    file: 'server/master/keys/reconciler.js',
    find: 'stageOf(inUse.get(url)) >= previous',
    replace: 'true',
  }),
  plant('rotate-without-lock', {
    story: 'a master releases the lock before its API server restarts',
    file: 'server/master/keys/reconciler.js',
    find: 'await switchKeys(master, recipient).finally(lock.release);',
    replace: 'await lock.release(); await switchKeys(master, recipient);',
  }),
  plant('rotate-torn-files', {
    story: 'a crash leaves key files of two stages, and the next start does not complete them',
    file: 'server/master/state/keys/authorities.js',
    find: 'await writeChecked(join(paths.pki, PENDING_FILE), authorities, disk);',
    replace:
      'for (const name of SHARED_FILES) await writeText(join(paths.pki, name), authorities[name], disk); await writeSpare(paths, { authorities }, disk);',
  }),
  plant('settings-first-master-decides', {
    story: 'a change is final as soon as one master runs with it',
    file: 'server/master/settings/decide.js',
    find: 'awaited.length === 0',
    replace: 'awaited.length < state.masters.length',
  }),
  plant('settings-without-lock', {
    story: 'a master applies a change while another one restarts',
    file: 'server/master/settings/follower.js',
    find: 'if ("holder" in lock)',
    replace: "if ('holder' in lock) return work(); if (false)",
  }),
  plant('secrets-key-encrypts-at-once', {
    story: 'a new key encrypts Secrets before every master has it',
    file: 'server/master/state/settings/secret-keys.js',
    find: '...keys, all: [',
    replace: "...keys, writing: 'key' + (keys.all.length + 1), all: [",
  }),
  plant('secrets-not-rewritten', {
    story: 'a rotation leaves Secrets encrypted with the old key',
    file: 'server/master/state/settings/secret-keys.js',
    find: 'isRewritten: false',
    replace: 'isRewritten: true',
  }),
];
