import { BoundedMap } from '../../base/bounded-map.ts';
import { ownData } from '../../base/own-text.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { EventFacts, EventSubject } from '../controller-api/record.ts';
import type { Catalog } from '../registry/catalog.ts';
import { timestamp } from '../registry/object-meta.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { RegistryOf } from './controller-registry.ts';
import { EventCorrelator } from './event-correlation.ts';
import { CONTROLLER_LIMITS } from './limits.ts';

/**
 * Writes events asynchronously. A repeated event increments the count of the first one, and many similar ones are
 * combined. New events are dropped while the queue is full. Source: client-go tools/record.
 */
export class EventRecorder {
  readonly #registryOf: RegistryOf;
  readonly #catalog: Catalog;
  readonly #clock: Clock;
  readonly #correlator = new EventCorrelator();
  /** The names and counts of recently written events, by their content. */
  readonly #written = new BoundedMap<{ readonly name: string; count: number }>(CONTROLLER_LIMITS.rememberedEventsBytes);
  readonly #waiting: (() => Promise<unknown>)[] = [];
  #running = 0;
  #serial = 0;

  constructor(registryOf: RegistryOf, catalog: Catalog, clock: Clock) {
    this.#registryOf = registryOf;
    this.#catalog = catalog;
    this.#clock = clock;
  }

  /** Records an event. `component` names the reporting controller. */
  record(about: EventSubject, component: string, facts: EventFacts): void {
    if (this.#waiting.length >= CONTROLLER_LIMITS.waitingEvents) return;
    // The queue keeps neither the object nor a long message.
    const { kind = '', apiVersion = '', metadata } = about;
    const { namespace = '', name = '', uid = '', resourceVersion = '' } = metadata;
    const subject = ownData({ kind, apiVersion, metadata: { namespace, name, uid, resourceVersion } });
    const said = ownData({ ...facts, message: shortened(facts.message) });
    this.#waiting.push(() => this.#write(subject, component, said));
    this.#pump();
  }

  #pump(): void {
    while (this.#running < CONTROLLER_LIMITS.eventConcurrency) {
      const work = this.#waiting.shift();
      if (work === undefined) return;
      this.#running++;
      // A failure to write an event does not fail the work that it reports.
      void work()
        .catch(() => undefined)
        .finally(() => {
          this.#running--;
          this.#pump();
        });
    }
  }

  async #write(about: EventSubject, component: string, facts: EventFacts): Promise<void> {
    const events = this.#catalog.lookup('', 'v1', 'events');
    if (events === undefined) return;
    const { metadata } = about;
    const home = metadata.namespace || 'default';
    const registry = this.#registryOf(component);
    const name = `${metadata.name}.${this.#stamp()}`;
    const create = (said: EventFacts): Promise<unknown> =>
      registry.create(events, home, this.#eventOf(about, { name, home, component, facts: said }), { ownsObject: true });
    if (facts.action !== undefined) {
      await create(facts);
      return;
    }
    const nowMs = this.#clock.wallMs();
    const source = JSON.stringify([metadata.uid, component, facts.type]);
    const group = JSON.stringify([source, facts.reason]);
    const { key, message } = this.#correlator.combine(group, facts.message, nowMs);
    const known = this.#written.get(key);
    if (known !== undefined) known.count++;
    else this.#written.set(key, { name, count: 1 });
    if (!this.#correlator.mayWrite(source, nowMs)) return;
    if (known !== undefined) {
      const change = { count: known.count, message: shortened(message), lastTimestamp: timestamp(nowMs) };
      const updated = await registry
        .update(events, home, known.name, (event) => ({ ...event, ...change }))
        .catch(() => undefined);
      if (updated !== undefined) return;
      this.#written.set(key, { name, count: 1 });
    }
    await create({ ...facts, message });
  }

  #eventOf(
    { kind = '', apiVersion = '', metadata }: EventSubject,
    { name, home, component, facts }: { name: string; home: string; component: string; facts: EventFacts },
  ): KubeObject {
    const nowMs = this.#clock.wallMs();
    const now = timestamp(nowMs);
    const { type, reason, message, action } = facts;
    const involvedObject = {
      kind,
      ...(metadata.namespace ? { namespace: metadata.namespace } : {}),
      name: metadata.name ?? '',
      uid: metadata.uid ?? '',
      apiVersion,
      resourceVersion: metadata.resourceVersion ?? '',
    };
    const common = { kind: 'Event', apiVersion: 'v1', metadata: { name, namespace: home }, involvedObject, reason };
    const text = shortened(message);
    if (action !== undefined) {
      const eventTime = `${new Date(nowMs).toISOString().slice(0, -1)}000Z`;
      const reporter = { reportingComponent: component, reportingInstance: `${component}-keelson` };
      return { ...common, message: text, type, action, eventTime, ...reporter };
    }
    const times = { firstTimestamp: now, lastTimestamp: now, count: 1 };
    return { ...common, message: text, type, source: { component }, ...times, reportingComponent: component };
  }

  /** Nanoseconds since 1970 in hexadecimal, as client-go names events; never the same twice. */
  #stamp(): string {
    this.#serial = (this.#serial + 1) % 1_000_000;
    return (BigInt(this.#clock.wallMs()) * 1_000_000n + BigInt(this.#serial)).toString(16);
  }
}

const shortened = (message: string): string => (message.length > 1024 ? `${message.slice(0, 1021)}...` : message);
