import { readJson } from '../../scheme/exact-json.ts';
import type { Access } from '../local-client.ts';
import type { PauseState } from '../operator-pause.ts';
import type { QueueSamples } from '../queue-metrics.ts';
import { type FeedServices, Feeds } from './feeds.ts';
import { hostCalls } from './host-calls.ts';
import { GUEST_LIMITS } from './limits.ts';
import { Outbox } from './outbox.ts';
import {
  type Exit,
  errorFrom,
  failureFrom,
  type GuestBatch,
  type GuestMessage,
  type HostBatch,
  type HostCalls,
  type Port,
  type Precautions,
} from './protocol.ts';

/** A process that runs `runGuest`. */
export interface GuestProcess {
  readonly port: Port<GuestBatch, HostBatch>;
  readonly exited: Promise<Exit>;
  terminate(): void;
}

/** Serves one run of the guest, from its start to its exit. */
export class Session {
  /** Resolves when the guest has exited. None of its requests is started afterwards. */
  readonly ended: Promise<Exit>;
  readonly #guest: GuestProcess;
  readonly #services: FeedServices;
  readonly #outbox: Outbox;
  readonly #feeds: Feeds;
  /** Those of the last leadership, so that late writes carry its fence. */
  #calls: HostCalls;
  #events: Access['services']['events'];
  #openCalls = 0;
  readonly #startedMs: number;
  #respondedMs = 0;
  /** Bounded by the concurrency of the controllers, which wait for their answers. */
  #inbox: string[] = [];
  #isReading = false;
  #silentChecks = 0;
  /** Why the host has terminated the guest. */
  #verdict: Exit | undefined;
  #isEnded = false;
  #onResigned = (): void => undefined;
  #onSettled = (): void => undefined;
  #onSamples = (): void => undefined;
  #samples: QueueSamples = {};
  #sampling: Promise<QueueSamples> | undefined;

  constructor(guest: GuestProcess, services: FeedServices, access: Access) {
    this.#guest = guest;
    this.#services = services;
    this.#outbox = new Outbox(guest.port, services.clock);
    this.#feeds = new Feeds(services, this.#outbox);
    this.#calls = hostCalls(access, this.#feeds);
    this.#events = access.services.events;
    this.#startedMs = services.clock.nowMs();
    const { issueLegacyToken: _, ...credentials } = access.client.credentials;
    this.#outbox.send({ type: 'start', features: access.client.features, credentials });
    guest.port.listen((batch) => this.#receive(batch));
    this.ended = guest.exited.then((exit) => {
      this.end();
      return { ...exit, ...this.#verdict };
    });
  }

  get backlogBytes(): number {
    return this.#outbox.backlogBytes;
  }

  /** Whether the guest has responded long after its start. */
  get isStable(): boolean {
    return this.#respondedMs - this.#startedMs > GUEST_LIMITS.stableMs;
  }

  lead(access: Access & PauseState): void {
    this.#calls = hostCalls(access, this.#feeds);
    this.#events = access.services.events;
    this.#outbox.send({ type: 'lead', isPaused: access.isPaused });
  }

  /** Resolves when the controllers have finished their work in progress, or their process has been terminated. */
  async resign(): Promise<void> {
    if (this.#isEnded) return;
    const late = (): void => this.end({ reason: 'it did not stop in time', isExternal: true });
    const cancel = this.#services.clock.after(GUEST_LIMITS.resignMs, late);
    await new Promise<void>((resolve) => {
      this.#onResigned = resolve;
      this.#outbox.send({ type: 'resign' });
    });
    cancel();
  }

  /** Returns the metrics of the guest's queues, or the previous ones if it is busy. */
  samples(): Promise<QueueSamples> {
    if (this.#isEnded) return Promise.resolve({});
    this.#sampling ??= new Promise((resolve) => {
      const cancel = this.#services.clock.after(GUEST_LIMITS.metricsMs, () => this.#onSamples());
      this.#onSamples = () => {
        cancel();
        this.#sampling = undefined;
        resolve(this.#samples);
      };
      this.#outbox.send({ type: 'metrics' });
    });
    return this.#sampling;
  }

  /** Terminates the guest and drops the requests that have not been started. */
  end(verdict?: Exit): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#verdict = verdict;
    this.#inbox = [];
    this.#outbox.close();
    this.#feeds.close();
    this.#guest.terminate();
    this.#onResigned();
    this.#onSamples();
  }

  /** Resolves when the calls in progress have finished, or after a deadline. */
  async settle(): Promise<void> {
    if (this.#openCalls === 0) return;
    const cancel = this.#services.clock.after(GUEST_LIMITS.settleMs, () => this.#onSettled());
    await new Promise<void>((resolve) => {
      this.#onSettled = resolve;
    });
    cancel();
  }

  /** Terminates a guest that is stuck. It counts checks instead of time, because the host may have been suspended. */
  check(precautions: Precautions, maxSilentChecks: number): void {
    if (this.#outbox.awaitsAcknowledgement && ++this.#silentChecks >= maxSilentChecks)
      this.end({ reason: 'it stopped responding', isExternal: false });
    else if (this.#outbox.backlogBytes > GUEST_LIMITS.backlogBytes)
      this.end({ reason: 'it could not keep up with the changes', isExternal: true });
    else this.#outbox.send({ type: 'precautions', ...precautions });
  }

  #receive({ messages, acknowledged }: GuestBatch): void {
    if (this.#isEnded) return;
    this.#respondedMs = this.#services.clock.nowMs();
    if (acknowledged > 0) this.#silentChecks = 0;
    this.#outbox.acknowledge(acknowledged);
    this.#inbox = this.#inbox.concat(messages);
    if (!this.#isReading) void this.#read();
  }

  async #read(): Promise<void> {
    this.#isReading = true;
    const { clock } = this.#services;
    const { minMessagesPerTurn, maxMessagesPerTurn } = GUEST_LIMITS;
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
        return void this.#events.record(message.about, message.component, message.facts);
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
    this.#openCalls++;
    try {
      this.#outbox.send({ type: 'answer', id, value: await this.#calls[name](argument as never) });
    } catch (error) {
      this.#outbox.send({ type: 'answer', id, failure: failureFrom(error) });
    }
    if (--this.#openCalls === 0) this.#onSettled();
  }
}
