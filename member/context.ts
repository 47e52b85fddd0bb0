import type { MemberComponents } from './components.ts';
import type { MemberEvents } from './member-events.ts';

/** The object through which the components of a member reach each other. */
export interface MemberContext extends MemberComponents {
  /** Dispatches each event to the components that react to it. */
  readonly events: MemberEvents;
}
