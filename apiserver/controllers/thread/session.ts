import { every } from '../../../io/timers.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { readJson } from '../../scheme/exact-json.ts';
import type { QueueSamples } from '../queue-metrics.ts';
import type { RecordServices } from '../runner.ts';
import { type FeedServices, Feeds } from './feeds.ts';
import { hostCalls } from './host-calls.ts';
import { THREAD_LIMITS } from './limits.ts';
import { Outbox } from './outbox.ts';
import {
  errorFrom,
  failureFrom,
  type GuestBatch,
  type GuestMessage,
  type HostBatch,
  type HostCalls,
  type Port,
} from './protocol.ts';

/** A thread that runs `runGuest`. */
export interface Thread {
  readonly port: Port<GuestBatch, HostBatch>;
  /** Resolves with the cause when the thread has exited. */
  readonly exited: Promise<unknown>;
  terminate(): void;
}

export interface HostServices extends RecordServices, FeedServices {}

/** Serves one run of the controllers' thread, from its start to its exit. */
export class Session {
  /** Resolves with the cause when the thread has exited. None of its requests is started afterwards. */
  readonly ended: Promise<unknown>;
  readonly #thread: Thread;
  readonly #services: HostServices;
  readonly #outbox: Outbox;
  readonly #feeds: Feeds;
  readonly #calls: HostCalls;
  readonly #stopChecks: () => void;
  /** Bounded by the concurrency of the controllers, which wait for their answers. */
  #inbox: string[] = [];
  #isReading = false;
  #silentChecks = 0;
  #cause: unknown;
  #isEnded = false;
  #onResigned = (): void => undefined;
  #onSamples = (): void => undefined;
  #samples: QueueSamples = {};
  #sampling: Promise<QueueSamples> | undefined;

  constructor(thread: Thread, services: HostServices, client: ApiClient) {
    this.#thread = thread;
    this.#services = services;
    this.#outbox = new Outbox(thread.port, services.clock);
    this.#feeds = new Feeds(services, this.#outbox);
    this.#calls = hostCalls(services.calls, { client, feeds: this.#feeds });
    this.#stopChecks = every(services.clock, THREAD_LIMITS.checkMs, () => this.#check());
    const { issueLegacyToken: _, ...credentials } = client.credentials;
    this.#outbox.send({ type: 'start', credentials });
    thread.port.on('message', (batch) => this.#receive(batch));
    this.ended = thread.exited.then((cause) => {
      this.end(cause);
      return this.#cause;
    });
  }

  get backlogBytes(): number {
    return this.#outbox.backlogBytes;
  }

  lead(): void {
    this.#outbox.send({ type: 'lead' });
  }

  /** Resolves when the controllers have finished their work in progress, or their thread has been terminated. */
  async resign(): Promise<void> {
    if (this.#isEnded) return;
    const late = (): void => this.end(new Error('the controllers did not stop in time'));
    const cancel = this.#services.clock.after(THREAD_LIMITS.resignMs, late);
    await new Promise<void>((resolve) => {
      this.#onResigned = resolve;
      this.#outbox.send({ type: 'resign' });
    });
    cancel();
  }

  /** Returns the metrics of the thread's queues, or the previous ones if it is busy. */
  samples(): Promise<QueueSamples> {
    if (this.#isEnded) return Promise.resolve({});
    this.#sampling ??= new Promise((resolve) => {
      const cancel = this.#services.clock.after(THREAD_LIMITS.metricsMs, () => this.#onSamples());
      this.#onSamples = () => {
        cancel();
        this.#sampling = undefined;
        resolve(this.#samples);
      };
      this.#outbox.send({ type: 'metrics' });
    });
    return this.#sampling;
  }

  /** Terminates the thread and drops the requests that have not been started. */
  end(cause: unknown): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#cause = cause;
    this.#inbox = [];
    this.#stopChecks();
    this.#outbox.close();
    this.#feeds.close();
    this.#thread.terminate();
    this.#onResigned();
    this.#onSamples();
  }

  /** Counts checks instead of time, so that a process that was suspended does not blame the thread. */
  #check(): void {
    if (this.#outbox.awaitsAcknowledgement && ++this.#silentChecks >= THREAD_LIMITS.silentChecks)
      this.end(new Error('the thread does not respond'));
    else if (this.#outbox.backlogBytes > THREAD_LIMITS.backlogBytes)
      this.end(new Error('the thread cannot keep up with the changes'));
  }

  #receive({ messages, acknowledged }: GuestBatch): void {
    if (this.#isEnded) return;
    if (acknowledged > 0) this.#silentChecks = 0;
    this.#outbox.acknowledge(acknowledged);
    this.#inbox = this.#inbox.concat(messages);
    if (!this.#isReading) void this.#read();
  }

  async #read(): Promise<void> {
    this.#isReading = true;
    const { clock } = this.#services;
    const { minMessagesPerTurn, maxMessagesPerTurn } = THREAD_LIMITS;
    for (let turnMs = 0; this.#inbox.length > 0; ) {
      const startMs = clock.nowMs();
      const count = Math.min(Math.max(minMessagesPerTurn, Math.floor(turnMs)), maxMessagesPerTurn);
      for (const text of this.#inbox.splice(0, count)) this.#handle(readJson(text) as unknown as GuestMessage);
      await clock.turn();
      turnMs = clock.nowMs() - startMs;
    }
    this.#isReading = false;
  }

  #handle(message: GuestMessage): void {
    switch (message.type) {
      case 'call':
        return void this.#answer(message);
      case 'event':
        return void this.#services.events.record(message.about, message.component, message.facts);
      case 'error':
        return void this.#services.onError(message.what, errorFrom(message.failure));
      case 'metrics':
        this.#samples = message.samples;
        return void this.#onSamples();
      case 'resigned':
        return void this.#onResigned();
    }
  }

  async #answer({ id, name, argument }: Extract<GuestMessage, { type: 'call' }>): Promise<void> {
    try {
      this.#outbox.send({ type: 'answer', id, value: await this.#calls[name](argument as never) });
    } catch (error) {
      this.#outbox.send({ type: 'answer', id, failure: failureFrom(error) });
    }
  }
}
