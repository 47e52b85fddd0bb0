import type { Index, MemberId, Term } from '../base/brand.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { encodeConfChange } from './conf-change.ts';
import { EMPTY_CONF_STATE } from './membership.ts';
import type { Entry, RaftState } from './types.ts';

const NOTHING = { index: 0 as Index, term: 0 as Term, conf: EMPTY_CONF_STATE };

/** The empty initial state of a member that joins a running cluster. The leader sends it the log or a snapshot. */
export const JOINING_STATE: RaftState = {
  hardState: { term: 0 as Term, vote: NO_MEMBER, commit: 0 as Index },
  snapshot: NOTHING,
  entries: [],
  applied: 0 as Index,
};

/**
 * Returns the initial state of a founding member of a new cluster: one committed entry per member, identical on all of
 * them, so that members that join later find the founders in the log. The caller persists it before createRaft and
 * applies the entries like any others; no member campaigns until it has applied them. `context` becomes the
 * ConfChange's context.
 */
export function bootstrapState(members: readonly { readonly id: MemberId; readonly context: Uint8Array }[]): RaftState {
  const term = 1 as Term;
  const ascending = [...members].sort((a, b) => (a.id < b.id ? -1 : 1));
  const entries = ascending.map(({ id, context }, i): Entry => {
    const changes = [{ type: 'add-voter', member: id }] as const;
    const data = encodeConfChange({ transition: 'auto', changes, context });
    return { index: (i + 1) as Index, term, type: 'conf', data };
  });
  const commit = entries.length as Index;
  return { hardState: { term, vote: NO_MEMBER, commit }, snapshot: NOTHING, entries, applied: 0 as Index };
}
