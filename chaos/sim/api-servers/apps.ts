import { Prng } from '../../../base/prng.ts';
import type { Violations } from '../../checkers/operation.ts';
import type { RevisionLog } from '../../checkers/revision-log.ts';
import { checkConverged, checkPodHistory, type WorkloadObject } from '../../checkers/workloads.ts';
import { ensureNamespace, KubeClient, type KubeResource, type Outcome, type Place } from '../../kubernetes/client.ts';
import { KUBE_LIMITS } from '../../kubernetes/limits.ts';
import type { Fields } from '../../kubernetes/object.ts';
import type { ClusterUnderTest, ClusterWorkload, WorkloadCount } from '../../kubernetes/workload.ts';

/** The number of simulated nodes. */
export const NODES = 3;

const NAMESPACE = 'chaos-apps';
const THINK_MS = 300;
/** The time that the controllers get to converge, which includes the longest backoff that a run can cause. */
const CONVERGE_MS = 240_000;
/** A short timeout keeps the user busy while an API server is paused. */
const CALL = { timeoutMs: 1_000 };
const PROBE_MS = 1_000;

const KINDS = ['Deployment', 'Deployment', 'StatefulSet', 'DaemonSet', 'Job'] as const;
type Kind = (typeof KINDS)[number];

const PODS: KubeResource = { root: '/api/v1', plural: 'pods' };
const STORED =
  /^\/registry\/(minions|(pods|deployments|replicasets|statefulsets|daemonsets|jobs|controllerrevisions)\/chaos-apps)\//;

/**
 * A user who creates, scales, updates and deletes workloads, and deletes their Pods. The checks read the simulator's
 * log of the store, so they see every version of every object.
 */
export class AppsWorkload implements ClusterWorkload {
  readonly name = 'apps';
  readonly #prng: Prng;
  readonly #log: RevisionLog;
  readonly #count = { operations: 0, acknowledged: 0, unknown: 0 };
  readonly #refusals: string[] = [];
  readonly #versions: WorkloadObject[] = [];
  readonly #current = new Map<string, WorkloadObject>();
  #readThrough = 0;

  constructor(seed: number, log: RevisionLog) {
    this.#prng = new Prng(seed);
    this.#log = log;
  }

  async run(cluster: ClusterUnderTest, until: AbortSignal): Promise<void> {
    const api = new KubeClient(cluster);
    await ensureNamespace(api, NAMESPACE, until);
    while (!until.aborted) {
      const outcome = await this.#act(api);
      this.#count.operations++;
      this.#count[outcome.type === 'unknown' ? 'unknown' : 'acknowledged']++;
      if (outcome.type === 'refused' && [400, 422].includes(outcome.status.code))
        this.#refusals.push(`a valid request was rejected: ${outcome.status.message}`);
      await api.time.sleep(this.#prng.unit() * 2 * THINK_MS);
    }
  }

  async check(cluster: ClusterUnderTest): Promise<Violations> {
    const { time } = new KubeClient(cluster);
    const deadlineMs = time.nowMs() + CONVERGE_MS;
    let violations: Violations;
    do {
      await time.sleep(PROBE_MS);
      violations = checkConverged(this.#objects());
    } while (violations.length > 0 && time.nowMs() < deadlineMs);
    return [...this.#refusals, ...checkPodHistory(this.#versions), ...violations].slice(0, KUBE_LIMITS.maxViolations);
  }

  count(): WorkloadCount {
    return this.#count;
  }

  #act(api: KubeClient): Promise<Outcome<unknown>> {
    const prng = this.#prng;
    const objects = this.#objects();
    const pods = objects.filter(({ kind }) => kind === 'Pod');
    if (pods.length > 0 && prng.chance(0.2))
      return api.delete({ resource: PODS, namespace: NAMESPACE, name: prng.pick(pods).metadata.name }, undefined, CALL);
    const [kind, number] = [prng.pick(KINDS), prng.between(0, 1)];
    const place = placeOf(kind, number);
    const spec = specOf(kind, {
      name: place.name,
      number,
      replicas: prng.between(0, NODES),
      image: `app:${prng.between(1, 3)}`,
    });
    const apiVersion = place.resource.root.slice('/apis/'.length);
    if (!objects.some(({ metadata }) => metadata.name === place.name))
      return api.create(place, { apiVersion, kind, metadata: { name: place.name }, spec }, CALL);
    return kind === 'Job' || prng.chance(0.2)
      ? api.delete(place, undefined, { ...CALL, propagationPolicy: prng.pick(['Background', 'Foreground'] as const) })
      : api.patch(place, { spec }, CALL);
  }

  /** Reads the log up to its end, and returns the objects that exist there. */
  #objects(): readonly WorkloadObject[] {
    while (this.#readThrough < this.#log.last) {
      for (const { key, value } of this.#log.changesAt(++this.#readThrough) ?? []) {
        if (!STORED.test(key)) continue;
        if (value === undefined) {
          this.#current.delete(key);
          continue;
        }
        const object = JSON.parse(value) as WorkloadObject;
        this.#current.set(key, object);
        this.#versions.push(object);
      }
    }
    return [...this.#current.values()];
  }
}

function placeOf(kind: Kind, number: number): Place {
  const resource = { root: kind === 'Job' ? '/apis/batch/v1' : '/apis/apps/v1', plural: `${kind.toLowerCase()}s` };
  return { resource, namespace: NAMESPACE, name: `${kind.toLowerCase()}-${number}` };
}

function specOf(
  kind: Kind,
  { name, number, replicas, image }: { name: string; number: number; replicas: number; image: string },
): Fields {
  const labels = { app: name };
  // A host port gives the scheduler something to get wrong. A StatefulSet never needs more Pods than its replicas.
  const ports = kind === 'StatefulSet' ? [{ containerPort: 80, hostPort: 8000 + number }] : [];
  const template = (container: Fields, pod: Fields = {}): Fields => ({
    metadata: { labels },
    spec: { terminationGracePeriodSeconds: 1, containers: [{ name: 'app', image, ...container }], ...pod },
  });
  if (kind === 'Job') {
    const work = template({ command: ['sleep', '1'] }, { restartPolicy: 'Never' });
    const completionMode = number === 0 ? 'NonIndexed' : 'Indexed';
    return { completions: replicas + 1, parallelism: 2, backoffLimit: 1000, completionMode, template: work };
  }
  return {
    ...(kind !== 'DaemonSet' && { replicas }),
    selector: { matchLabels: labels },
    template: template({ ports }),
  };
}
