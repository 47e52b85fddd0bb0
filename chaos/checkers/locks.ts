import type { Violations } from './operation.ts';
import type { KeyState, RevisionLog } from './revision-log.ts';

/** A write that was made under a lock: the store accepted it at `revision`, because `token` was current. */
export interface GuardedWrite {
  readonly client: number;
  /** The key that is the lock; for a queue, the common prefix of the keys of all clients that wait. */
  readonly lock: string;
  /**
   * If true, the longest-waiting client holds the lock, as in etcd's lock service. Otherwise the client that created
   * the single key holds it.
   */
  readonly isQueue?: boolean;
  /** The value of the lock key while its owner held it: the owner's name. */
  readonly owner: string;
  /** The create revision of the lock key. */
  readonly token: number;
  readonly revision: number;
}

/**
 * Checks mutual exclusion with fencing: every write that was accepted under a lock was accepted while its client owned
 * the lock, and tokens never decrease from one accepted write to the next.
 */
export function checkLocks(log: RevisionLog, writes: readonly GuardedWrite[]): Violations {
  const violations: string[] = [];
  const newest = new Map<string, GuardedWrite>();
  for (const write of [...writes].sort((a, b) => a.revision - b.revision)) {
    const { lock, owner, token } = write;
    const held = holderOf(log, write);
    if (held?.value !== owner || held.createRevision !== token)
      violations.push(
        `${describe(write)}: the lock was ${held === undefined ? 'free' : `${held.value}'s since ${held.createRevision}`}`,
      );
    const before = newest.get(lock);
    if (before !== undefined && before.token > token)
      violations.push(`${describe(write)}, after ${describe(before)}: the token fell`);
    newest.set(lock, write);
  }
  return violations;
}

/** Returns the key that had the lock right before the write. */
function holderOf(log: RevisionLog, { lock, isQueue, revision }: GuardedWrite): KeyState | undefined {
  const state = log.stateAt(revision - 1);
  if (isQueue !== true) return state.get(lock);
  const waiting = [...state].filter(([key]) => key.startsWith(lock)).map(([, row]) => row);
  return waiting.sort((a, b) => a.createRevision - b.createRevision)[0];
}

function describe({ client, lock, owner, token, revision }: GuardedWrite): string {
  return `client ${client} as ${owner} wrote at revision ${revision} under ${lock} with token ${token}`;
}
