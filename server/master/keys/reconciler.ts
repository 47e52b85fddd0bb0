import { assert } from '../../../base/assert.ts';
import { messageOf } from '../../../base/error-message.ts';
import { createFailure } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { RequestOp } from '../../../proto/gen/etcd.ts';
import { createIdleTimer } from '../../host/wait.ts';
import { AGAIN, type Reconciler } from '../reconciler/reconciler.ts';
import { describeAwaited } from '../rollout/command.ts';
import { ROLLOUTS } from '../rollout/kinds.ts';
import { participantOf, takeStep, whileLocked } from '../rollout/step.ts';
import type { Action } from '../state/audit/queue.ts';
import { auditOwn } from '../state/audit/queue.ts';
import { type ClusterState, readCluster } from '../state/cluster.ts';
import { deleteNodeTokens } from '../state/cluster-info.ts';
import {
  type Authorities,
  digestOf,
  readAuthorities,
  readSealKey,
  replaceAuthorities,
} from '../state/keys/authorities.ts';
import { ensureLeaves } from '../state/keys/leaves.ts';
import {
  currentStage,
  KEYS_IN_USE,
  RECIPIENTS,
  ROTATION,
  type Rotation,
  readdress,
  SIGNING,
  UNPUBLISHED_CAS,
} from '../state/keys/rotation.ts';
import { unseal } from '../state/keys/sealing.ts';
import type { RunningMaster } from '../state/master.ts';
import { commit } from '../state/store.ts';
import { listTokens, TOKENS } from '../state/token.ts';
import { putRotation } from './change.ts';
import { decideRotation, findDueStage, type RotationUpdate, recipientsIn } from './decide.ts';

/** The name of the reconciler, whose failure ends a command's wait. */
export const ROTATION_RECONCILER = 'ca-rotation';

/** Switches this master to the stage of a rotation, reports which keys it uses, and advances the rotation. */
export function rotationReconciler(master: RunningMaster): Reconciler {
  const { kv, server, machine } = master;
  const idleMsOf = createIdleTimer(machine.clock);
  const decide = (state: ClusterState): RotationUpdate | undefined =>
    decideRotation(state, {
      hasKey:
        state.rotation.phase !== 'none' && unseal(state.rotation.record.sealed, readSealKey(machine)) !== undefined,
      idleMs: idleMsOf(`${ROTATION.revisionIn(state.records)} ${describeAwaited(state, 'keys')}`),
    });
  const report = async ({ records }: ClusterState): Promise<void> => {
    const { peerUrl } = master.record;
    if (KEYS_IN_USE.in(records, peerUrl) !== server.digest) await commit(kv, [KEYS_IN_USE.put(server.digest, peerUrl)]);
  };
  const reconcile = async (): Promise<unknown> => {
    const state = await readCluster(kv, { serializable: true });
    const { phase } = state.rotation;
    if (phase === 'none') return undefined;
    await report(state);
    const update = decide(state);
    if (update === undefined) await switchKeys(master, state, () => report(state));
    else await updateRotation(master, state, { update, decide });
    // The completion waits for a time, not for an input.
    return ROLLOUTS.keys.isUnderway(state) || phase === 'dropping' ? AGAIN : undefined;
  };
  const inputs = { records: [ROTATION, KEYS_IN_USE, RECIPIENTS], members: true, local: () => server.digest } as const;
  return { name: ROTATION_RECONCILER, inputs, isExclusive: true, reconcile };
}

/** Switches this master to the keys of the stage that is due, if any. The member reloads its files by itself. */
async function switchKeys(master: RunningMaster, state: ClusterState, report: () => Promise<void>): Promise<void> {
  const { kv, server, machine, logger, recipient } = master;
  const rotation = state.rotation.record;
  const stage = findDueStage(state, server.digest);
  if (rotation === undefined || stage === undefined) return;
  const own = readAuthorities(machine);
  const next = currentStage({ ...rotation, stage }, own, recipient);
  // A master that has the key sends it.
  if (next === undefined) return;
  assert(digestOf(next) === rotation.digests[stage], 'a master switches only to the keys that the record names');
  const use = async (authorities: Authorities): Promise<void> => {
    await replaceAuthorities(machine, authorities);
    await ensureLeaves(master.leaves, machine, { isForced: true });
    await server.restart({ mustBeReady: authorities === next });
  };
  const stop = async (stopped: string): Promise<void> => {
    const now = await readCluster(kv);
    if (now.rotation.record?.sealed === rotation.sealed) await changeRotation(kv, now, { change: { stopped } });
  };
  await takeStep(participantOf(master), state, {
    kind: 'keys',
    isDue: (now) => now.rotation.record?.sealed === rotation.sealed && findDueStage(now, server.digest) === stage,
    apply: async () => {
      logger.info({ step: stage + 1 }, 'restarting the API server with rotated keys');
      await use(next);
      await auditOwn(master, stageAction(stage));
    },
    wayBack: { undo: () => use(own), stop },
  });
  await report();
}

async function updateRotation(
  master: RunningMaster,
  state: ClusterState,
  {
    update,
    decide,
  }: { readonly update: RotationUpdate; readonly decide: (state: ClusterState) => RotationUpdate | undefined },
): Promise<unknown> {
  const { kv, machine } = master;
  const { record } = state.rotation;
  assert(record !== undefined, 'only a rotation is updated');
  // The lock keeps out a joining master, whose keys may be two stages behind afterwards.
  const ifStillDue = (work: (now: ClusterState) => Promise<unknown>) =>
    whileLocked(participantOf(master), async (now) => decide(now)?.type === update.type && work(now));
  switch (update.type) {
    case 'readdress':
      return changeRotation(kv, state, { change: readdress(record, recipientsIn(state), readAuthorities(machine)) });
    case 'stop':
      return changeRotation(kv, state, { change: { stopped: update.reason } });
    case 'advance':
      return ifStillDue((now) =>
        changeRotation(kv, now, { change: { stage: SIGNING }, more: [UNPUBLISHED_CAS.put({})] }),
      );
    case 'complete':
      return ifStillDue(async (now) => {
        await deleteNodeTokens(machine).catch((cause: unknown) => {
          throw createFailure(`the nodes' join tokens still work: ${messageOf(cause)}`, { cause });
        });
        await auditOwn(master, tokenAction('node', '*'));
        for (const { id } of await listTokens(kv)) await auditOwn(master, tokenAction('master', id));
        await changeRotation(kv, now, {
          change: { isComplete: true },
          more: [TOKENS.delete(), UNPUBLISHED_CAS.put({})],
        });
      });
  }
}

/** Changes the record in `state`, together with `more` writes, unless another write has come first. */
async function changeRotation(
  kv: KvClient,
  state: ClusterState,
  { change, more = [] }: { readonly change: Partial<Rotation> | undefined; readonly more?: readonly RequestOp[] },
): Promise<void> {
  const { record } = state.rotation;
  assert(record !== undefined, 'only a rotation is changed');
  const writes = [putRotation(state, { ...record, ...change }), ...more];
  await commit(kv, writes, { when: [ROTATION.unchangedIn(state.records)] });
}

/** Returns the audit event of a stage. */
export const stageAction = (stage: number): Action => ({
  verb: 'put',
  path: 'authorities',
  details: { step: String(stage + 1) },
});

/** Returns the audit event of a deleted token. */
export const tokenAction = (joins: 'master' | 'node', id: string): Action => ({
  verb: 'delete',
  path: 'tokens',
  details: { joins, 'token-id': id },
});
