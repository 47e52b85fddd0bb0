/** `keelson certs rotate --ca`. */

import { type Consent, requireConsent } from '../../../config/consent.ts';
import { createFailure } from '../../../config/usage-error.ts';
import {
  checkRollout,
  describeAwaited,
  type RolloutIo,
  readClusterWhen,
  retryRollout,
  storeTarget,
  withRolloutIo,
} from '../rollout/command.ts';
import { findConflict } from '../rollout/kinds.ts';
import { ROLLOUT_LIMITS } from '../rollout/limits.ts';
import { apiOf, NOT_FOUND } from '../state/admin-api.ts';
import { runAudited } from '../state/audit/queue.ts';
import { type ClusterState, readCluster } from '../state/cluster.ts';
import type { MasterMachine } from '../state/directory.ts';
import { type RotationTarget, readKeys } from '../state/keys/authorities.ts';
import { masterLeaves } from '../state/keys/credentials.ts';
import { findForeignKeys, readEvidence } from '../state/keys/fingerprints.ts';
import {
  FINISHED,
  KEYS_IN_USE,
  newRotation,
  type Rotation,
  type RotationState,
  reachedPhase,
  UNPUBLISHED_CAS,
} from '../state/keys/rotation.ts';
import { indexRevocations, REVOCATIONS, readCertificates } from '../state/revocations.ts';
import { commit } from '../state/store.ts';
import { listTokens, TOKENS } from '../state/token.ts';
import { putRotation } from './change.ts';
import { decideRequest, recipientsIn } from './decide.ts';
import { PUBLISHING_RECONCILER } from './published-cas.ts';
import { ROTATION_RECONCILER, stageAction, tokenAction } from './reconciler.ts';
import { findLockouts } from './stale-clients.ts';

export interface RotateOptions extends RotationTarget {
  /** Whether to drop the old keys, which a previous run has replaced. */
  readonly isFinal: boolean;
  /** Accepts the lockout of clients that depend on them. */
  readonly consent: Consent;
  /** Set if the operator has finished this rotation before a restore, and has thus accepted the lockout of users. */
  readonly isRepeated?: boolean;
  /** How long it waits without progress. */
  readonly timeoutMs: number;
  readonly print: (line: string) => void;
}

const WHAT = 'cannot rotate the CAs';

/** Replaces the CAs and the service-account key on all masters, or resumes that. Errors: UsageError, ExitError. */
export function rotateAuthorities(machine: MasterMachine, options: RotateOptions): Promise<void> {
  const path = options.isFinal ? 'authorities/finish' : 'authorities/rotate';
  return runAudited(machine, { verb: 'post', path }, () =>
    withRolloutIo(machine, { ...options, what: WHAT }, (io) => rotate(machine, io, options)),
  );
}

/** One run of the command. */
interface Run extends RotateOptions {
  /** The rotation that it has found. Another command may finish that or begin the next, which it must then leave alone. */
  readonly found: RotationState;
  /** Set once the operator has accepted a lockout, so that a further attempt does not ask again. */
  isAccepted?: boolean;
}

async function rotate(machine: MasterMachine, io: RolloutIo, options: RotateOptions): Promise<void> {
  const { isFinal, print } = options;
  let state = await readCluster(io.kv);
  const run: Run = { ...options, found: state.rotation };
  if (isFinal) assertCanFinish(run.found);
  if (options.keyType !== undefined && !createsKeys(state, run))
    print('a rotation has begun already, and keeps the type of its keys');
  // A repeated command asks the masters to publish the CAs again.
  if (decideRequest(state, run) === undefined) await commit(io.kv, [UNPUBLISHED_CAS.put({})]);
  const end = await retryRollout(async () => {
    if (decideRequest(state, run) !== undefined && !(await storeRequest(machine, io, run))) return undefined;
    state = await awaitRest(io);
    return isDone(state.rotation, run) ? state : undefined;
  }, WHAT);
  if (isFinal) return reportFinished(end, run);
  print('done: the masters sign with the new CAs and service-account key, and still trust the old ones');
  print('A machine of keelson setup gets new credentials with: sudo keelson setup update --install=false');
  print('When all users and nodes have new credentials, run: keelson certs rotate --ca --finish');
}

function assertCanFinish(rotation: RotationState): void {
  const phase = reachedPhase(rotation);
  if (phase === 'none') throw createFailure('there is nothing to finish; first run keelson certs rotate --ca');
  if (phase === 'trusting')
    throw createFailure('the rotation is only at step 1 of 3; first run keelson certs rotate --ca, which continues it');
}

/** Reports whether the command will begin a rotation, at once or after one that is dropping its old keys. */
const createsKeys = (state: ClusterState, run: Run): boolean =>
  decideRequest(state, run) === 'begin' || isPastSigning(run.found);

/** Reports whether `--finish` has been given for a rotation, so that the next command begins another. */
const isPastSigning = (rotation: RotationState): boolean => ['dropping', 'complete'].includes(reachedPhase(rotation));

const isReplaced = (now: RotationState, { found }: Run): boolean => now.record?.sealed !== found.record?.sealed;

/** Reports whether a rotation at rest is what the command was run for. */
function isDone(now: RotationState, run: Run): boolean {
  if (isReplaced(now, run)) return true;
  return run.isFinal ? now.phase === 'complete' : !isPastSigning(run.found);
}

/** Reports whether it has stored the next target, or none is needed any more. */
async function storeRequest(machine: MasterMachine, io: RolloutIo, run: Run): Promise<boolean> {
  const state = await checkRollout(io, 'keys');
  const request = decideRequest(state, run);
  if (request === undefined || isReplaced(state.rotation, run)) return true;
  // A master may have joined during the checks, and then lacks the current stage.
  if (findConflict(state, 'keys') !== undefined) return false;
  if (request === 'finish') run.isAccepted ||= await requireConsent(run.consent, () => checkClients(machine, io, run));
  const { record } = state.rotation;
  const next: Rotation =
    request === 'begin' || record === undefined
      ? await createRotation(machine, io, { ...run, state })
      : { ...record, stage: request === 'finish' ? FINISHED : record.stage, stopped: null };
  // Otherwise an earlier join token, such as the one in the first master's directory, would obtain the new keys.
  const tokens = request === 'resume' ? [] : await listTokens(io.kv);
  const writes = [putRotation(state, next), request === 'resume' ? UNPUBLISHED_CAS.put({}) : TOKENS.delete()];
  if ((await storeTarget(io.kv, state, { kind: 'keys', writes })) === undefined) return false;
  io.print('the masters continue even if you interrupt the command');
  for (const action of [...tokens.map(({ id }) => tokenAction('master', id)), stageAction(next.stage)])
    await runAudited(machine, action, async () => undefined);
  return true;
}

async function checkClients(machine: MasterMachine, { kv }: RolloutIo, run: Run): Promise<readonly string[]> {
  const isRevoked = indexRevocations((await REVOCATIONS.read(kv)).value ?? []);
  const nowMs = machine.clock.wallMs();
  const valid = (await readCertificates(kv)).filter((each) => !isRevoked(each) && each.expiresMs > nowMs);
  // The masters issue their own certificates again.
  const own = masterLeaves(machine, { apiHosts: [], storeHosts: [] }).map(({ subject }) => subject.commonName);
  return findLockouts(valid, {
    caPem: readKeys(machine).authorities['ca.crt'],
    nodeExists: async (name) =>
      (await apiOf(machine)('GET', `/api/v1/nodes/${encodeURIComponent(name)}`, { tolerated: NOT_FOUND })) !==
      undefined,
    countsUser: (name) => run.isRepeated !== true && !own.includes(name),
  });
}

async function createRotation(
  machine: MasterMachine,
  { kv }: RolloutIo,
  { state, ...target }: RotationTarget & { readonly state: ClusterState },
): Promise<Rotation> {
  const keys = readKeys(machine);
  if (findForeignKeys(keys, await readEvidence(kv, { serializable: false }), { isFresh: true }).length > 0)
    throw createFailure(
      `${WHAT}: ${machine.root} does not have the cluster's current keys; run this on another master`,
    );
  return newRotation(keys.authorities, recipientsIn(state), machine.clock.wallMs(), target);
}

/** Waits until the masters have nothing left to do. Errors: ExitError, also if they have stopped the rotation. */
function awaitRest(io: RolloutIo): Promise<ClusterState> {
  const startMs = io.clock.nowMs();
  const findAwaited = (state: ClusterState): string | undefined => {
    const { rotation, records, masters } = state;
    if (rotation.phase === 'none') return undefined;
    const step = `step ${rotation.record.stage + 1} of 3`;
    if (rotation.phase === 'stopped')
      throw createFailure(
        `the rotation has stopped at ${step}: ${rotation.reason}. Fix that, and run this command again`,
      );
    const awaited = describeAwaited(state, 'keys');
    if (awaited !== undefined) return `${step}: ${awaited}`;
    if (rotation.phase === 'trusting') return `${step}: all masters trust the new CAs`;
    if (rotation.phase !== 'dropping' && UNPUBLISHED_CAS.in(records) === undefined) return undefined;
    const [failure] = masters.flatMap(
      ({ health }) => health?.failing[ROTATION_RECONCILER] ?? health?.failing[PUBLISHING_RECONCILER] ?? [],
    );
    // The cause of an earlier failure may have been fixed just now.
    if (failure !== undefined && io.clock.nowMs() - startMs >= ROLLOUT_LIMITS.checkMs)
      throw createFailure(`the masters use the new CAs, but ${failure}. Fix that; the masters keep trying`);
    return `${step}: publishing the CAs`;
  };
  const explain = (awaited: string): string =>
    `the rotation is paused: ${awaited}. Start or remove masters that are down; it then continues. See keelson status`;
  return readClusterWhen(io, { findAwaited, explain });
}

function reportFinished({ rotation, records, masters }: ClusterState, { print, found }: Run): void {
  if (found.phase !== 'complete') print('deleted the join tokens of masters and nodes');
  print('done: the masters trust only the new CAs and service-account key');
  if (rotation.record?.envelopes === undefined)
    print(
      'warning: an older version began this rotation, so the old keys open the new ones in a snapshot; rotate again',
    );
  for (const [url, digest] of KEYS_IN_USE.allIn(records))
    if (rotation.record?.digests.includes(digest) && !masters.some(({ peerUrls }) => peerUrls.includes(url)))
      print(`warning: the removed master ${url} received the new keys; erase its directory, or rotate again`);
}
