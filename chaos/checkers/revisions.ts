import type { Violations } from './operation.ts';

/** The revision of the store that one response showed to a client. */
export interface SeenRevision {
  readonly client: number;
  readonly start: number;
  readonly end: number;
  readonly revision: number;
  /** The response belongs to a write that changed the store, so its revision is the write's own. */
  readonly wrote: boolean;
  /** True for a serializable read, which may be stale. */
  readonly isStale?: boolean;
}

/**
 * Revisions never go back: not for one client, and not between any two calls of which one began after the other had
 * ended. Two writes never share one.
 */
export function checkRevisions(seen: readonly SeenRevision[]): Violations {
  return [...checkUnique(seen), ...checkRealTime(seen.filter(({ isStale }) => isStale !== true))];
}

function checkUnique(seen: readonly SeenRevision[]): Violations {
  const violations: string[] = [];
  const writers = new Map<number, SeenRevision>();
  for (const answer of seen) {
    if (!answer.wrote) continue;
    const other = writers.get(answer.revision);
    if (other === undefined) writers.set(answer.revision, answer);
    else violations.push(`revision ${answer.revision} was given to ${describe(other)} and to ${describe(answer)}`);
  }
  return violations;
}

function checkRealTime(seen: readonly SeenRevision[]): Violations {
  const violations: string[] = [];
  const byEnd = [...seen].sort((a, b) => a.end - b.end);
  let next = 0;
  let newest: SeenRevision | undefined;
  for (const answer of [...seen].sort((a, b) => a.start - b.start)) {
    for (let ended = byEnd[next]; ended !== undefined && ended.end < answer.start; ended = byEnd[++next]) {
      if (newest === undefined || ended.revision > newest.revision) newest = ended;
    }
    if (newest === undefined) continue;
    const isBehind = answer.wrote ? answer.revision <= newest.revision : answer.revision < newest.revision;
    if (isBehind)
      violations.push(
        `${describe(answer)} received revision ${answer.revision}, after ${describe(newest)} had received ${newest.revision}`,
      );
  }
  return violations;
}

function describe({ client, start, end, wrote }: SeenRevision): string {
  return `the ${wrote ? 'write' : 'read'} of client ${client} in [${start}..${end}]`;
}
