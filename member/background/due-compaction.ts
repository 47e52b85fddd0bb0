import type { LocalMember } from '../local-member.ts';
import type { AutoCompactor } from './auto-compactor.ts';

/** Called on every tick. Proposes the compaction that is due, if any. */
export function compactIfDue(member: LocalMember, compactor: AutoCompactor): void {
  const { clock } = member.io;
  const revision = compactor.tick(clock.nowMs(), { revision: member.machine.revision, isLeader: member.isLeader });
  if (revision === undefined) return;
  member
    .propose({ case: 'compaction', compaction: { revision, physical: false } }, member.deadline())
    .then(({ outcome }) => {
      const isDone = outcome.type === 'compact' || (outcome.type === 'error' && outcome.error.code === 'COMPACTED');
      if (isDone) compactor.compacted(revision, clock.nowMs());
    })
    .catch(() => undefined); // retried at the next check
}
