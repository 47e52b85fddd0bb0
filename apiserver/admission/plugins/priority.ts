import type { Pod } from '../../api/core/pod.ts';
import type { PriorityClass } from '../../api/scheduling/priority-class.ts';
import { changeOf, createdPod } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

const CLASSES = 'priorityclasses.scheduling.k8s.io';

/**
 * Writes the priority of a Pod's class into the Pod, and lets one class be the default. Source:
 * plugin/pkg/admission/priority.
 */
export function priority({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
  /** Returns the default class; of several ones, the one with the lowest priority. */
  const defaultClass = async ({ context }: AdmissionRequest): Promise<PriorityClass | undefined> => {
    const reader = { dependencies: context.dependencies, factsOf: ifDefault };
    const classes = await objects.list<PriorityClass>(CLASSES, '', reader);
    return classes.filter(({ globalDefault }) => globalDefault).sort((a, b) => a.value - b.value)[0];
  };
  const classOf = async (request: AdmissionRequest, name: string): Promise<PriorityClass | undefined> => {
    if (name === '') return defaultClass(request);
    const found = await objects.find<PriorityClass>(CLASSES, '', name, request.context);
    if (found === undefined) throw refused(request, `no PriorityClass with name ${name} was found`);
    return found;
  };
  return {
    name: 'Priority',
    endpoints: ['pods', CLASSES],
    async mutate(request) {
      const pod = createdPod(request);
      if (pod !== undefined) {
        const found = await classOf(request, pod.spec.priorityClassName ?? '');
        return setPriority(request, pod, found);
      }
      // Clients that do not know the fields leave them out.
      const change = changeOf<Pod>(request, 'pods');
      if (request.operation !== 'UPDATE' || change?.old === undefined) return;
      const { spec } = change.object;
      const { priority: value, preemptionPolicy } = change.old.spec;
      if (spec.priority === undefined && value !== undefined) spec.priority = value;
      if (spec.preemptionPolicy === undefined && preemptionPolicy !== undefined)
        spec.preemptionPolicy = preemptionPolicy;
    },
    async validate(request) {
      const own = changeOf<PriorityClass>(request, CLASSES)?.object;
      if (own?.globalDefault !== true) return;
      const other = (await defaultClass(request))?.metadata.name;
      if (other === undefined || (request.operation === 'UPDATE' && other === own.metadata.name)) return;
      throw refused(request, `PriorityClass ${other} is already marked as default. Only one default can exist`);
    },
  };
}

const ifDefault = (one: PriorityClass): PriorityClass | undefined => (one.globalDefault ? one : undefined);

function setPriority(request: AdmissionRequest, { spec }: Pod, found: PriorityClass | undefined): void {
  const value = found?.value ?? 0;
  const policy = found === undefined ? 'PreemptLowerPriority' : found.preemptionPolicy;
  const computed = (what: unknown): string =>
    `must not be provided in pod spec; priority admission controller computed ${what} from the given PriorityClass name`;
  if (spec.priority !== undefined && spec.priority !== value)
    throw refused(request, `the integer value of priority (${spec.priority}) ${computed(value)}`);
  if (found?.metadata.name !== undefined) spec.priorityClassName = found.metadata.name;
  spec.priority = value;
  if (policy === undefined) return;
  if (spec.preemptionPolicy !== undefined && spec.preemptionPolicy !== policy)
    throw refused(request, `the string value of PreemptionPolicy (${spec.preemptionPolicy}) ${computed(policy)}`);
  spec.preemptionPolicy = policy;
}
