import type { Pod } from '../../api/core/pod.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';
import { refused } from '../refusal.ts';

const HOST = 'kubernetes.io/hostname';

/**
 * Rejects required anti-affinity over more than one node, such as a zone. Source: plugin/pkg/admission/antiaffinity.
 */
export const limitPodHardAntiAffinityTopology: AdmissionPlugin = {
  name: 'LimitPodHardAntiAffinityTopology',
  async validate(request) {
    const spec = changeOf<Pod>(request, 'pods')?.object.spec;
    const terms = spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    const other = terms.find(({ topologyKey }) => topologyKey !== HOST);
    if (other === undefined) return;
    const where = 'affinity.PodAntiAffinity.RequiredDuringScheduling';
    throw refused(request, `${where} has TopologyKey ${other.topologyKey} but only key ${HOST} is allowed`);
  },
};
