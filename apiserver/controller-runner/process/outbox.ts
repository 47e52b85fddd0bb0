import type { Clock } from '../../../io/interfaces.ts';
import { writeJson } from '../../scheme/exact-json.ts';
import { GUEST_LIMITS } from './limits.ts';
import type { GuestBatch, HostBatch, HostMessage, Port } from './protocol.ts';

export interface Outgoing {
  readonly message: HostMessage;
  readonly body?: Buffer;
}

/**
 * The messages for the guest, in order. They are sent in batches, of which only a few may be
 * unacknowledged. Answers wait behind changes, so controllers cannot write faster than they process changes.
 */
export class Outbox {
  readonly #port: Port<GuestBatch, HostBatch>;
  readonly #clock: Clock;
  #waiting: (Outgoing | Iterator<Outgoing>)[] = [];
  #backlogBytes = 0;
  #openBatches = 0;
  /** The batches since the last message that was not a change. */
  #observedBatches = 0;
  #isGathering = false;
  #isScheduled = false;
  #isClosed = false;

  constructor(port: Port<GuestBatch, HostBatch>, clock: Clock) {
    this.#port = port;
    this.#clock = clock;
  }

  /** The size of the bodies that wait, without those of `sendAll`. */
  get backlogBytes(): number {
    return this.#backlogBytes;
  }

  get awaitsAcknowledgement(): boolean {
    return this.#openBatches > 0;
  }

  send(message: HostMessage, body?: Buffer): void {
    if (this.#isClosed) return;
    this.#waiting.push(body === undefined ? { message } : { message, body });
    this.#backlogBytes += body?.length ?? 0;
    if (message.type !== 'put' && message.type !== 'delete') this.#observedBatches = 0;
    this.#schedule();
  }

  /** Sends a sequence that is produced only as fast as the guest processes it. */
  sendAll(messages: Iterator<Outgoing>): void {
    if (this.#isClosed) return;
    this.#waiting.push(messages);
    this.#observedBatches = 0;
    this.#schedule();
  }

  acknowledge(batches: number): void {
    this.#openBatches -= batches;
    this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
    this.#waiting = [];
    this.#backlogBytes = 0;
  }

  get #isObserving(): boolean {
    return this.#observedBatches >= GUEST_LIMITS.observedBatches;
  }

  get #maySend(): boolean {
    if (this.#isGathering && this.#isObserving && this.#backlogBytes < GUEST_LIMITS.batchBytes) return false;
    return this.#waiting.length > 0 && this.#openBatches < GUEST_LIMITS.openBatches;
  }

  #schedule(): void {
    if (this.#isScheduled || !this.#maySend) return;
    this.#isScheduled = true;
    void this.#clock.turn().then(() => {
      this.#isScheduled = false;
      while (this.#maySend) this.#sendBatch();
      // An initial state or a backlog is sent as fast as the guest takes it.
      if (this.#waiting.length > 0) return;
      this.#observedBatches++;
      if (this.#isObserving && !this.#isGathering) this.#gather();
    });
  }

  #gather(): void {
    this.#isGathering = true;
    this.#clock.after(GUEST_LIMITS.gatherMs, () => {
      this.#isGathering = false;
      this.#schedule();
    });
  }

  #sendBatch(): void {
    const messages: string[] = [];
    const parts: (Buffer | undefined)[] = [];
    let finished = 0;
    let batchBytes = 0;
    const add = ({ message, body }: Outgoing): void => {
      const text = writeJson(message);
      messages.push(text);
      parts.push(body);
      batchBytes += text.length + (body?.length ?? 0);
    };
    while (batchBytes < GUEST_LIMITS.batchBytes) {
      const first = this.#waiting[finished];
      if (first === undefined) break;
      if ('message' in first) {
        add(first);
        this.#backlogBytes -= first.body?.length ?? 0;
        finished++;
      } else {
        const next = first.next();
        if (next.done === true) finished++;
        else add(next.value);
      }
    }
    this.#waiting.splice(0, finished);
    const sizes = parts.map((body) => body?.length ?? 0);
    const bodies = Buffer.concat(parts.filter((body) => body !== undefined));
    this.#openBatches++;
    this.#port.send({ messages, sizes, bodies });
  }
}
