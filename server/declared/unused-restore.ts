/** Keeps a request to restore that finds a running cluster from acting unexpectedly after a later loss. */

import { ArchiveError } from '../../backup/archive-error.ts';
import { recordUnusedRestore } from '../../backup/unused-restores.ts';
import { restoredToOf } from '../../backup/write/member-state.ts';
import type { Declaration } from '../../config/member/declared-options.ts';
import { sleep } from '../../io/timers.ts';
import type { Member } from '../../member/member.ts';
import type { MemberBackup } from '../archiver/archiver.ts';
import { type BootstrapSources, describeRestore, useArchive } from './bootstrap.ts';
import { DECLARED_LIMITS } from './limits.ts';

interface RestoreWatch extends Pick<BootstrapSources, 'host'> {
  /** Returns undefined if the declaration cannot be read. */
  readonly declaration: () => Declaration | undefined;
  readonly warn: (text: string) => void;
}

/** Warns while the declaration has such a request, and notes it in the archive. Returns when the member stops. */
export async function watchRestore(
  { member, backup: archiver }: { readonly member: Member; readonly backup: MemberBackup },
  watch: RestoreWatch,
): Promise<void> {
  const { clock } = member.io;
  const { declaration, warn } = watch;
  const backup = archiver.settings;
  let noted: { readonly key: string; readonly atMs: number } | undefined;
  for (; member.isRunning && backup !== undefined; await sleep(clock, DECLARED_LIMITS.surveyMs)) {
    const restore = member.isLeader ? declaration()?.restore : undefined;
    if (restore === undefined) continue;
    const request = describeRestore(restore);
    // The member may stop during the read.
    if ((await restoredToOf(member).catch(() => request)) === request) continue;
    const timeline = archiver.workingTimeline;
    const isLatest = restore.target.type === 'latest' && (restore.timeline ?? timeline?.number) === timeline?.number;
    const later = isLatest ? 'it acts when all are lost' : 'it will not act later either';
    warn(`the members have data, and ${later}; to restore, follow docs/replacing/containers.md#restore`);
    if (timeline === undefined) continue;
    const key = `${timeline.id} ${request}`;
    if (noted?.key === key && clock.nowMs() - noted.atMs < DECLARED_LIMITS.renewNoteMs) continue;
    try {
      const note = { request, revision: member.machine.revision };
      await useArchive(backup, watch, (archive) => recordUnusedRestore(archive, timeline, note));
      noted = { key, atMs: clock.nowMs() };
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      warn(`the archive cannot record that, so remove the value: ${error.message}`);
      await sleep(clock, DECLARED_LIMITS.repeatMs);
    }
  }
}
