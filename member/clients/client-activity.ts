/** Tracks whether this member's clients send commands or linearizable reads. Without them, it may poll for messages. */
export class ClientActivity {
  #quietTicks = 0;

  /** Whether a whole tick has passed without a request. */
  get isQuiet(): boolean {
    return this.#quietTicks > 1;
  }

  /** Records a request that waits for an entry or the commit index. */
  asked(): void {
    this.#quietTicks = 0;
  }

  tick(): void {
    this.#quietTicks++;
  }
}
