import type { Violations } from '../checkers/operation.ts';
import { CONFIG_MAPS, ensureNamespace, KubeClient, LEASES, type Outcome, type Place } from './client.ts';
import { checkElection, type FencedWrite } from './elections.ts';
import { Elector } from './elector.ts';
import { KUBE_LIMITS } from './limits.ts';
import type { KubeObject } from './object.ts';
import { MACHINE_TIME } from './time.ts';
import type { ClusterUnderTest, ClusterWorkload, WorkloadCount } from './workload.ts';

export interface LeaderElectionOptions {
  readonly namespace?: string;
  readonly candidates?: number;
  /** The pause between a leader's guarded writes. */
  readonly thinkMs?: number;
}

const LEASE = 'leader';
/** The object that leaders write, each time only if no client with a higher token has written it. */
const GUARDED = 'guarded';

/** Candidates compete for one lease; the leader writes an object under the fence of its token. */
export class LeaderElectionWorkload implements ClusterWorkload {
  readonly name = 'leader-election';
  readonly #options: Required<LeaderElectionOptions>;
  readonly #writes: FencedWrite[] = [];
  readonly #oddities: string[] = [];
  #candidates: readonly { readonly api: KubeClient; readonly elector: Elector }[] = [];
  #attempted = 0;
  #acknowledged = 0;
  #unknown = 0;

  constructor(options: LeaderElectionOptions = {}) {
    this.#options = { namespace: 'chaos-election', candidates: 4, thinkMs: 60, ...options };
  }

  async run(cluster: ClusterUnderTest, until: AbortSignal): Promise<void> {
    const setup = new KubeClient(cluster);
    const isThere = await ensureNamespace(setup, this.#options.namespace, until);
    setup.close();
    if (!isThere) return;
    this.#candidates = Array.from({ length: this.#options.candidates }, (_, i) => {
      const api = new KubeClient(cluster, i);
      return { api, elector: new Elector(api, this.#place(LEASE), `candidate-${i}`) };
    });
    await this.#stand(until);
  }

  /** A candidate must become leader and write in time; then the checkers examine the writes of all candidates. */
  async check({ time = MACHINE_TIME }: ClusterUnderTest): Promise<Violations> {
    if (this.#candidates.length === 0) return ['the workload never began'];
    const stop = new AbortController();
    const deadlineMs = time.nowMs() + KUBE_LIMITS.healMs;
    const before = this.#writes.length;
    const standing = this.#stand(stop.signal);
    while (this.#writes.length === before && time.nowMs() < deadlineMs) await time.sleep(KUBE_LIMITS.retryPauseMs);
    const missing =
      this.#writes.length === before ? [`no candidate led within ${KUBE_LIMITS.healMs} ms of the healing`] : [];
    stop.abort();
    await standing;
    for (const { api } of this.#candidates) {
      this.#oddities.push(...api.oddities);
      api.close();
    }
    const electors = this.#candidates.map(({ elector }) => elector);
    const violations = checkElection({
      versions: electors.flatMap(({ versions }) => versions),
      updates: electors.flatMap(({ updates }) => updates),
      terms: electors.flatMap(({ terms }) => terms),
      writes: this.#writes,
    });
    return [...missing, ...this.#oddities, ...violations].slice(0, KUBE_LIMITS.maxViolations);
  }

  /** Counts guarded writes; renewals are not included. */
  count(): WorkloadCount {
    return { operations: this.#attempted, acknowledged: this.#acknowledged, unknown: this.#unknown };
  }

  /** Returns how many terms there were. */
  terms(): number {
    return this.#candidates.reduce((total, { elector }) => total + elector.terms.length, 0);
  }

  async #stand(until: AbortSignal): Promise<void> {
    await Promise.all(
      this.#candidates.flatMap(({ api, elector }) => [elector.run(until), this.#lead(api, elector, until)]),
    );
  }

  async #lead(api: KubeClient, elector: Elector, until: AbortSignal): Promise<void> {
    while (!until.aborted) {
      await api.time.sleep(this.#options.thinkMs);
      const token = elector.token;
      if (token !== undefined && !until.aborted) await this.#guardedWrite(api, elector.identity, token);
    }
  }

  /** Reads, gives up if a later leader has written, and otherwise writes conditionally on the version that it read. */
  async #guardedWrite(api: KubeClient, by: string, token: number): Promise<void> {
    const found = await api.get(this.#place(GUARDED));
    const isNew = found.type === 'refused' && found.status.reason === 'NotFound';
    if (found.type !== 'done' && !isNew) return;
    const before = found.type === 'done' ? found.value : undefined;
    if (Number(before?.data['token'] ?? 0) > token) return;
    const sequence = Number(before?.data['sequence'] ?? 0) + 1;
    const outcome = await this.#write(api, { token, sequence, by }, before);
    this.#attempted++;
    if (outcome.type === 'unknown') this.#unknown++;
    else this.#acknowledged++;
    if (outcome.type !== 'done') return;
    const { resourceVersion } = outcome.value;
    this.#writes.push({ by, token, sequence, resourceVersion, replaces: before?.resourceVersion ?? 0 });
  }

  #write(
    api: KubeClient,
    of: { readonly token: number; readonly sequence: number; readonly by: string },
    before: KubeObject | undefined,
  ): Promise<Outcome<KubeObject>> {
    const version = before === undefined ? {} : { resourceVersion: String(before.resourceVersion) };
    const data = { token: String(of.token), sequence: String(of.sequence), by: of.by };
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: GUARDED, ...version }, data };
    return before === undefined ? api.create(this.#place(GUARDED), object) : api.update(this.#place(GUARDED), object);
  }

  #place(name: string): Place {
    const resource = name === LEASE ? LEASES : CONFIG_MAPS;
    return { resource, namespace: this.#options.namespace, name };
  }
}
