import type { Index, MemberId, Term } from '../base/brand.ts';
import type { Core, Leadership } from './core.ts';
import { entryBytes } from './log.ts';
import type { Progress } from './progress.ts';
import type { SnapshotChunk } from './snapshot.ts';
import { SnapshotSender } from './snapshot.ts';
import type { Entry, LogNeed, Message, Ready } from './types.ts';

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
    if (advanced && progress.match >= core.log.stored.after) progress.becomeReplicate();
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
  else if (chunk.meta.index < core.log.stored.after) sender.outdated();
  else if (sender.provide(chunk)) sendChunk(core, to, chunk);
}

function sendChunk(core: Core, to: MemberId, chunk: SnapshotChunk): void {
  core.send({ type: 'snapshot-chunk', to, ...chunk });
}

/** Takes the entries that `nextEntries` requested. `entries` is undefined if the driver could not read them. */
export function takeEntries(
  core: Core,
  { to, from }: Ready['logReads'][number],
  entries: readonly Entry[] | undefined,
): void {
  const { log } = core;
  const progress = core.leadership?.progress.get(to);
  if (progress === undefined) return;
  progress.isLoading = false;
  // The file may also have later entries, which are not committed.
  const stored = entries?.filter(({ index }) => index < log.firstIndex);
  if (stored?.every(({ index, term }) => log.stored.termOf(index) === term)) progress.loaded = stored;
  else releaseLog(core, from);
}

/** Compacts the log in memory. A follower that has all of the compacted entries has caught up. */
export function compactLog(core: Core, index: Index): void {
  core.log.compact(index);
  for (const progress of core.leadership?.progress.values() ?? [])
    if (progress.state === 'replicate' && progress.match >= index) progress.followsSnapshot = false;
}

/**
 * Returns what each follower needs next. This lets a briefly disconnected follower resume from the log. It also
 * protects a follower that is receiving a snapshot: it is behind again after installing it, and without the log would
 * need snapshots indefinitely.
 */
export function logNeeds(core: Core, leadership: Leadership): readonly LogNeed[] {
  const needs: LogNeed[] = [];
  for (const [member, progress] of leadership.progress) {
    const { state, followsSnapshot, snapshotBytes, silentTicks, isLeftBehind } = progress;
    const after = neededBy(core, progress);
    if (member === core.id || isLeftBehind || after < core.log.stored.after) continue;
    const phase = state === 'snapshot' ? 'snapshot' : followsSnapshot ? 'after-snapshot' : 'log';
    needs.push({ member, after, phase, snapshotBytes, silentTicks });
  }
  return needs;
}

export function releaseLog(core: Core, index: Index): void {
  for (const progress of core.leadership?.progress.values() ?? [])
    if (neededBy(core, progress) < index) progress.isLeftBehind = true;
  core.log.stored.release(index);
}

/** Returns the index after which replication to a follower resumes. While that is unknown, it may need everything. */
function neededBy({ log }: Core, { state, sender, match }: Progress): Index {
  if (state === 'snapshot') return sender?.meta?.index ?? log.stored.after;
  return match === 0 ? log.stored.after : match;
}

/** Sends one append at a time to find where the logs match. */
function probe(core: Core, to: MemberId, progress: Progress): void {
  if (progress.probeSent) return;
  const prevTerm = core.log.knownTermOf((progress.next - 1) as Index);
  if (prevTerm === undefined) {
    startSnapshot(core, progress);
    return;
  }
  const { log, options } = core;
  const entries =
    progress.next < log.firstIndex ? [] : log.slice(progress.next, log.lastIndex, options.maxMessageBytes);
  sendAppend(core, to, { progress, prevTerm, entries, quiet: false });
  progress.probeSent = true;
}

/** Pipelines appends optimistically. A rejection returns the follower to `probe`. */
function stream(core: Core, leadership: Leadership, to: MemberId, progress: Progress): void {
  const { log } = core;
  while (true) {
    const flows = !progress.inflights.full;
    const hasNews = flows && (progress.next <= log.lastIndex || progress.sentCommit < log.commit);
    if (!hasNews && !progress.nudged) return;
    const prevIndex = (progress.next - 1) as Index;
    const prevTerm = log.knownTermOf(prevIndex);
    if (prevTerm === undefined) {
      startSnapshot(core, progress);
      return;
    }
    // When the window is full, a required append is sent empty. Its rejection reveals lost messages.
    const entries = flows ? nextEntries(core, to, progress) : [];
    if (entries.length === 0 && !progress.nudged && progress.next < log.firstIndex) return;
    // A removed member receives no further messages, so the commit of a membership change must not be delayed.
    const quiet = entries.length === 0 && !progress.nudged && progress.sentCommit >= leadership.pendingConfIndex;
    sendAppend(core, to, { progress, prevTerm, entries, quiet });
    progress.nudged = false;
    if (entries.length === 0) return;
    const last = (prevIndex + entries.length) as Index;
    progress.inflights.add(last, prevIndex < log.snapshotIndex ? bytesOf(entries) : log.bytesBetween(prevIndex, last));
    progress.next = (last + 1) as Index;
  }
}

/** Returns the entries of the next append. If they are only on disk, it asks the driver for them and returns none. */
function nextEntries(core: Core, to: MemberId, progress: Progress): readonly Entry[] {
  const { log, options } = core;
  const { next, loaded } = progress;
  if (next >= log.firstIndex) return log.slice(next, log.lastIndex, options.maxMessageBytes);
  if (loaded[0]?.index !== next) {
    if (!progress.isLoading) core.outbox.logReads.push({ to, from: next });
    progress.isLoading = true;
    return [];
  }
  let bytes = 0;
  const tooMany = loaded.findIndex((entry) => (bytes += entryBytes(entry)) > options.maxMessageBytes);
  const count = tooMany < 0 ? loaded.length : Math.max(1, tooMany);
  progress.loaded = loaded.slice(count);
  return loaded.slice(0, count);
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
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
