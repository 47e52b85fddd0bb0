import { Registry as MetricsRegistry } from 'prom-client';
import type { Random } from '../../../base/random.ts';
import type { Clock } from '../../../io/interfaces.ts';
import type { ApiClient, Credentials, Extension } from '../../controller-api/api-client.ts';
import type { EventSubject } from '../../controller-api/record.ts';
import { readJson, writeJson } from '../../scheme/exact-json.ts';
import { BASELINE_FEATURES, type Features } from '../../scheme/features.ts';
import type { Controller } from '../controller.ts';
import { hasCrd } from '../has-crd.ts';
import type { ResourceName } from '../object-calls.ts';
import { type PauseState, runnable } from '../operator-pause.ts';
import { QueueMetrics } from '../queue-metrics.ts';
import { startControllers, untilDone } from '../run.ts';
import { SharedCaches } from '../shared-cache.ts';
import { extensionController } from '../stand-in.ts';
import type { RunnerServices } from '../workbench.ts';
import { GUEST_LIMITS } from './limits.ts';
import { Mirror } from './mirror.ts';
import {
  type CallHost,
  errorFrom,
  failureFrom,
  type GuestBatch,
  type GuestMessage,
  type HostBatch,
  type HostMessage,
  isMirrored,
  type Port,
  pathOfResource,
} from './protocol.ts';
import { remoteCalls } from './remote-calls.ts';
import { RemoteCatalog } from './remote-catalog.ts';
import { TaskGuard, type Tracer } from './task-guard.ts';

export interface GuestOptions {
  readonly extension: Pick<Extension, 'controllers'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly tracer: Tracer;
}

/** Runs an extension's controllers in this process while the server at the other end of `port` leads. */
export function runGuest(port: Port<HostBatch, GuestBatch>, options: GuestOptions): void {
  const guest = new Guest(port, options);
  port.listen((batch) => guest.receive(batch));
}

class Guest {
  readonly #port: Port<HostBatch, GuestBatch>;
  readonly #extension: GuestOptions['extension'];
  readonly #services: RunnerServices & { readonly queues: QueueMetrics; features: Features };
  readonly #guard: TaskGuard;
  readonly #catalog = new RemoteCatalog();
  readonly #mirrors = new Map<string, Mirror>();
  readonly #feeds = new Map<number, Mirror>();
  /** Calls have no deadline here: the host answers each one, or terminates this process. */
  readonly #calls = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>();
  #lastId = 0;
  #outgoing: string[] = [];
  #acknowledged = 0;
  #isScheduled = false;
  /** Resolves when the mirrors have been loaded. */
  #client: Promise<ApiClient> | undefined;
  #resign = async (): Promise<void> => undefined;
  /** Whether the last message about the leadership was `lead`. */
  #isLeading = false;
  /** The controllers that are prepared for the next time that the server leads. */
  #standby: { readonly controllers: readonly Controller[]; readonly discard: () => void } | undefined;

  constructor(port: Port<HostBatch, GuestBatch>, { extension, clock, random, tracer }: GuestOptions) {
    this.#port = port;
    this.#extension = extension;
    this.#guard = new TaskGuard(tracer);
    this.#services = {
      // The host's first message replaces them.
      features: BASELINE_FEATURES,
      guard: (call) => this.#guard.run(call),
      clock,
      random,
      onError: (what, error) => this.#send({ type: 'error', what, failure: failureFrom(error) }),
      queues: new QueueMetrics(new MetricsRegistry(), clock),
      caches: new SharedCaches((group, version, kind) => {
        const resource = this.#catalog.lookupKind(group, version, kind);
        return resource && { resource, source: this.#mirror(resource) };
      }),
      calls: remoteCalls(this.#call, ({ resource, namespace, name }) =>
        this.#mirror(resource).editable(namespace, name),
      ),
      events: {
        record: (about, component, facts) => this.#send({ type: 'event', about: subjectOf(about), component, facts }),
      },
    };
  }

  receive({ messages, sizes, bodies }: HostBatch): void {
    let offset = 0;
    for (const [i, text] of messages.entries()) {
      const body = bodies.subarray(offset, offset + (sizes[i] ?? 0));
      offset += body.length;
      this.#handle(readJson(text) as unknown as HostMessage, body);
    }
    this.#acknowledged++;
    this.#schedule();
  }

  #handle(message: HostMessage, body: Buffer): void {
    switch (message.type) {
      case 'put':
      case 'delete':
      case 'state':
      case 'reset':
      case 'closed':
        return void this.#feeds.get(message.feed)?.receive(message, body);
      case 'answer': {
        const call = this.#calls.get(message.id);
        this.#calls.delete(message.id);
        if (message.failure === undefined) call?.resolve(message.value);
        else call?.reject(errorFrom(message.failure));
        return;
      }
      case 'kind':
        return void this.#catalog.set(message.resource, message.kind);
      case 'start':
        this.#services.features = message.features;
        this.#client = this.#load().then(() => this.#clientWith(message.credentials));
        return void this.#standBy();
      case 'precautions':
        return void this.#guard.apply(message);
      case 'lead':
        return void this.#lead(message);
      case 'resign':
        return void this.#resign().then(() => this.#send({ type: 'resigned' }));
      case 'metrics':
        return void this.#services.queues.samples().then((samples) => this.#send({ type: 'metrics', samples }));
    }
  }

  /** A kind that cannot be loaded fails only its readers. */
  async #load(): Promise<void> {
    const wanted = this.#catalog.all().filter(isMirrored);
    await Promise.allSettled(wanted.map((resource) => this.#mirror(resource).ready()));
  }

  #standBy(): void {
    const prepare = (client: ApiClient): void => {
      if (this.#isLeading || this.#standby !== undefined) return;
      const controllers = this.#controllers(client);
      const stops = controllers.map((controller) => controller.standBy?.());
      const discard = (): void => {
        for (const stop of stops) stop?.();
      };
      this.#standby = { controllers, discard };
    };
    this.#client?.then(prepare).catch((error: unknown) => this.#services.onError('preparing the controllers', error));
  }

  #controllers(client: ApiClient): readonly Controller[] {
    return this.#extension.controllers(client).map((one) => extensionController(one, this.#services));
  }

  #lead(pause: PauseState): void {
    const standby = this.#standby;
    this.#standby = undefined;
    this.#isLeading = true;
    let prepared = standby?.controllers;
    const { clock, onError } = this.#services;
    const resigning = new AbortController();
    const { signal } = resigning;
    let stop: (() => Promise<void>) | undefined;
    let starting: Promise<void> | undefined;
    void this.#client?.then((client) => {
      const start = async (): Promise<void> => {
        const controllers = prepared ?? this.#controllers(client);
        prepared = undefined;
        stop = await startControllers(runnable(controllers, pause));
      };
      starting = untilDone(start, { clock, signal, onFailure: (error) => onError('starting the controllers', error) });
    });
    this.#resign = async () => {
      this.#isLeading = false;
      resigning.abort();
      await starting;
      await stop?.();
      standby?.discard();
      clock.after(GUEST_LIMITS.standbyMs, () => this.#standBy());
    };
  }

  #clientWith(credentials: Omit<Credentials, 'issueLegacyToken'>): ApiClient {
    const call = this.#call;
    return {
      features: this.#services.features,
      informers: this.#services.caches,
      discovery: this.#catalog,
      namespacedObjects: (group, plural) => {
        const kind = this.#catalog.all().find((one) => one.group === group && one.plural === plural);
        return kind?.isNamespaced && kind.stored ? this.#mirror(kind) : undefined;
      },
      hasCrd: (name) => hasCrd(this.#services.calls, name),
      scales: {
        read: (namespace, target) => call('readScale', { namespace, target }),
        write: (namespace, target, change) => call('writeScale', { namespace, target, change }),
      },
      readAggregated: (read) => call('readAggregated', read),
      authorizer: { authorize: (attributes) => call('authorize', attributes) },
      credentials: { ...credentials, issueLegacyToken: (subject) => call('issueLegacyToken', subject) },
      clock: this.#services.clock,
    };
  }

  #mirror({ group, version, plural }: ResourceName): Mirror {
    const resource = { group, version, plural };
    const path = pathOfResource(resource);
    const known = this.#mirrors.get(path);
    if (known !== undefined) return known;
    const { clock, onError } = this.#services;
    const feed = ++this.#lastId;
    const mirror = new Mirror({ feed, resource, call: this.#call, clock, onError });
    this.#mirrors.set(path, mirror);
    this.#feeds.set(feed, mirror);
    mirror.closed.addEventListener('abort', () => {
      this.#mirrors.delete(path);
      this.#feeds.delete(feed);
    });
    return mirror;
  }

  readonly #call = ((name, argument) =>
    new Promise<unknown>((resolve, reject) => {
      const id = ++this.#lastId;
      this.#send({ type: 'call', id, name, argument });
      this.#calls.set(id, { resolve, reject });
    })) as CallHost;

  #send(message: GuestMessage): void {
    this.#outgoing.push(writeJson(message));
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    void this.#services.clock.turn().then(() => {
      this.#port.send({ messages: this.#outgoing, acknowledged: this.#acknowledged });
      this.#outgoing = [];
      this.#acknowledged = 0;
      this.#isScheduled = false;
    });
  }
}

/** Keeps only what an event says about its object. */
function subjectOf({
  kind,
  apiVersion,
  metadata: { namespace, name, uid, resourceVersion },
}: EventSubject): EventSubject {
  return { kind, apiVersion, metadata: { namespace, name, uid, resourceVersion } };
}
