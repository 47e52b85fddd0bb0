import { MEMBER_LIMITS } from '../limits.ts';

export interface ClientActivityOptions {
  readonly watchers: () => number;
  /** Watchers that do not mind when an event comes. */
  readonly patientWatchers: number;
}

/**
 * Whether anybody waits at this member for what is replicated: watchers, and clients whose commands or linearizable
 * reads have lately come this way. Without such clients the leader may send entries a little later, and many at a time
 * (raft/thrift.ts).
 */
export class ClientActivity {
  readonly #options: ClientActivityOptions;
  #quietTicks = 0;

  constructor(options: ClientActivityOptions) {
    this.#options = options;
  }

  /** No client has asked for a whole tick. */
  get isQuiet(): boolean {
    return this.#quietTicks > 1;
  }

  /** A client has asked for something that waits for an entry or the commit. */
  asked(): void {
    this.#quietTicks = 0;
  }

  /** A tick passed. True when no client waits. */
  tick(): boolean {
    this.#quietTicks++;
    const { watchers, patientWatchers } = this.#options;
    return this.#quietTicks > MEMBER_LIMITS.attendedTicks && watchers() <= patientWatchers;
  }
}
