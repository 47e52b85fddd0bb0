import type { Pod } from '../../api/core/pod.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';
import type { AdmissionServices } from '../services.ts';

/**
 * Pods stay for a while on a node that is not ready or not reachable. Source:
 * plugin/pkg/admission/defaulttolerationseconds.
 */
export function defaultTolerationSeconds({ settings }: Pick<AdmissionServices, 'settings'>): AdmissionPlugin {
  const taints = [
    ['node.kubernetes.io/not-ready', settings.notReadyTolerationSeconds],
    ['node.kubernetes.io/unreachable', settings.unreachableTolerationSeconds],
  ] as const;
  return {
    name: 'DefaultTolerationSeconds',
    endpoints: ['pods'],
    async mutate(request) {
      const spec = changeOf<Pod>(request, 'pods')?.object.spec;
      if (spec === undefined) return;
      const given = spec.tolerations ?? [];
      const missing = taints.filter(
        ([taint]) => !given.some(({ key, effect }) => (!key || key === taint) && (!effect || effect === 'NoExecute')),
      );
      if (missing.length === 0) return;
      spec.tolerations = [
        ...given,
        ...missing.map(([key, tolerationSeconds]) => ({
          key,
          operator: 'Exists',
          effect: 'NoExecute',
          tolerationSeconds,
        })),
      ];
    },
  };
}
