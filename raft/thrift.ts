import type { Index, MemberId } from '../base/brand.ts';
import type { Core, Leadership } from './core.ts';
import { MAX_DEFERRED_BYTES } from './limits.ts';
import type { Progress } from './progress.ts';

/*
 * Thrifty replication. An entry is sent immediately to the followers that its quorum needs and to those with a waiting
 * client. The others receive it in a batch when the driver calls sendDeferred(), which costs one message and one disk
 * write for many entries. A commit index update is deferred in the same way for followers without a waiting client, and
 * travels with the next entry. Safety does not depend on any of this: a committed entry is still on a majority, and a
 * deferred follower only lags slightly.
 */

/** Starts a race: the next entry is sent to all members to find the fastest quorum. Called on every heartbeat. */
export function startRace(core: Core, leadership: Leadership): void {
  leadership.raceIndex = (core.log.lastIndex + 1) as Index;
  for (const progress of leadership.progress.values()) progress.deferred = false;
}

/**
 * Called when the commit index advances. If that decides the race, defers the unattended followers that were not part
 * of the quorum.
 */
export function onCommitted(core: Core, leadership: Leadership): void {
  const { raceIndex, progress: all } = leadership;
  if (raceIndex === undefined || core.log.commit < raceIndex) return;
  leadership.raceIndex = undefined;
  for (const [member, progress] of all) {
    progress.deferred = member !== core.id && progress.unattended && progress.match < raceIndex;
  }
}

/** Reports whether sending to a follower is deferred. A follower that needs a snapshot is never deferred. */
export function isHeldBack(core: Core, leadership: Leadership, to: MemberId, progress: Progress): boolean {
  const { log } = core;
  if (!canWait(core, progress) || progress.nudged || leadership.transferee === to) return false;
  if (missesChange(leadership, progress)) return false;
  if (progress.next <= log.snapshotIndex) return false;
  return log.bytesBetween((progress.next - 1) as Index, log.lastIndex) < MAX_DEFERRED_BYTES;
}

/** Reports whether entries or a commit index are deferred for any follower. */
export function holdsBack(core: Core, leadership: Leadership): boolean {
  for (const progress of leadership.progress.values()) {
    if (canWait(core, progress) && hasUnsent(core, progress)) return true;
  }
  return false;
}

/**
 * Marks everything deferred as due. If a deferred entry is still uncommitted, the chosen quorum has become slow, so
 * nothing is deferred until a new race is decided.
 */
export function sendDeferred(core: Core, leadership: Leadership): void {
  let isLate = false;
  for (const progress of leadership.progress.values()) {
    if (!canWait(core, progress) || !hasUnsent(core, progress)) continue;
    progress.due = true;
    if (progress.deferred && progress.next > core.log.commit) isLate = true;
  }
  if (isLate) startRace(core, leadership);
}

/** Records that a client is waiting at `member`. */
export function attendAt({ leadership }: Core, member: MemberId): void {
  const progress = leadership?.progress.get(member);
  if (progress !== undefined) attend(progress);
}

export function attend(progress: Progress): void {
  progress.unattended = false;
  progress.deferred = false;
}

/**
 * Reports whether the follower has yet to learn that the last membership change is committed. This must not be
 * deferred, because a removed member receives no further messages.
 */
export function missesChange({ pendingConfIndex }: Leadership, { sentCommit }: Progress): boolean {
  return sentCommit < pendingConfIndex;
}

/** Reports whether a follower can wait: it is deferred, or it is unattended and lacks only the commit index. */
function canWait({ log }: Core, { deferred, unattended, next }: Progress): boolean {
  return deferred || (unattended && next > log.lastIndex);
}

function hasUnsent({ log }: Core, { state, next, sentCommit }: Progress): boolean {
  return state === 'replicate' && (next <= log.lastIndex || sentCommit < log.commit);
}
