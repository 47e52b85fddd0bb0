/** The records of a join. `../rollout/lock.ts` writes them. */

import { StoreRecord } from './store.ts';

export type LockHolder =
  /** A master that joins, or takes a step of a rollout. */
  | { readonly type: 'master'; readonly peerUrl: string }
  /** `keelson setup update`, while it restarts the master with this name. */
  | { readonly type: 'update'; readonly name: string };

const UPDATE_PREFIX = 'the master ';

/** Returns the text that `LOCK` stores for a holder. Commands that wait for the lock print it. */
export const formatHolder = (holder: LockHolder): string =>
  holder.type === 'master' ? holder.peerUrl : UPDATE_PREFIX + holder.name;

/** Returns the holder for a text of `LOCK`. */
export const parseHolder = (text: string): LockHolder =>
  URL.canParse(text) ? { type: 'master', peerUrl: text } : { type: 'update', name: text.replace(UPDATE_PREFIX, '') };

/** The masters' lock, with the text of its holder. The key expires with the holder's lease. */
export const LOCK = new StoreRecord<string>('joinLock', { isText: true });

/** The peer URL of the learner that a join adds. It outlives the lock, so that an abandoned join can be undone. */
export const LEARNER = new StoreRecord<string>('learner', { isText: true });

/**
 * The announcements whose learner has not appeared. The lock does not fence a change of the members, so a delayed
 * request may still add it. These keys expire, because other tools may use the address later.
 */
export const OVERDUE = new StoreRecord<string>('overdueLearners', { isText: true });
