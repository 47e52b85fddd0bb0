import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock, Disk, Logger } from '../../../io/interfaces.ts';
import { tryJoinLock } from '../rollout/lock.ts';
import type { Action } from '../state/audit/queue.ts';
import type { MasterPaths, MasterRecord } from '../state/directory.ts';
import { loadAuthorities, replaceAuthorities } from '../state/keys/authorities.ts';
import { ensureLeaves, type Leaf } from '../state/keys/leaves.ts';
import {
  currentStage,
  type Rotation,
  type RotationState,
  readRotation,
  reportInUse,
  reportRecipient,
} from '../state/keys/rotation.ts';
import type { Recipient } from '../state/keys/sealing.ts';

/** A running master, as a rotation of the shared keys sees it. */
export interface RotatingMaster {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly paths: MasterPaths;
  readonly leaves: readonly Leaf[];
  /** A client of its own member. */
  readonly kv: KvClient;
  readonly server: {
    /** The digest of the shared keys with which the API server last started. */
    readonly digest: string;
    /** Restarts it with the keys on disk. Resolves when it is ready, and rejects if it does not become ready. */
    restart(): Promise<void>;
  };
  record(): MasterRecord;
  audit(action: Action): Promise<void>;
}

/** Switches to the rotation's current stage if it is this master's turn, and reports which keys it uses. */
export async function followRotation(master: RotatingMaster, recipient: Recipient): Promise<void> {
  const { kv, server, paths, disk, clock } = master;
  const { peerUrl } = master.record();
  const state = await readRotation(kv, { serializable: true });
  if (state.recipients.get(peerUrl) !== recipient.publicKey) await reportRecipient(kv, peerUrl, recipient.publicKey);
  if (state.rotation === undefined) return;
  if (state.inUse.get(peerUrl) !== server.digest) await reportInUse(kv, peerUrl, server.digest);
  const due = await findDueStage(master, state);
  if (due === undefined) return;
  // A master that cannot open the stage fails here, and does not take the lock in every round.
  currentStage(due, await loadAuthorities(paths, disk), recipient);
  // The lock keeps all other API servers up while this one restarts.
  const lock = await tryJoinLock(kv, peerUrl, clock);
  if ('holder' in lock) return;
  await switchKeys(master, recipient).finally(lock.release);
  await reportInUse(kv, peerUrl, server.digest);
}

/**
 * Returns the rotation at the stage to which this master should switch now, if any. A master that joined while the
 * rotation advanced is two stages behind, and would be cut off if the others did not wait for it.
 */
async function findDueStage(master: RotatingMaster, { rotation, inUse }: RotationState): Promise<Rotation | undefined> {
  const stageOf = (digest = ''): number => rotation?.digests.indexOf(digest) ?? -1;
  const own = stageOf(master.server.digest);
  if (rotation === undefined || own >= rotation.stage) return undefined;
  const { members } = await master.kv.memberList({ linearizable: false });
  const others = members.filter(({ peerURLs }) => !peerURLs.includes(master.record().peerUrl));
  const previous = rotation.stage - 1;
  if (others.every(({ peerURLs }) => peerURLs.some((url) => stageOf(inUse.get(url)) >= previous))) return rotation;
  return own < previous ? { ...rotation, stage: previous } : undefined;
}

/** The member reloads its files by itself. */
async function switchKeys(master: RotatingMaster, recipient: Recipient): Promise<void> {
  const { kv, server, paths, disk, clock, logger } = master;
  const rotation = await findDueStage(master, await readRotation(kv));
  if (rotation === undefined) return;
  const authorities = currentStage(rotation, await loadAuthorities(paths, disk), recipient);
  logger.info({ step: rotation.stage + 1 }, 'restarting the API server with rotated keys');
  await replaceAuthorities(paths, authorities, disk);
  await ensureLeaves(master.leaves, { isForced: true, nowMs: clock.wallMs(), disk });
  await server.restart();
  if (server.digest === rotation.digests[rotation.stage])
    await master.audit({ verb: 'put', path: 'authorities', details: { step: String(rotation.stage + 1) } });
}
