import type { Pod } from '../../api/core/pod.ts';
import { isExtendedResource } from '../../api/core/resource-names.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';

/**
 * Nodes with a scarce device are tainted with its name; Pods that request the device get a matching toleration. Source:
 * plugin/pkg/admission/extendedresourcetoleration.
 */
export const extendedResourceToleration: AdmissionPlugin = {
  name: 'ExtendedResourceToleration',
  async mutate(request) {
    const spec = changeOf<Pod>(request, 'pods')?.object.spec;
    if (spec === undefined) return;
    const wanted = [...(spec.containers ?? []), ...(spec.initContainers ?? [])].flatMap(({ resources }) =>
      Object.keys(resources?.requests ?? {}).filter(isExtendedResource),
    );
    const replaceable = [...(spec.tolerations ?? []).entries()].filter(
      ([, old]) => old.effect === 'NoSchedule' && old.operator === 'Exists' && !old.value,
    );
    const places = new Map(replaceable.reverse().map(([i, { key }]) => [key, i]));
    for (const key of [...new Set(wanted)].sort()) {
      const toleration = { key, operator: 'Exists', effect: 'NoSchedule' };
      const tolerations = (spec.tolerations ??= []);
      // An existing toleration of the same taint is replaced.
      tolerations[places.get(key) ?? tolerations.length] = toleration;
    }
  },
};
