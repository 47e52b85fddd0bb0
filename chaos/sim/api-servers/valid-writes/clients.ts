import { Prng } from '../../../../base/prng.ts';
import type { Violations } from '../../../checkers/operation.ts';
import { KubeClient, type Outcome, type Place } from '../../../kubernetes/client.ts';
import type { Fields, KubeObject } from '../../../kubernetes/object.ts';
import type { ClusterUnderTest, WorkloadCount } from '../../../kubernetes/workload.ts';
import type { World } from '../../world.ts';
import { bodyOf, type Manifest } from './manifests.ts';

/** Longer than the slowest webhooks take. */
const CALL = { timeoutMs: 15_000 };
const RETRY_MS = 250;
/** The time that the controllers get after the faults, which includes their longest backoff in a run. */
const SETTLE_MS = 90_000;

/** Sends each request to a random API server. */
export class Clients {
  readonly prng: Prng;
  readonly count = { operations: 0, acknowledged: 0, unknown: 0 } satisfies WorkloadCount;
  readonly #world: World;
  readonly #cluster: ClusterUnderTest;

  constructor(world: World, cluster: ClusterUnderTest, seed: number) {
    this.prng = new Prng(seed);
    this.#world = world;
    this.#cluster = cluster;
  }

  create(manifest: Manifest): Promise<Outcome<KubeObject>> {
    return this.#send('create', manifest, (api) => api.create(manifest, bodyOf(manifest), CALL));
  }

  update(manifest: Manifest): Promise<Outcome<KubeObject>> {
    return this.#send('update', manifest, (api) => api.update(manifest, bodyOf(manifest), CALL));
  }

  apply(manifest: Manifest, manager: string): Promise<Outcome<KubeObject>> {
    return this.#send('apply', manifest, (api) => api.apply(manifest, bodyOf(manifest), { ...CALL, manager }));
  }

  patch(place: Place, patch: Fields): Promise<Outcome<KubeObject>> {
    return this.#send('patch', place, (api) => api.patch(place, patch, CALL));
  }

  delete(place: Place): Promise<Outcome<undefined>> {
    return this.#send('delete', place, (api) => api.delete(place, undefined, CALL));
  }

  /** Creates objects in order, each until it exists. */
  async install(manifests: readonly Manifest[], until: AbortSignal): Promise<void> {
    for (const manifest of manifests)
      while (!until.aborted) {
        const outcome = await this.create(manifest);
        if (outcome.type === 'done' || (outcome.type === 'refused' && outcome.status.reason === 'AlreadyExists')) break;
        await this.sleep(RETRY_MS);
      }
  }

  /** Runs concurrent clients, each of which acts again after a pause of up to `thinkMs`. */
  async repeat(
    act: () => Promise<unknown>,
    { clients, thinkMs, until }: { readonly clients: number; readonly thinkMs: number; readonly until: AbortSignal },
  ): Promise<void> {
    const run = async (): Promise<void> => {
      while (!until.aborted) {
        await act();
        await this.sleep(this.prng.unit() * thinkMs);
      }
    };
    await Promise.all(Array.from({ length: clients }, run));
  }

  /** Waits until a check passes. Returns its violations if it still fails at the deadline. */
  async settle(check: () => Violations): Promise<Violations> {
    const deadlineMs = this.#world.clock.nowMs() + SETTLE_MS;
    while (check().length > 0 && this.#world.clock.nowMs() < deadlineMs) await this.sleep(1_000);
    return check();
  }

  sleep(delayMs: number): Promise<void> {
    return this.#world.clock.sleep(delayMs);
  }

  async #send<T>(verb: string, place: Place, call: (api: KubeClient) => Promise<Outcome<T>>): Promise<Outcome<T>> {
    const { log } = this.#world;
    const [began, first] = [log.last, this.prng.between(0, this.#cluster.apiservers.length - 1)];
    const outcome = await call(new KubeClient(this.#cluster, first));
    this.count.operations++;
    this.count[outcome.type === 'unknown' ? 'unknown' : 'acknowledged']++;
    const target = `${place.resource.plural} ${place.namespace}/${place.name} at ${this.#cluster.apiservers[first]}`;
    this.#world.note(() => `${verb} ${target}, revisions ${began} to ${log.last}: ${textOf(outcome)}`);
    return outcome;
  }
}

/** Describes an outcome in one line. */
export function textOf(outcome: Outcome<unknown>): string {
  if (outcome.type === 'refused') return `${outcome.status.code} ${outcome.status.message}`;
  return outcome.type === 'done' ? 'done' : `unknown: ${outcome.why}`;
}
