import { FIRST_COMMAND_FORMAT } from '../../proto/command.ts';
import { EMPTY_TAKEOVER_ROW } from '../../proto/gen/command.ts';
import { AuthStore } from '../auth/auth-store.ts';
import type { BackendOp } from '../backend/backend.ts';
import { Lessor } from '../lease/lessor.ts';
import { Compaction } from '../mvcc/compaction.ts';
import { type Change, Store } from '../mvcc/store.ts';
import { Alarms } from './alarms.ts';
import type { Applied, AuthEvent, Divergence, Outcome } from './machine.ts';
import { Membership } from './membership.ts';
import { StateHash } from './state-hash.ts';

/** All state that the log determines, plus the rows not yet handed to the backend. */
export class State {
  readonly lessor = new Lessor();
  readonly store = new Store(this.lessor);
  readonly compaction = new Compaction(this.store);
  readonly membership = new Membership();
  auth = new AuthStore();
  readonly alarms = new Alarms();
  readonly stateHash = new StateHash();
  /** Commands beyond this format must not be proposed yet. */
  clusterFormat = FIRST_COMMAND_FORMAT;
  takeover = EMPTY_TAKEOVER_ROW;
  applied = 0;
  appliedTerm = 0;
  /** Pending backend writes, in order. */
  rows: BackendOp[] = [];
}

/** The effect of a command: its outcome and the notifications for other modules. */
export interface Effect {
  readonly outcome: Outcome;
  readonly events?: readonly Change[];
  readonly leases?: Applied['leases'];
  readonly auth?: AuthEvent;
  readonly diverged?: Divergence;
  /** Whether the command's writes maintain the state hash and are therefore excluded from it. */
  readonly isUnhashed?: boolean;
}
