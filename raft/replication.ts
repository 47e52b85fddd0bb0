import type { Index, MemberId, Term } from '../base/brand.ts';
import type { Core, Leadership } from './core.ts';
import type { Progress } from './progress.ts';
import type { SnapshotChunk } from './snapshot.ts';
import { SnapshotSender } from './snapshot.ts';
import type { Entry, KeptLog, Message } from './types.ts';

/**
 * Sends each follower its missing entries, as far as flow control allows. Called once per Ready, so the entries
 * proposed since the last Ready are batched, with the commit index, into as few messages as the size limit allows.
 */
export function replicate(core: Core, leadership: Leadership): void {
  for (const [member, progress] of leadership.progress) {
    if (member === core.id) continue;
    if (progress.state === 'probe') probe(core, member, progress);
    else if (progress.state === 'replicate') stream(core, leadership, member, progress);
    if (progress.state === 'snapshot') askForChunks(core, member, progress);
  }
}

/** Handles an append response. Returns true if the follower's match index advanced. */
export function acknowledge(
  core: Core,
  progress: Progress,
  message: Extract<Message, { type: 'append-response' }>,
): boolean {
  if (message.rejected) {
    const hint = core.log.lastIndexWithin(message.hintIndex, message.hintTerm);
    if (progress.backtrack(message.index, hint) && progress.state === 'replicate') progress.becomeProbe();
    return false;
  }
  if (message.index > core.log.lastIndex) return false;
  const advanced = progress.advanceTo(message.index);
  if (progress.state === 'replicate') progress.inflights.freeUpTo(message.index);
  else if (progress.state === 'snapshot') {
    // Replication can resume from the log: the snapshot was installed or turned out to be unnecessary.
    if (advanced && progress.match >= core.log.snapshotIndex) progress.becomeReplicate();
  } else if (message.index === progress.match) progress.becomeReplicate();
  return advanced;
}

/** Sends a chunk that `askForChunks` requested. `chunk` is undefined if the driver could not read it. */
export function sendSnapshotChunk(
  core: Core,
  to: MemberId,
  sender: SnapshotSender,
  chunk: SnapshotChunk | undefined,
): void {
  if (chunk === undefined) sender.unavailable();
  // This snapshot would leave a gap before the first entry of the log.
  else if (chunk.meta.index < core.log.snapshotIndex) sender.outdated();
  else if (sender.provide(chunk)) sendChunk(core, to, chunk);
}

function sendChunk(core: Core, to: MemberId, chunk: SnapshotChunk): void {
  core.send({ type: 'snapshot-chunk', to, meta: chunk.meta, offset: chunk.offset, data: chunk.data, done: chunk.done });
}

/**
 * Returns the index, at most `wanted`, up to which the log can be compacted without discarding entries that a follower
 * needs next. This lets a briefly disconnected follower resume from the log. It also protects a follower that is
 * receiving a snapshot: it is behind again after installing it, and without the log would need snapshots indefinitely.
 */
export function compactionLimit(
  core: Core,
  leadership: Leadership,
  wanted: Index,
  { usualBytes, afterSnapshotBytes }: KeptLog,
): Index {
  const { log } = core;
  let limit = wanted;
  for (const [member, progress] of leadership.progress) {
    if (member === core.id) continue;
    const { state, match } = progress;
    if (state === 'replicate' && match >= wanted) progress.isLeftBehind = progress.followsSnapshot = false;
    const needed = neededBy(progress) ?? log.snapshotIndex;
    const maxBytes = progress.followsSnapshot ? afterSnapshotBytes : usualBytes;
    const isGone = needed < log.snapshotIndex || log.bytesBetween(needed, wanted) > maxBytes;
    if (isGone) progress.isLeftBehind = true;
    else if (needed < limit && (state === 'snapshot' || !progress.isLeftBehind)) limit = needed;
  }
  return limit;
}

/** Returns the index after which replication to a follower resumes, or undefined if it is not known yet. */
function neededBy({ state, sender, match }: Progress): Index | undefined {
  if (state === 'snapshot') return sender?.meta?.index;
  return match === 0 ? undefined : match;
}

/** Sends one append at a time to find where the logs match. */
function probe(core: Core, to: MemberId, progress: Progress): void {
  if (progress.probeSent) return;
  const prevTerm = core.log.termOf((progress.next - 1) as Index);
  if (prevTerm === undefined) {
    startSnapshot(core, progress);
    return;
  }
  const entries = core.log.slice(progress.next, core.log.lastIndex, core.options.maxMessageBytes);
  sendAppend(core, to, { progress, prevTerm, entries, quiet: false });
  progress.probeSent = true;
}

/** Pipelines appends optimistically. A rejection returns the follower to `probe`. */
function stream(core: Core, leadership: Leadership, to: MemberId, progress: Progress): void {
  const { log, options } = core;
  while (true) {
    const flows = !progress.inflights.full;
    const hasNews = flows && (progress.next <= log.lastIndex || progress.sentCommit < log.commit);
    if (!hasNews && !progress.nudged) return;
    const prevIndex = (progress.next - 1) as Index;
    const prevTerm = log.termOf(prevIndex);
    if (prevTerm === undefined) {
      startSnapshot(core, progress);
      return;
    }
    // When the window is full, a required append is sent empty. Its rejection reveals lost messages.
    const entries = log.slice(progress.next, flows ? log.lastIndex : prevIndex, options.maxMessageBytes);
    // A removed member receives no further messages, so the commit of a membership change must not be delayed.
    const quiet = entries.length === 0 && !progress.nudged && progress.sentCommit >= leadership.pendingConfIndex;
    sendAppend(core, to, { progress, prevTerm, entries, quiet });
    progress.nudged = false;
    if (entries.length === 0) return;
    const last = (prevIndex + entries.length) as Index;
    progress.inflights.add(last, log.bytesBetween(prevIndex, last));
    progress.next = (last + 1) as Index;
  }
}

function sendAppend(
  core: Core,
  to: MemberId,
  append: {
    readonly progress: Progress;
    readonly prevTerm: Term;
    readonly entries: readonly Entry[];
    readonly quiet: boolean;
  },
): void {
  const { commit } = core.log;
  const { progress, prevTerm, entries, quiet } = append;
  core.send({ type: 'append', to, prevIndex: (progress.next - 1) as Index, prevTerm, entries, commit, quiet });
  progress.sentCommit = commit;
}

function startSnapshot(core: Core, progress: Progress): void {
  if (!progress.recentActive) return; // do not read a snapshot for a member that may be down
  const { snapshotChunkBytes, electionTicks } = core.options;
  progress.becomeSnapshot(new SnapshotSender({ chunkBytes: snapshotChunkBytes, timeoutTicks: electionTicks }));
}

function askForChunks(core: Core, to: MemberId, progress: Progress): void {
  if (!progress.recentActive || progress.sender === undefined) return;
  for (const read of progress.sender.takeReads()) core.outbox.snapshotReads.push({ to, ...read });
}
