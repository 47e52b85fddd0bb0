import type { Socket } from 'node:net';
import { onUnits, sendUnits } from './units.ts';

/** As long as Keelson's leader delays new entries for the other followers (docs/decisions/thrifty-replication.md). */
const REST_MS = 10;

interface Follower {
  readonly socket: Socket;
  sent: number;
  acknowledged: number;
}

export interface BareLeaderOptions {
  /** How many members must have an entry, the leader among them. */
  readonly quorum: number;
  /** The size of an entry sent to a follower. */
  readonly entryBytes: number;
  /** Writes entries to the leader's own log, which then calls `onWritten`. */
  readonly write: (entries: number) => void;
}

/**
 * Sends entries immediately to as many followers as a quorum needs and to the others a little later, and counts the
 * acknowledgements.
 */
export class BareLeader {
  readonly #options: BareLeaderOptions;
  readonly #followers: Follower[] = [];
  readonly #waiting: { readonly upTo: number; readonly answer: () => void }[] = [];
  #length = 0;
  #logged = 0;
  #written = 0;
  #isDue = false;

  constructor(options: BareLeaderOptions) {
    this.#options = options;
    setInterval(() => this.#send(this.#followers), REST_MS);
  }

  follow(socket: Socket): void {
    const follower: Follower = { socket, sent: 0, acknowledged: 0 };
    this.#followers.push(follower);
    onUnits(socket, 1, (entries) => {
      follower.acknowledged += entries;
      this.#commit();
    });
  }

  onWritten(entries: number): void {
    this.#written += entries;
    this.#commit();
  }

  /** Sends all proposals of one event loop turn together. */
  propose(entries: number, answer: () => void): void {
    this.#length += entries;
    this.#waiting.push({ upTo: this.#length, answer });
    if (this.#isDue) return;
    this.#isDue = true;
    setImmediate(() => {
      this.#isDue = false;
      this.#send(this.#followers.slice(0, this.#options.quorum - 1));
      const fresh = this.#length - this.#logged;
      this.#logged = this.#length;
      this.#options.write(fresh);
    });
  }

  #send(followers: readonly Follower[]): void {
    for (const follower of followers) {
      const fresh = this.#length - follower.sent;
      follower.sent = this.#length;
      if (fresh > 0) sendUnits(follower.socket, this.#options.entryBytes, fresh);
    }
  }

  #commit(): void {
    const positions = [this.#written, ...this.#followers.map(({ acknowledged }) => acknowledged)];
    const commit = positions.sort((a, b) => b - a)[this.#options.quorum - 1] ?? 0;
    while ((this.#waiting[0]?.upTo ?? Number.POSITIVE_INFINITY) <= commit) this.#waiting.shift()?.answer();
  }
}
