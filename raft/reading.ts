import type { Index, MemberId } from '../base/brand.ts';
import type { Core, Leadership } from './core.ts';
import { quorumValue } from './quorum.ts';
import type { PendingRead } from './read-index.ts';

/*
 * Linearizable reads on the leader (ReadIndex, Raft thesis §6.4). The leader responds with its commit index once a
 * quorum has confirmed, after the read began, that there is no newer leader. A round normally goes only to the
 * followers that responded first in the last race. A race is a round that goes to all voters; one starts with every
 * heartbeat, after a membership change, and when a response is late.
 */

/** Answers the reads that need no round, and starts a round for the others if the limit allows. */
export function serveReads(core: Core, leadership: Leadership): void {
  const { log, reads, term } = core;
  // Until it commits an entry in its own term, a leader may not know the commit index (Raft thesis §6.4).
  if (log.termOf(log.commit) !== term) return;
  // A request in this term proves that its sender knew no newer leader when the read began.
  for (const read of reads.take(({ from, isInTerm }) => isInTerm && isQuorumWith(core, from)))
    answer(core, read, log.commit);
  if (!reads.start(log.commit)) return;
  askForReads(core, leadership);
  confirmReads(core, leadership);
}

export function confirmReads(core: Core, leadership: Leadership): void {
  const { progress: all } = leadership;
  const context = quorumValue(core.configuration, (voter) =>
    voter === core.id ? Number.POSITIVE_INFINITY : (all.get(voter)?.readRound ?? 0),
  );
  const confirmed = core.reads.confirm(context);
  if (confirmed.length === 0) return;
  for (const { index, reads } of confirmed) {
    for (const read of reads) answer(core, read, index);
  }
  if (!leadership.readRace) return;
  leadership.readRace = false;
  for (const progress of all.values()) progress.readsFirst = progress.readRound >= context;
}

/** Reports whether a round is in flight that was not sent to all voters. */
export function holdsBackReads({ reads }: Core, leadership: Leadership): boolean {
  return !leadership.readRace && reads.newestContext > 0;
}

/** Starts a race if a round has been in flight since the previous call. Called periodically while `holdsBackReads`. */
export function hurryReads(core: Core, leadership: Leadership): void {
  const { oldestContext, newestContext } = core.reads;
  if (oldestContext > 0 && oldestContext <= leadership.readsSeen) raceForReads(core, leadership);
  leadership.readsSeen = newestContext;
}

/** Sends the rounds in flight, and the next round, to all voters. */
export function raceForReads(core: Core, leadership: Leadership): void {
  if (leadership.readRace) return;
  leadership.readRace = true;
  if (core.reads.newestContext > 0) askForReads(core, leadership);
}

function askForReads(core: Core, leadership: Leadership): void {
  const context = BigInt(core.reads.newestContext);
  for (const [member, { match, learner, readsFirst }] of leadership.progress) {
    if (member === core.id || learner || !(leadership.readRace || readsFirst)) continue;
    core.send({ type: 'heartbeat', to: member, commit: Math.min(match, core.log.commit) as Index, context });
  }
}

function isQuorumWith({ id, configuration }: Core, other: MemberId): boolean {
  return quorumValue(configuration, (voter) => (voter === id || voter === other ? 1 : 0)) >= 1;
}

function answer(core: Core, { from: to, context }: PendingRead, index: Index): void {
  if (to === core.id) core.outbox.reads.push({ context, index });
  else core.send({ type: 'read-index-response', to, context, index, rejected: false });
}
