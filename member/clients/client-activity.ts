import { MEMBER_LIMITS } from '../limits.ts';

export interface ClientActivityOptions {
  readonly watchers: () => number;
  /** The number of watchers that do not count as waiting clients. */
  readonly patientWatchers: number;
}

/**
 * Tracks whether clients of this member are waiting for replicated entries: watchers, and clients with recent commands
 * or linearizable reads. Without them, the leader may defer and batch entries (raft/thrift.ts).
 */
export class ClientActivity {
  readonly #options: ClientActivityOptions;
  #quietTicks = 0;

  constructor(options: ClientActivityOptions) {
    this.#options = options;
  }

  /** Whether a whole tick has passed without a request. */
  get isQuiet(): boolean {
    return this.#quietTicks > 1;
  }

  /** Records a request that waits for an entry or the commit index. */
  asked(): void {
    this.#quietTicks = 0;
  }

  /** Advances time by one tick and reports whether no client is waiting. */
  tick(): boolean {
    this.#quietTicks++;
    const { watchers, patientWatchers } = this.#options;
    return this.#quietTicks > MEMBER_LIMITS.attendedTicks && watchers() <= patientWatchers;
  }
}
