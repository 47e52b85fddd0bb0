import { Aim } from './aim.ts';
import { type AimedFault, describeFault, parseFault, targetsUser } from './catalogue.ts';
import { ClientFaults } from './client-faults.ts';
import type { ControlPlane } from './control-plane.ts';
import { BUILT_IN_ENDPOINTS, endpointOf, readAddedEndpoints } from './endpoints.ts';
import { InstanceFaults } from './instance-faults.ts';
import { INJECT_LIMITS } from './limits.ts';
import type { InjectorLink } from './link.ts';
import { canFire, findObstacle } from './obstacle.ts';
import { FaultRecord } from './record.ts';
import type {
  ActiveFault,
  ClientFault,
  ControlPlaneFault,
  FaultEvent,
  FaultHook,
  Faults,
  InjectedFault,
  LostResponse,
  Match,
  RecordedRequest,
  Target,
} from './types.d.ts';

interface Entry {
  readonly state: ActiveFault;
  readonly undo: () => Promise<void> | void;
  timer?: NodeJS.Timeout;
  onOver?: () => void;
}

export interface InjectorOptions {
  /** Injects faults without checking that they can fire. */
  readonly skipsCheck?: boolean | undefined;
  /** Called with the `warning` of each fault that has one. */
  readonly onWarning?: (text: string) => void;
}

/** The faults of one cluster; `Faults` documents the methods. */
export class Injector implements Faults {
  readonly #plane: ControlPlane;
  readonly #options: InjectorOptions;
  readonly #record = new FaultRecord();
  readonly #clients = new ClientFaults(
    this.#record,
    ({ id }) => void this.#take(id),
    (key) => this.#instances.rewrite(key),
  );
  readonly #instances: InstanceFaults;
  readonly #active = new Map<number, Entry>();
  readonly #etcdEndpoints = new Map<string, Promise<readonly string[]>>();
  readonly #closed = new AbortController();
  #lastId = 0;

  constructor(plane: ControlPlane, options: InjectorOptions = {}) {
    this.#options = options;
    this.#plane = plane;
    this.#instances = new InstanceFaults(plane, this.#closed.signal);
  }

  /** Returns the link for the interceptors of the instance with this index. */
  linkOf(instance: number): InjectorLink {
    return this.#clients.linkOf(instance);
  }

  leader(): Promise<number> {
    return this.#instances.leader();
  }

  async inject(given: Parameters<Faults['inject']>[0], onFired?: FaultHook): Promise<InjectedFault> {
    this.#closed.signal.throwIfAborted();
    const fault = parseFault(given);
    if (onFired !== undefined && (typeof onFired !== 'function' || !targetsUser(fault)))
      throw new TypeError('a hook must be a function, and needs a fault that is aimed at a user');
    if (this.#active.size >= INJECT_LIMITS.maxActiveFaults)
      throw new RangeError(`${INJECT_LIMITS.maxActiveFaults} faults are active: heal some first`);
    const state = targetsUser(fault) ? await this.#aim(fault, onFired) : await this.#hitInstances(fault);
    const entry = this.#active.get(state.id);
    if (entry !== undefined && 'forMs' in fault)
      entry.timer = setTimeout(() => this.#record.guarded(() => this.healOne(state.id)), fault.forMs);
    if (state instanceof Aim && !this.#options.skipsCheck) await this.#warnIfFutile(state);
    return {
      ...copyOf(state),
      get fired() {
        return state.fired;
      },
      heal: () => this.healOne(state.id),
    };
  }

  aim(user: string, fault: ClientFault | LostResponse, onFired?: FaultHook): Promise<InjectedFault> {
    return this.inject({ ...fault, user }, onFired);
  }

  kill(target: Target = 'leader'): Promise<InjectedFault> {
    return this.inject({ kind: 'kill', target });
  }

  partition(target: Target = 'leader'): Promise<InjectedFault> {
    return this.inject({ kind: 'partition', target });
  }

  async heal(): Promise<void> {
    this.#closed.signal.throwIfAborted();
    await Promise.all([...this.#active.keys()].map((id) => this.healOne(id)));
    await this.#instances.untilServing();
    this.#record.rethrow();
  }

  ready(): Promise<void> {
    return this.#instances.untilServing();
  }

  /** Heals the fault with this ID, if it is active. */
  async healOne(id: number): Promise<void> {
    const entry = this.#take(id);
    if (entry === undefined) return;
    this.#record.note('healed', entry.state);
    await entry.undo();
  }

  /** Resolves when the fault with this ID is healed or can have no further effect. It takes one caller per fault. */
  untilOver(id: number): Promise<void> {
    const entry = this.#active.get(id);
    return new Promise((resolve) => {
      if (entry === undefined) resolve();
      else entry.onOver = resolve;
    });
  }

  active(): readonly ActiveFault[] {
    return [...this.#active.values()].map(({ state }) => copyOf(state));
  }

  events(): readonly FaultEvent[] {
    return this.#record.events();
  }

  requests(user?: string): readonly RecordedRequest[] {
    return this.#record.requests(user);
  }

  onRequest(listener: (request: RecordedRequest) => void): () => void {
    return this.#record.subscribe(listener);
  }

  async etcdEndpointsOf(user: string): Promise<readonly string[]> {
    this.#closed.signal.throwIfAborted();
    if (typeof user !== 'string' || user === '') throw new TypeError('user must be a name');
    const known = this.#etcdEndpoints.get(user);
    if (known !== undefined) return known;
    if (this.#etcdEndpoints.size >= INJECT_LIMITS.maxEtcdUsers)
      throw new RangeError(`at most ${INJECT_LIMITS.maxEtcdUsers} users can have etcd endpoints`);
    const urls = Promise.all(this.#plane.instances.map((instance) => instance.serveUser(user)));
    this.#etcdEndpoints.set(user, urls);
    return urls;
  }

  /** Releases everything that waits, so that the cluster can stop. Instances that are down stay down. */
  async close(): Promise<void> {
    this.#closed.abort(new TypeError('the cluster was stopped'));
    await Promise.all([...this.#active.keys()].map((id) => this.#take(id)?.undo()));
    await this.#instances.idle();
    for (const instance of this.#plane.instances) instance.setFrozen(false);
  }

  async #aim(given: AimedFault, onFired: FaultHook | undefined): Promise<ActiveFault> {
    const isOpen = given.kind === 'stale-read' && given.revision === undefined;
    const fault = isOpen ? { ...given, revision: await this.#instances.revision() } : given;
    const aim = new Aim({ id: ++this.#lastId, text: describeFault(fault) }, fault, onFired);
    this.#active.set(aim.id, { state: aim, undo: () => this.#clients.remove(aim) });
    this.#record.note('injected', aim);
    this.#clients.add(aim);
    return aim;
  }

  /** Such a fault is not rejected, because a test may install its resource later. */
  async #warnIfFutile(aim: Aim): Promise<void> {
    const obstacle = await this.#obstacleTo(aim.fault);
    if (obstacle === undefined || aim.fired > 0) return;
    aim.warning = `the fault "${aim.text}" cannot fire: ${obstacle}`;
    this.#options.onWarning?.(aim.warning);
  }

  /** Reads the store last, so that a fault for a program at work is returned before its hook can run. */
  async #obstacleTo(fault: AimedFault): Promise<string | undefined> {
    if (canFire(fault, BUILT_IN_ENDPOINTS)) return undefined;
    const match = fault as Match;
    const last = this.requests(fault.user).findLast(
      ({ resource, group, code = 500 }) =>
        code < 300 && resource === match.resource && !BUILT_IN_ENDPOINTS.some((one) => one.group === group),
    );
    if (last !== undefined && canFire(fault, [endpointOf(last)])) return undefined;
    const kv = this.#instances.anyStore();
    // Without the list of custom resources, a warning could be false.
    const added = kv && (await readAddedEndpoints(kv, match).catch(() => undefined));
    return added && findObstacle(fault, [...BUILT_IN_ENDPOINTS, ...added]);
  }

  async #hitInstances(fault: ControlPlaneFault): Promise<ActiveFault> {
    this.#plane.check?.(fault);
    const instances = await this.#instances.targetsOf(fault);
    const names = instances.map((i) => this.#plane.instances[i]?.name).join(', ');
    const state = { id: ++this.#lastId, fault, text: describeFault(fault, names), masters: instances, fired: 1 };
    this.#record.note('injected', state);
    try {
      await this.#instances.apply(fault, instances, (undo) => this.#active.set(state.id, { state, undo }));
    } catch (error) {
      await this.healOne(state.id);
      throw error;
    }
    return state;
  }

  #take(id: number): Entry | undefined {
    const entry = this.#active.get(id);
    this.#active.delete(id);
    clearTimeout(entry?.timer);
    entry?.onOver?.();
    return entry;
  }
}

const copyOf = ({ id, fault, text, masters, fired, warning }: ActiveFault): ActiveFault => ({
  id,
  fault,
  text,
  masters,
  fired,
  ...(warning !== undefined && { warning }),
});
