import { messageOf } from '../../../base/error-message.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { IO_LIMITS } from '../../../io/limits.ts';
import { sleep } from '../../../io/timers.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import { CALL, createFailure, formatMember } from '../../membership/steps.ts';
import type { Action } from '../state/audit/queue.ts';
import { type Authorities, digestOf, type RotationTarget } from '../state/keys/authorities.ts';
import {
  FINISHED,
  newRotation,
  type Rotation,
  type RotationState,
  readdress,
  readRotation,
  SIGNING,
  TRUSTED,
  writeRotation,
} from '../state/keys/rotation.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { deleteToken, listTokens } from '../state/token.ts';

/** The master through which a rotation is run. */
export interface RotationHost {
  /** Its directory, for messages. */
  readonly root: string;
  readonly clock: Clock;
  readAuthorities(): Promise<Authorities>;
  /** Runs `work` on a new connection. Errors: ExitError that begins with `what`. */
  onStore<T>(what: string, work: (kv: KvClient) => Promise<T>): Promise<T>;
  runAudited<T>(action: Action, work: () => Promise<T>): Promise<T>;
  publishCas(): Promise<void>;
  deleteNodeTokens(): Promise<void>;
}

export interface RotateOptions extends RotationTarget {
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

const WHAT = 'cannot rotate the CAs';

/** Replaces the CAs and the service-account key on all masters. Continues an interrupted run. Errors: ExitError. */
export async function rotate(host: RotationHost, options: RotateOptions): Promise<void> {
  const { isFinal, say } = options;
  const { rotation } = await host.onStore(WHAT, readRotation);
  const stage = rotation?.stage;
  if (isFinal) {
    if (stage === undefined || stage === TRUSTED)
      throw createFailure('there is nothing to finish; first run keelson certs rotate --ca');
    if (stage === SIGNING) await deleteMasterTokens(host);
    return finish(host, options);
  }
  if (stage === undefined || stage === FINISHED) await begin(host, options);
  else if (options.keyType !== undefined) say('a rotation has begun already, and keeps the type of its keys');
  await advance(host, SIGNING, options);
  await publish(host);
  say('done: the masters sign with the new CAs and service-account key, and still trust the old ones');
  say('When all users and nodes have new credentials, run: keelson certs rotate --ca --finish');
}

async function begin(host: RotationHost, options: RotateOptions): Promise<void> {
  const state = await waitUntilInUse(host, options, { needsRecipients: true });
  const { rotation, revision } = state;
  if (rotation !== undefined && rotation.stage !== FINISHED) return; // Another run has just begun.
  const own = await host.readAuthorities();
  if (rotation !== undefined && digestOf(own) !== rotation.digests[FINISHED])
    throw createFailure(`${WHAT}: ${host.root} does not have the cluster's current keys; run this on another master`);
  // Otherwise an earlier join token, such as the one in the first master's directory, would obtain the new keys.
  await deleteMasterTokens(host);
  await startStage(host, newRotation(own, recipientsOf(state), host.clock.wallMs(), options), revision);
}

/** Audited by itself, because the masters follow it even if the command is interrupted. */
async function startStage(host: RotationHost, rotation: Rotation, revision: number): Promise<void> {
  const action = { verb: 'put', path: 'authorities', details: { step: String(rotation.stage + 1) } } as const;
  await host.runAudited(action, () => host.onStore(WHAT, (kv) => writeRotation(kv, rotation, revision)));
}

/** Returns a handler that explains a failure after the masters have switched their keys. */
const failWith =
  (state: string) =>
  (error: Error): never => {
    throw createFailure(
      `the masters use the new CAs, but ${state}: ${error.message}. Fix that, and run this command again`,
      { cause: error },
    );
  };

const publish = (host: RotationHost): Promise<void> => host.publishCas().catch(failWith('they are not published'));

async function advance(host: RotationHost, to: number, options: RotateOptions): Promise<Progress> {
  const { rotation, revision } = await waitUntilInUse(host, options);
  if (rotation?.stage === to - 1) await startStage(host, { ...rotation, stage: to }, revision);
  const state = await waitUntilInUse(host, options);
  if (state.rotation?.stage !== to) throw createFailure(`${WHAT}: another command has changed the rotation; try again`);
  return state;
}

async function finish(host: RotationHost, options: RotateOptions): Promise<void> {
  const { say } = options;
  const { rotation, revision, inUse, members } = await advance(host, FINISHED, options);
  if (rotation !== undefined && rotation.isComplete !== true) {
    // Old credentials can create and read tokens until the members have closed their connections.
    await sleep(host.clock, IO_LIMITS.trustCheckMs);
    await deleteMasterTokens(host);
    const details = { joins: 'node', 'token-id': '*' };
    await host
      .runAudited({ verb: 'delete', path: 'tokens', details }, () => host.deleteNodeTokens())
      .catch(failWith("the nodes' join tokens still work"));
    await host.onStore(WHAT, (kv) => writeRotation(kv, { ...rotation, isComplete: true }, revision));
    say('deleted the join tokens of masters and nodes');
  }
  await publish(host);
  say('done: the masters trust only the new CAs and service-account key');
  if (rotation?.envelopes === undefined)
    say('warning: an older version began this rotation, so the old keys open the new ones in a snapshot; rotate again');
  for (const [url, digest] of inUse)
    if (rotation?.digests.includes(digest) && !members.some(({ peerURLs }) => peerURLs.includes(url)))
      say(`warning: the removed master ${url} received the new keys; erase its directory, or rotate again`);
}

async function deleteMasterTokens(host: RotationHost): Promise<void> {
  for (const { id } of await host.onStore(WHAT, listTokens)) {
    const details = { joins: 'master', 'token-id': id };
    await host.runAudited({ verb: 'delete', path: 'tokens', details }, () =>
      host.onStore(WHAT, (kv) => deleteToken(kv, id)),
    );
  }
}

/** Waits until all members use the current stage. Each attempt connects again, because its own certificate changes. */
async function waitUntilInUse(
  host: RotationHost,
  { timeoutMs, say, ...target }: RotateOptions,
  { needsRecipients = false } = {},
): Promise<Progress> {
  let problem = '';
  let awaited = '';
  for (
    const untilMs = host.clock.nowMs() + timeoutMs;
    host.clock.nowMs() < untilMs;
    await sleep(host.clock, MASTER_LIMITS.upkeepMs)
  ) {
    try {
      const state = await host.onStore('cannot read the store', readProgress);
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
      await resendKey(host, state, target);
    } catch (error) {
      problem = messageOf(error);
    }
  }
  throw createFailure(
    `the rotation is paused: ${problem}. Start or remove masters that are down, upgrade older ones, and run this command again`,
  );
}

/** Sends the rotation's key to masters that restarted or joined before they had stored it. */
async function resendKey(host: RotationHost, state: Progress, target: RotationTarget): Promise<void> {
  const { rotation, revision, behind } = state;
  if (rotation?.envelopes === undefined) return;
  const { envelopes, stage } = rotation;
  if (recipientsOf(state, behind).every((publicKey) => publicKey in envelopes)) return;
  const [own, recipients] = [await host.readAuthorities(), recipientsOf(state)];
  // The key is lost if all masters restarted. Nothing is signed in the first stage, so other keys can replace it.
  const next =
    readdress(rotation, recipients, own) ??
    (stage === TRUSTED ? newRotation(own, recipients, host.clock.wallMs(), target) : undefined);
  if (next !== undefined) await host.onStore(WHAT, (kv) => writeRotation(kv, next, revision));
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
