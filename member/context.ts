import type { MemberEvents } from './member-events.ts';
import type { MemberParts } from './parts.ts';

/** The object through which the parts of a member reach each other. */
export interface MemberContext extends MemberParts {
  /** Dispatches each event to the parts that react to it. */
  readonly events: MemberEvents;
}
