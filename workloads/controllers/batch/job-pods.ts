import { type Job, type JobStatus, job as jobShape } from '../../../apiserver/api/batch/job.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { Container } from '../../../apiserver/api/core/pod-spec/containers.ts';
import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import type { New, Tools } from '../../../apiserver/controller-api/record.ts';
import { groupBy } from '../../../apiserver/scheme/lists.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { podsToDelete } from '../core/deletion-order.ts';
import { createPod, deletePod, podOf, slowStart } from '../core/pod-control.ts';
import { pacePods } from '../core/pod-pace.ts';
import { hasEnded } from '../core/pod-state.ts';
import { endMsOf, untilRetryMs } from './job-backoff.ts';
import { earlierFailures, failureCounts, hasIndexLimits } from './job-index-limits.ts';
import { INDEX, indexOf, settledIndexes } from './job-indexes.ts';
import { stopTracking, TRACKING, totals } from './job-tracking.ts';

/** Creates and deletes the Pods of a Job. Source: pkg/controller/job manageJob. */

/** Returns how many Pods may run at the same time. */
function wantedPods(job: Job, status: JobStatus): number {
  const { completions, parallelism = 1 } = job.spec;
  const { succeeded } = totals(job, status);
  // Without a number of completions, one success means that the others may end, and no new ones begin.
  if (completions === undefined) return succeeded > 0 ? Number.POSITIVE_INFINITY : parallelism;
  return Math.max(0, Math.min(parallelism, completions - succeeded));
}

/** Returns active Pods that the Job has no use for: too many, two of one index, or an index beyond its completions. */
export function surplusOf(job: Job, status: JobStatus, active: readonly Pod[], nowMs: number): readonly Pod[] {
  const surplus = new Set<Pod>();
  if (job.spec.completionMode === 'Indexed')
    for (const [index, twins] of groupBy(active, indexOf)) {
      const count = twins.length - (index >= 0 && index < (job.spec.completions ?? 0) ? 1 : 0);
      if (count > 0) for (const pod of podsToDelete(twins, count, { related: [], nowMs })) surplus.add(pod);
    }
  const left = active.filter((pod) => !surplus.has(pod));
  const tooMany = Math.max(0, left.length - wantedPods(job, status));
  return [...surplus, ...podsToDelete(left, tooMany, { related: [], nowMs })];
}

/** Deletes Pods. They count as failed only when `isCounted`: those of a suspended Job did nothing wrong. */
export async function removePods(
  tools: Tools,
  job: Job,
  { pods, isCounted }: { readonly pods: readonly Pod[]; readonly isCounted: boolean },
): Promise<void> {
  if (!isCounted) await stopTracking(tools, pods);
  await forEachBounded(pods, WORKLOAD_LIMITS.podConcurrency, (pod) => deletePod(tools, job, pod));
}

/** Creates Pods, after a pause when earlier ones failed. `replaced`: the failed Pods that get a successor, by index. Returns how many. */
export async function createMissing(
  tools: Tools,
  job: Job,
  {
    status,
    pods,
    active,
    replaced,
    retryAtMs,
  }: {
    readonly status: JobStatus;
    readonly pods: readonly Pod[];
    readonly active: readonly Pod[];
    readonly replaced: ReadonlyMap<number, Pod>;
    readonly retryAtMs: number;
  },
): Promise<number> {
  const wanted = wantedPods(job, status);
  const ending =
    job.spec.podReplacementPolicy === 'Failed'
      ? pods.filter((pod) => pod.metadata.deletionTimestamp && !hasEnded(pod))
      : [];
  const taken = active.length + ending.length;
  const missing =
    wanted === Number.POSITIVE_INFINITY ? 0 : pacePods(tools, job.spec, { missing: wanted - taken, pods });
  if (missing <= 0) return 0;
  const pauseMs = retryAtMs - tools.clock.wallMs();
  if (pauseMs > 0) {
    tools.again(pauseMs);
    return 0;
  }
  const newPods =
    job.spec.completionMode === 'Indexed'
      ? ripe(tools, freeIndexes(job, status, { pods: [...active, ...ending], count: missing }), replaced).map((index) =>
          indexedPod(job, index, replaced.get(index)),
        )
      : new Array(missing).fill(0).map(() => podWith(job));
  await slowStart(newPods, (pod) => createPod(tools, job, pod));
  return newPods.length;
}

/** Returns the indexes whose last Pod failed long enough ago. */
function ripe(tools: Tools, indexes: readonly number[], replaced: ReadonlyMap<number, Pod>): readonly number[] {
  const pauses = indexes.map((index) => {
    const before = replaced.get(index);
    return before === undefined ? 0 : untilRetryMs(earlierFailures(before) + 1, tools.ageMs(before, endMsOf(before)));
  });
  const waits = pauses.filter((ms) => ms > 0);
  if (waits.length > 0) tools.again(Math.min(...waits));
  return indexes.filter((_, i) => pauses[i] === 0);
}

/** Returns the lowest indexes, at most `count`, that are not settled and that none of `pods` has. */
function freeIndexes(
  { spec: { completions = 0 } }: Job,
  status: JobStatus,
  { pods, count }: { readonly pods: readonly Pod[]; readonly count: number },
): readonly number[] {
  const taken = settledIndexes(status).with(pods.map(indexOf));
  return taken.firstMissing(count).filter((index) => index < completions);
}

function podWith(job: Job): New<Pod> {
  const { metadata, spec } = podOf(jobShape, job, job.spec.template);
  return { metadata: { ...metadata, finalizers: [...new Set(metadata.finalizers).add(TRACKING)] }, spec: spec ?? {} };
}

/** The name of a Pod may have this many characters before the random ones. */
const LONGEST_PREFIX = 58;

function indexedPod(job: Job, index: number, before: Pod | undefined): New<Pod> {
  const { metadata, spec = {} } = podWith(job);
  const text = String(index);
  const { name = '' } = job.metadata;
  const end = `-${text}-`;
  const counts = hasIndexLimits(job) ? failureCounts(job, before) : {};
  return {
    metadata: {
      ...metadata,
      generateName: `${name.slice(0, LONGEST_PREFIX - end.length)}${end}`,
      annotations: { ...metadata.annotations, [INDEX]: text, ...counts },
      labels: { ...metadata.labels, [INDEX]: text },
    },
    spec: {
      ...spec,
      hostname: `${name}-${text}`,
      ...(spec.initContainers === undefined ? {} : { initContainers: spec.initContainers.map(withIndex) }),
      containers: (spec.containers ?? []).map(withIndex),
    },
  };
}

const VARIABLE = 'JOB_COMPLETION_INDEX';

const withIndex = (container: Container): Container =>
  container.env?.some(({ name }) => name === VARIABLE)
    ? container
    : {
        ...container,
        env: [
          ...(container.env ?? []),
          { name: VARIABLE, valueFrom: { fieldRef: { fieldPath: `metadata.labels['${INDEX}']` } } },
        ],
      };
