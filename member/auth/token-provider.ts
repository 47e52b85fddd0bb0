import type { Identity } from '../../proto/gen/command.ts';
import type { AuthEvent } from '../../storage/machine/machine.ts';
import type { Deadline } from '../clients/deadline.ts';

/** Issues and verifies tokens. */
export interface TokenProvider {
  /**
   * Returns the token's identity at `authRevision`, or undefined if it is invalid. Returns `later` if this member must
   * first apply the entries that the cluster has committed.
   */
  identify(token: string, authRevision: number): Identity | 'later' | undefined | Promise<Identity | undefined>;
  /**
   * Issues a token for a user whose password was checked at `authRevision`.
   * Errors: AUTH_OLD_REVISION; those of a proposal; UNKNOWN.
   */
  issue(user: string, authRevision: number, deadline: Deadline): Promise<string>;
  /** Called when the entry at `index` affects tokens. */
  applied(event: AuthEvent, index: number): void;
  /** Called after a snapshot is installed, since the skipped entries may have invalidated tokens. */
  reset(): void;
}
