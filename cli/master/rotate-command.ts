import { setTimeout as pause } from 'node:timers/promises';
import type { KvClient } from '../../client/kv-client.ts';
import { CALL, refused, shown } from '../run/cluster-steps.ts';
import { digestOf, readAuthorities } from './authorities.ts';
import { pathsOf } from './directory.ts';
import { MASTER_LIMITS } from './limits.ts';
import { publishCas } from './published-cas.ts';
import { newRotation, type RotationState, readRotation, writeRotation } from './rotation.ts';
import { onStore } from './store-client.ts';
import { deleteToken, listTokens } from './token.ts';

export interface RotateOptions {
  /** Whether to drop the old keys, which a previous run has replaced. */
  readonly isFinal: boolean;
  /** How long each stage may take. */
  readonly timeoutMs: number;
  readonly say: (line: string) => void;
}

/** The indexes of `rotationStages`. */
const [TRUSTED, SIGNING, FINISHED] = [0, 1, 2];
const WHAT = 'cannot rotate the CAs';

/**
 * Replaces the CAs and the service-account key on all masters, through the master in `root`. It continues an
 * interrupted run. Errors: UsageError, ExitError.
 */
export async function rotateAuthorities(root: string, options: RotateOptions): Promise<void> {
  const { isFinal, say } = options;
  const advance = async (to: number): Promise<void> => {
    const { rotation, revision } = await untilInUse(root, options);
    if (rotation?.stage === to - 1)
      await onStore(root, WHAT, (kv) => writeRotation(kv, { ...rotation, stage: to }, revision));
    await untilInUse(root, options);
    await publishCas(pathsOf(root));
  };
  const stage = (await onStore(root, WHAT, readRotation)).rotation?.stage;
  if (isFinal) {
    if (stage === undefined || stage === TRUSTED)
      throw refused('there is nothing to finish; first run keelson certs rotate --ca');
    // Otherwise an earlier join token would give its holder access to the new keys.
    if (stage === SIGNING) await onStore(root, WHAT, deleteTokens);
    await advance(FINISHED);
    return say('done: the masters trust only the new CAs and service-account key');
  }
  if (stage === undefined || stage === FINISHED) await begin(root, options);
  await advance(SIGNING);
  say('done: the masters sign with the new CAs and service-account key, and still trust the old ones');
  say('When all users and nodes have new credentials, run: keelson certs rotate --ca --finish');
}

async function begin(root: string, options: RotateOptions): Promise<void> {
  const { rotation, revision } = await untilInUse(root, options);
  if (rotation !== undefined && rotation.stage !== FINISHED) return; // Another run has just begun.
  const own = readAuthorities(pathsOf(root));
  if (rotation !== undefined && digestOf(own) !== rotation.digests[FINISHED])
    throw refused(`${WHAT}: ${root} does not have the cluster's current keys; run this on another master`);
  await onStore(root, WHAT, (kv) => writeRotation(kv, newRotation(own, Date.now()), revision));
}

async function deleteTokens(kv: KvClient): Promise<void> {
  for (const { id } of await listTokens(kv)) await deleteToken(kv, id);
}

/** Waits until all members use the current stage. Each attempt connects again, because its own certificate changes. */
async function untilInUse(root: string, { timeoutMs, say }: RotateOptions): Promise<RotationState> {
  let problem = '';
  let awaited = '';
  for (
    const untilMs = performance.now() + timeoutMs;
    performance.now() < untilMs;
    await pause(MASTER_LIMITS.upkeepMs)
  ) {
    try {
      const { state, missing } = await onStore(root, 'cannot read the store', progress);
      if (missing === '') return state;
      problem = `waiting for ${missing}`;
      if (missing !== awaited) say(`step ${(state.rotation?.stage ?? 0) + 1} of 3: ${problem}`);
      awaited = missing;
    } catch (error) {
      problem = error instanceof Error ? error.message : String(error);
    }
  }
  throw refused(
    `the rotation is paused: ${problem}. Start or remove masters that are down, and run this command again`,
  );
}

async function progress(kv: KvClient): Promise<{ readonly state: RotationState; readonly missing: string }> {
  const state = await readRotation(kv);
  const { rotation, inUse } = state;
  if (rotation === undefined) return { state, missing: '' };
  const { members } = await kv.memberList({ linearizable: true }, CALL);
  const behind = members.filter(
    ({ peerURLs }) => !peerURLs.some((url) => inUse.get(url) === rotation.digests[rotation.stage]),
  );
  return { state, missing: behind.map(shown).join(', ') };
}
