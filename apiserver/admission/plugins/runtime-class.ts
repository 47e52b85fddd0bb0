import type { Pod } from '../../api/core/pod.ts';
import type { PodSpec } from '../../api/core/pod-spec/pod-spec.ts';
import { parseAmounts } from '../../api/core/pod-spec/resources.ts';
import type { Toleration } from '../../api/core/pod-spec/scheduling.ts';
import { same } from '../../api/meta/rules.ts';
import type { RuntimeClass } from '../../api/node/runtime-class.ts';
import { ownOf } from '../../scheme/json.ts';
import { createdPod } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

/**
 * Pods get the overhead, the node selector and the tolerations of their RuntimeClass. Source:
 * plugin/pkg/admission/runtimeclass.
 */
export function runtimeClass({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
  const classOf = async (request: AdmissionRequest, { spec }: Pod): Promise<RuntimeClass | undefined> => {
    const name = spec.runtimeClassName;
    if (name === undefined) return undefined;
    const found = await objects.find<RuntimeClass>('runtimeclasses.node.k8s.io', '', name, request.context);
    if (found === undefined) throw refused(request, `pod rejected: RuntimeClass ${JSON.stringify(name)} not found`);
    return found;
  };
  return {
    name: 'RuntimeClass',
    endpoints: ['pods'],
    async mutate(request) {
      const pod = createdPod(request);
      const found = pod && (await classOf(request, pod));
      if (pod === undefined || found === undefined) return;
      const overhead = found.overhead?.podFixed;
      if (found.overhead !== undefined) {
        if (pod.spec.overhead !== undefined && !isSameOverhead(pod.spec.overhead, overhead))
          throw refused(request, OTHER);
        if (overhead !== undefined) pod.spec.overhead = { ...overhead };
      }
      if (found.scheduling !== undefined) setScheduling(request, pod.spec, found.scheduling);
    },
    async validate(request) {
      const pod = createdPod(request);
      if (pod === undefined) return;
      const found = await classOf(request, pod);
      if (found?.overhead !== undefined) {
        if (!isSameOverhead(pod.spec.overhead, found.overhead.podFixed)) throw refused(request, OTHER);
      } else if (pod.spec.overhead !== undefined)
        throw refused(request, 'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead');
    },
  };
}

const OTHER = "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead";

/** Quantities are compared by value: `1Ki` equals `1024`. */
function isSameOverhead(a: PodSpec['overhead'], b: PodSpec['overhead']): boolean {
  const one = parseAmounts(a);
  const other = parseAmounts(b);
  return one.size === other.size && [...one].every(([name, { nanos }]) => other.get(name)?.nanos === nanos);
}

function setScheduling(
  request: AdmissionRequest,
  spec: PodSpec,
  { nodeSelector = {}, tolerations = [] }: NonNullable<RuntimeClass['scheduling']>,
): void {
  const wanted = spec.nodeSelector ?? {};
  for (const [label, value] of Object.entries(nodeSelector)) {
    const own = ownOf(wanted, label);
    if (own === undefined || own === value) continue;
    const theirs = `runtimeClass.scheduling.nodeSelector[${label}]`;
    const ours = `pod.spec.nodeSelector[${label}]`;
    throw refused(request, `conflict: ${theirs} = ${value}; ${ours} = ${own}`);
  }
  if (Object.keys(nodeSelector).length > 0) spec.nodeSelector = { ...wanted, ...nodeSelector };
  const merged = mergeTolerations([...(spec.tolerations ?? []), ...tolerations]);
  if (merged.length > 0) spec.tolerations = merged;
}

/** The search for covered tolerations is quadratic. A longer list keeps them, which does not affect scheduling. */
const MAX_COMPARED_TOLERATIONS = 1000;

/** Merges tolerations, without those that another one covers. Source: pkg/util/tolerations. */
export function mergeTolerations(all: readonly Toleration[]): Toleration[] {
  if (all.length > MAX_COMPARED_TOLERATIONS) return all.map((one) => ({ ...one }));
  const merged: Toleration[] = [];
  for (const [i, one] of all.entries()) {
    const isCovered =
      merged.some((other) => covers(other, one)) ||
      all.slice(i + 1).some((other) => !same(other, one) && covers(other, one));
    if (!isCovered) merged.push({ ...one });
  }
  return merged;
}

/** Reports whether `wide` tolerates every taint that `narrow` tolerates. */
export function covers(wide: Toleration, narrow: Toleration): boolean {
  if (same(wide, narrow)) return true;
  const isAnyKey = !wide.key && wide.operator === 'Exists';
  if ((narrow.key ?? '') !== (wide.key ?? '') && !isAnyKey) return false;
  if (wide.effect && narrow.effect !== wide.effect) return false;
  const longest = wide.effect === 'NoExecute' ? wide.tolerationSeconds : undefined;
  if (longest !== undefined && (narrow.tolerationSeconds ?? Number.POSITIVE_INFINITY) > longest) return false;
  if (wide.operator === 'Exists') return true;
  return (
    (wide.operator ?? 'Equal') === 'Equal' && narrow.operator === 'Equal' && (narrow.value ?? '') === (wide.value ?? '')
  );
}
