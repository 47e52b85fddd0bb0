import { setTimeout as pause } from 'node:timers/promises';
import type { KvClient } from '../../client/kv-client.ts';
import { IO_LIMITS } from '../../io/limits.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { runAudited } from '../audit/queue.ts';
import { pathsOf } from '../directory.ts';
import { deleteNodeTokens } from '../join/node-token.ts';
import { deleteToken, listTokens } from '../join/token.ts';
import { MASTER_LIMITS } from '../limits.ts';
import { CALL, createFailure, formatMember } from '../membership/steps.ts';
import { onStore } from '../store-client.ts';
import { digestOf, readAuthorities } from './authorities.ts';
import { publishCas } from './published-cas.ts';
import { newRotation, type Rotation, type RotationState, readdress, readRotation, writeRotation } from './rotation.ts';

export interface RotateOptions {
  /** Whether to drop the old keys, which a previous run has replaced. */
  readonly isFinal: boolean;
  /** How long each stage may take. */
  readonly timeoutMs: number;
  readonly say: (line: string) => void;
}

/** The rotation, the members, and those of them that do not use its current stage. */
interface Progress extends RotationState {
  readonly members: readonly Member[];
  readonly behind: readonly Member[];
}

/** The indexes of `rotationStages`. */
const [TRUSTED, SIGNING, FINISHED] = [0, 1, 2];
const WHAT = 'cannot rotate the CAs';

/**
 * Replaces the CAs and the service-account key on all masters, through the master in `root`. It continues an
 * interrupted run. Errors: UsageError, ExitError.
 */
export function rotateAuthorities(root: string, options: RotateOptions): Promise<void> {
  const path = options.isFinal ? 'authorities/finish' : 'authorities/rotate';
  return runAudited(root, { verb: 'post', path }, () => rotate(root, options));
}

async function rotate(root: string, options: RotateOptions): Promise<void> {
  const { isFinal, say } = options;
  const { rotation } = await onStore(root, WHAT, readRotation);
  const stage = rotation?.stage;
  if (isFinal) {
    if (stage === undefined || stage === TRUSTED)
      throw createFailure('there is nothing to finish; first run keelson certs rotate --ca');
    if (stage === SIGNING) await deleteMasterTokens(root);
    return finish(root, options);
  }
  if (stage === undefined || stage === FINISHED) await begin(root, options);
  await advance(root, SIGNING, options);
  await publish(root);
  say('done: the masters sign with the new CAs and service-account key, and still trust the old ones');
  say('When all users and nodes have new credentials, run: keelson certs rotate --ca --finish');
}

async function begin(root: string, options: RotateOptions): Promise<void> {
  const state = await untilInUse(root, options, { needsRecipients: true });
  const { rotation, revision } = state;
  if (rotation !== undefined && rotation.stage !== FINISHED) return; // Another run has just begun.
  const own = readAuthorities(pathsOf(root));
  if (rotation !== undefined && digestOf(own) !== rotation.digests[FINISHED])
    throw createFailure(`${WHAT}: ${root} does not have the cluster's current keys; run this on another master`);
  // Otherwise an earlier join token, such as the one in the first master's directory, would obtain the new keys.
  await deleteMasterTokens(root);
  await startStage(root, newRotation(own, recipientsOf(state), Date.now()), revision);
}

/** Audited by itself, because the masters follow it even if the command is interrupted. */
async function startStage(root: string, rotation: Rotation, revision: number): Promise<void> {
  const action = { verb: 'put', path: 'authorities', details: { step: String(rotation.stage + 1) } } as const;
  await runAudited(root, action, () => onStore(root, WHAT, (kv) => writeRotation(kv, rotation, revision)));
}

/** Returns a handler that explains a failure after the masters have switched their keys. */
const failWith =
  (state: string) =>
  (error: Error): never => {
    throw createFailure(
      `the masters use the new CAs, but ${state}: ${error.message}. Fix that, and run this command again`,
    );
  };

const publish = (root: string): Promise<void> => publishCas(pathsOf(root)).catch(failWith('they are not published'));

async function advance(root: string, to: number, options: RotateOptions): Promise<Progress> {
  const { rotation, revision } = await untilInUse(root, options);
  if (rotation?.stage === to - 1) await startStage(root, { ...rotation, stage: to }, revision);
  const state = await untilInUse(root, options);
  if (state.rotation?.stage !== to) throw createFailure(`${WHAT}: another command has changed the rotation; try again`);
  return state;
}

async function finish(root: string, options: RotateOptions): Promise<void> {
  const { say } = options;
  const { rotation, revision, inUse, members } = await advance(root, FINISHED, options);
  if (rotation !== undefined && rotation.isComplete !== true) {
    // Old credentials can create and read tokens until the members have closed their connections.
    await pause(IO_LIMITS.trustCheckMs);
    await deleteMasterTokens(root);
    const details = { joins: 'node', 'token-id': '*' };
    await runAudited(root, { verb: 'delete', path: 'tokens', details }, () => deleteNodeTokens(pathsOf(root))).catch(
      failWith("the nodes' join tokens still work"),
    );
    await onStore(root, WHAT, (kv) => writeRotation(kv, { ...rotation, isComplete: true }, revision));
    say('deleted the join tokens of masters and nodes');
  }
  await publish(root);
  say('done: the masters trust only the new CAs and service-account key');
  if (rotation?.envelopes === undefined)
    say('warning: an older version began this rotation, so the old keys open the new ones in a snapshot; rotate again');
  for (const [url, digest] of inUse)
    if (rotation?.digests.includes(digest) && !members.some(({ peerURLs }) => peerURLs.includes(url)))
      say(`warning: the removed master ${url} received the new keys; erase its directory, or rotate again`);
}

async function deleteMasterTokens(root: string): Promise<void> {
  for (const { id } of await onStore(root, WHAT, listTokens)) {
    const details = { joins: 'master', 'token-id': id };
    await runAudited(root, { verb: 'delete', path: 'tokens', details }, () =>
      onStore(root, WHAT, (kv) => deleteToken(kv, id)),
    );
  }
}

/** Waits until all members use the current stage. Each attempt connects again, because its own certificate changes. */
async function untilInUse(
  root: string,
  { timeoutMs, say }: RotateOptions,
  { needsRecipients = false } = {},
): Promise<Progress> {
  let problem = '';
  let awaited = '';
  for (
    const untilMs = performance.now() + timeoutMs;
    performance.now() < untilMs;
    await pause(MASTER_LIMITS.upkeepMs)
  ) {
    try {
      const state = await onStore(root, 'cannot read the store', readProgress);
      const unknown = needsRecipients
        ? state.members.filter((member) => recipientsOf(state, [member]).length === 0)
        : [];
      if (unknown.length === 0 && state.behind.length === 0) return state;
      problem =
        unknown.length === 0
          ? `waiting for ${state.behind.map(formatMember).join(', ')}`
          : `waiting for ${unknown.map(formatMember).join(', ')} to start with this version of keelson`;
      if (problem !== awaited) say(`step ${needsRecipients ? 1 : (state.rotation?.stage ?? 0) + 1} of 3: ${problem}`);
      awaited = problem;
      await resendKey(root, state);
    } catch (error) {
      problem = error instanceof Error ? error.message : String(error);
    }
  }
  throw createFailure(
    `the rotation is paused: ${problem}. Start or remove masters that are down, upgrade older ones, and run this command again`,
  );
}

/** Sends the rotation's key to masters that restarted or joined before they had stored it. */
async function resendKey(root: string, state: Progress): Promise<void> {
  const { rotation, revision, behind } = state;
  if (rotation?.envelopes === undefined) return;
  const { envelopes, stage } = rotation;
  if (recipientsOf(state, behind).every((publicKey) => publicKey in envelopes)) return;
  const [own, recipients] = [readAuthorities(pathsOf(root)), recipientsOf(state)];
  // The key is lost if all masters restarted. Nothing is signed in the first stage, so other keys can replace it.
  const next =
    readdress(rotation, recipients, own) ?? (stage === TRUSTED ? newRotation(own, recipients, Date.now()) : undefined);
  if (next !== undefined) await onStore(root, WHAT, (kv) => writeRotation(kv, next, revision));
}

const recipientsOf = (state: Progress, members = state.members): readonly string[] =>
  members.flatMap(({ peerURLs }) => peerURLs.flatMap((url) => state.recipients.get(url) ?? []));

async function readProgress(kv: KvClient): Promise<Progress> {
  const state = await readRotation(kv);
  const { rotation, inUse } = state;
  const { members } = await kv.memberList({ linearizable: true }, CALL);
  const behind = members.filter(
    ({ peerURLs }) =>
      rotation !== undefined && !peerURLs.some((url) => inUse.get(url) === rotation.digests[rotation.stage]),
  );
  return { ...state, members, behind };
}
