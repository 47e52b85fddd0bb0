import type { Aim } from './aim.ts';
import type { Admission, Delivery, InjectorLink, RequestFacts, RequestResult, StreamOrder } from './link.ts';
import type { FaultRecord, OpenRequest } from './record.ts';

/** A request between its arrival and its end. */
interface Call {
  readonly facts: RequestFacts;
  readonly request: OpenRequest;
  readonly onOrder: (order: StreamOrder) => void;
  /** Whether it is a stream that has been admitted, and has not been ordered to end. */
  isStreaming: boolean;
  isCutOff: boolean;
  isEnded: boolean;
}

/** Decides what happens to each request of all instances, given the faults that are aimed at its user. */
export class ClientFaults {
  readonly #record: FaultRecord;
  readonly #onSpent: (aim: Aim) => void;
  readonly #rewrite: (key: string) => Promise<unknown>;
  readonly #aims = new Set<Aim>();
  readonly #streams = new Set<Call>();
  /** Each is called when a fault is healed or a request ends. */
  readonly #waiters = new Set<() => void>();
  #lastId = 0;

  /** `onSpent` is called when a fault can have no further effect. `rewrite` gives a key a new revision. */
  constructor(record: FaultRecord, onSpent: (aim: Aim) => void, rewrite: (key: string) => Promise<unknown>) {
    this.#rewrite = rewrite;
    this.#record = record;
    this.#onSpent = onSpent;
  }

  add(aim: Aim): void {
    this.#aims.add(aim);
    for (const call of this.#streams) this.#pace(call);
    for (const call of this.#streams) if (endsWatches(aim) && isWatch(call)) this.#endWatch(aim, call);
    this.#dropSpent();
  }

  remove(aim: Aim): void {
    aim.isHealed = true;
    this.#aims.delete(aim);
    for (const call of this.#streams) this.#pace(call);
    this.#wake();
  }

  /** Returns the link for the interceptors of one instance. */
  linkOf(instance: number): InjectorLink {
    return {
      begin: (facts, onOrder) => {
        const { stream: _stream, acceptsRevision: _accepts, key: _key, handling: _handling, ...recorded } = facts;
        const request = { id: ++this.#lastId, master: instance, atMs: Date.now(), ...recorded, faults: [] };
        const call: Call = { facts, request, onOrder, isStreaming: false, isCutOff: false, isEnded: false };
        this.#record.add(request);
        return {
          admission: this.#admit(call).finally(() => this.#dropSpent()),
          answer: (result) => this.#answer(call, result).finally(() => this.#dropSpent()),
          end: () => this.#end(call),
        };
      },
    };
  }

  async #admit(call: Call): Promise<Admission> {
    const { facts } = call;
    if (this.#cutOff(call) !== undefined) return { type: await this.#untilReconnected(call) };
    const hits = this.#of('delay', 'error').filter((aim) => aim.counts(facts));
    await Promise.all(hits.map((aim) => this.#hit(aim, call)));
    if (call.isEnded) return { type: 'reset' };
    for (const { fault } of hits)
      if (fault.kind === 'error') {
        const { code, retryAfterSeconds, realistic } = fault;
        return { type: 'fail', code, retryAfterSeconds, realistic };
      }
    for (const aim of this.#of('conflict').filter((one) => one.counts(facts))) {
      await this.#hit(aim, call);
      await this.#record.guarded(() => facts.key !== undefined && this.#rewrite(facts.key));
    }
    if (facts.verb === 'list' || facts.verb === 'get' || facts.stream === 'watch')
      for (const aim of this.#of('expire-watch')) if (aim.fault.user === facts.user) aim.expired.delete(typeOf(facts));
    const staleRevision = await this.#staleRevision(call);
    if (facts.stream !== undefined && !call.isEnded) this.#openStream(call);
    return staleRevision === undefined ? { type: 'serve' } : { type: 'serve', staleRevision };
  }

  async #staleRevision(call: Call): Promise<number | undefined> {
    const { acceptsRevision } = call.facts;
    if (acceptsRevision === undefined) return undefined;
    for (const aim of this.#of('stale-read')) {
      const revision = aim.fault.kind === 'stale-read' ? aim.fault.revision : undefined;
      if (revision === undefined || revision < acceptsRevision || !aim.counts(call.facts)) continue;
      await this.#hit(aim, call);
      return revision;
    }
    return undefined;
  }

  #openStream(call: Call): void {
    call.isStreaming = true;
    this.#streams.add(call);
    this.#pace(call);
    if (!isWatch(call)) return;
    const isResumed = call.facts.stream === 'resumed';
    for (const aim of this.#of('cut-watch', 'expire-watch'))
      if (aim.fired === 0 || (isResumed && aim.expired.has(typeOf(call.facts)))) this.#endWatch(aim, call);
  }

  async #answer(call: Call, result: RequestResult): Promise<Delivery> {
    const { request } = call;
    Object.assign(request, result);
    const isApplied = request.isWrite && result.code < 300;
    const hits = isApplied ? this.#of('after-write', 'lose-response').filter((aim) => aim.counts(request)) : [];
    const hooks = Promise.all(hits.map((aim) => this.#hit(aim, call)));
    this.#record.publish(request);
    await hooks;
    if (this.#cutOff(call) !== undefined) return this.#untilReconnected(call);
    for (const { fault } of hits) if (fault.kind === 'lose-response') return fault.as ?? 'reset';
    return 'deliver';
  }

  #end(call: Call): void {
    if (call.isEnded) return;
    call.isEnded = true;
    call.request.endMs = Date.now();
    this.#streams.delete(call);
    this.#wake();
  }

  /** Sends a stream its current pace. A stream that was cut off is reset afterwards, like a connection that timed out. */
  #pace(call: Call): void {
    if (!call.isStreaming) return;
    const cutOff = this.#cutOff(call);
    if (call.isCutOff && cutOff === undefined) {
      call.isStreaming = false;
      call.onOrder({ type: 'cut' });
      return;
    }
    call.isCutOff = cutOff !== undefined;
    const delays = isWatch(call) ? this.#of('delay-watch').filter((aim) => aim.matches(call.facts)) : [];
    const aims = cutOff === undefined ? delays : [cutOff, ...delays];
    const ms = Math.max(0, ...aims.map(({ fault }) => ('ms' in fault ? fault.ms : undefined) ?? Infinity));
    call.onOrder({ type: 'pace', delay: ms === Infinity ? 'hold' : ms, isCutOff: call.isCutOff });
    for (const aim of aims) if (!call.request.faults.includes(aim.id)) void this.#fire(aim, call);
  }

  #endWatch(aim: Aim, call: Call): void {
    if (!call.isStreaming || call.isCutOff || !aim.matches(call.facts)) return;
    const isExpiry = aim.fault.kind === 'expire-watch';
    // An etcd stream outlives its watchers.
    if (!isExpiry || call.facts.api === 'kubernetes') call.isStreaming = false;
    if (isExpiry && call.facts.api === 'kubernetes') aim.expired.add(typeOf(call.facts));
    call.onOrder({ type: isExpiry ? 'expire' : 'cut' });
    void this.#fire(aim, call);
  }

  async #untilReconnected(call: Call): Promise<'reset'> {
    for (let aim = this.#cutOff(call); aim !== undefined && !call.isEnded; aim = this.#cutOff(call))
      await this.#hit(aim, call);
    return 'reset';
  }

  /** Fires a fault, and resolves when it lets the request go on, it is healed, or the request has ended. */
  async #hit(aim: Aim, call: Call): Promise<void> {
    const { fault } = aim;
    const waitMs = fault.kind === 'cut-off' ? undefined : fault.kind === 'delay' ? fault.ms : 0;
    let timer: NodeJS.Timeout | undefined;
    let check = (): void => undefined;
    aim.holding++;
    await new Promise<void>((resolve) => {
      check = () => (aim.isHealed || call.isEnded ? resolve() : undefined);
      this.#waiters.add(check);
      void this.#fire(aim, call).then(() => {
        if (waitMs === 0) resolve();
        else if (waitMs !== undefined && this.#waiters.has(check)) timer = setTimeout(resolve, waitMs);
      });
      check();
    });
    aim.holding--;
    clearTimeout(timer);
    this.#waiters.delete(check);
  }

  #fire(aim: Aim, { request }: Call): Promise<void> {
    aim.fired++;
    request.faults = [...request.faults, aim.id];
    this.#record.note('fired', aim, request.id);
    return this.#record.guarded(() => aim.onFired?.({ ...request }));
  }

  #cutOff({ facts }: Call): Aim | undefined {
    return this.#of('cut-off').find((aim) => aim.matches(facts));
  }

  #of(...kinds: readonly Aim['fault']['kind'][]): readonly Aim[] {
    return [...this.#aims].filter(({ fault }) => kinds.includes(fault.kind));
  }

  #wake(): void {
    for (const check of this.#waiters) check();
  }

  #dropSpent(): void {
    for (const aim of this.#aims) {
      if (!aim.isSpent) continue;
      this.#aims.delete(aim);
      this.#onSpent(aim);
    }
  }
}

const endsWatches = ({ fault }: Aim): boolean => fault.kind === 'cut-watch' || fault.kind === 'expire-watch';
const isWatch = ({ facts }: Call): boolean => facts.stream === 'watch' || facts.stream === 'resumed';
const typeOf = ({ group, resource }: RequestFacts): string => `${resource}.${group}`;
