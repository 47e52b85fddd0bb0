import { type Edit, type Mutation, planted } from './mutation.ts';

const plant = (name: string, bug: { readonly story: string } & Edit): Mutation =>
  planted(`masters-${name}`, { ...bug, profile: 'life' });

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
    find: 'writes.push(OVERDUE.put(announced, announced, lease));',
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
    file: 'server/master/membership/reconcilers.js',
    find: 'await settleAbandonedJoin(kv, peerUrl, machine.clock)',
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
    file: 'server/master/keys/decide.js',
    find: 'stageOf(keysInUse) >= previous',
    replace: 'true',
  }),
  plant('rotate-torn-files', {
    story: 'a crash leaves key files of two stages, and the next start does not complete them',
    file: 'server/master/state/keys/authorities.js',
    find: 'await writeChecked(join(folder.pki, PENDING_FILE), authorities, folder.disk);',
    replace:
      'for (const name of SHARED_FILES) await writeText(join(folder.pki, name), authorities[name], folder.disk); await writeSpare(folder, { authorities });',
  }),
  plant('settings-first-master-decides', {
    story: 'a change is final as soon as one master runs with it',
    file: 'server/master/settings/decide.js',
    find: 'awaited.length === 0',
    replace: 'awaited.length < state.masters.length',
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
  plant('step-without-lock', {
    story: 'a master releases the lock before its API server restarts',
    file: 'server/master/rollout/step.js',
    find: 'if (!state.hasLearner)',
    replace: 'await lock.release(); if (!state.hasLearner)',
  }),
  plant('rollout-begins-without-all', {
    story: 'a rollout begins while a master is down',
    file: 'server/master/rollout/command.js',
    find: 'responses.indexOf(false)',
    replace: '-1',
  }),
  {
    name: 'masters-rotate-ignores-readiness',
    story: 'a rotation continues although it leaves API servers unready',
    profile: 'life',
    edits: [
      { file: 'server/master/keys/reconciler.js', find: 'authorities === next', replace: 'false' },
      { file: 'server/master/rollout/kinds.js', find: 'readiness: "ready"', replace: 'readiness: "any"' },
    ],
  },
  plant('join-with-replaced-keys', {
    story: 'a master that was rebuilt during a rotation becomes a voter that cannot start',
    file: 'server/master/start/voter.js',
    find: '{ isFresh: true }).length > 0',
    replace: '{ isFresh: true }).length < 0',
  }),
  plant('generation-keeps-revisions', {
    story: 'informers resume their watches across a recovery',
    file: 'server/master/recovery/commit.js',
    find: 'Math.ceil((point.storeRevision + revision) / 2)',
    replace: '0',
  }),
  plant('generation-forgets-revocations', {
    story: 'a certificate that was revoked after the point works again',
    file: 'server/master/recovery/trust.js',
    find: 'return found;',
    replace: 'return [];',
  }),
  plant('generation-forgets-retention', {
    story: 'a restore takes all settings from its point',
    file: 'server/master/recovery/settings.js',
    find: 'policyOf(name) === "newest"',
    replace: 'false',
  }),
  plant('generation-mixes-releases', {
    story: 'a point from before an upgrade gets the newest settings, even if they do not fit',
    file: 'server/master/recovery/settings.js',
    find: 'const merged = take(point, newest, isTaken);',
    replace:
      'const merged = take(point, newest, (name) => name !== "kubernetes-release"); return { settings: merged, warnings };',
  }),
  plant('generation-publishes-old-cas', {
    story: 'a restored cluster publishes the CAs of its point',
    file: 'server/master/recovery/commit.js',
    find: 'isRotated ? {} : void 0',
    replace: 'void 0',
  }),
  plant('generation-shares-timeline', {
    story: 'a generation continues the timeline of its predecessor',
    file: 'backup/write/locator.js',
    find: 'return generation === this.#parts.writer?.()?.id;',
    replace: 'return true;',
  }),
  plant('generation-forgets-rotation', {
    story: 'a restored cluster trusts the old CAs, and reports no rotation',
    file: 'server/master/recovery/commit.js',
    find: 'rotation ?? null',
    replace: 'null',
  }),
];
