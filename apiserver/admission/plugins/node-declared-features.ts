import type { Pod } from '../../api/core/pod.ts';
import { same } from '../../api/meta/rules.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';
import { nodeOf } from './pod-resize.ts';

/**
 * The features that a node must declare before a Pod on it may change in these ways. Source:
 * component-helpers/nodedeclaredfeatures/features.
 */
const NEEDED: readonly (readonly [feature: string, by: (next: Pod, old: Pod) => boolean])[] = [
  ['InPlacePodLevelResourcesVerticalScaling', (next, old) => !same(next.spec.resources, old.spec.resources)],
  [
    'InPlacePodVerticalScalingInitContainers',
    (next, old) =>
      (old.spec.initContainers ?? []).some(
        ({ restartPolicy, resources }, i) =>
          restartPolicy !== 'Always' && !same(resources, next.spec.initContainers?.[i]?.resources),
      ),
  ],
  ['InPlacePodVerticalScalingMemoryBackedVolumes', (next, old) => !same(memorySizesOf(next), memorySizesOf(old))],
];

const memorySizesOf = ({ spec: { volumes = [] } }: Pod): readonly string[] =>
  volumes.flatMap(({ emptyDir }) => (emptyDir?.medium === 'Memory' ? (emptyDir.sizeLimit ?? '') : []));

/**
 * Rejects Pod changes that need a feature which the Pod's node has not declared. Source:
 * plugin/pkg/admission/nodedeclaredfeatures.
 */
export function nodeDeclaredFeatures({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
  return {
    name: 'NodeDeclaredFeatureValidator',
    endpoints: ['pods', 'pods/resize'],
    async validate(request) {
      const change = changeOf<Pod>(request, 'pods', ['', 'resize']);
      const { object, old } = change ?? {};
      if (object === undefined || old === undefined || !object.spec.nodeName || same(object.spec, old.spec)) return;
      const needed = NEEDED.filter(([, by]) => by(object, old)).map(([feature]) => feature);
      if (needed.length === 0) return;
      const { status } = await nodeOf(request, object.spec.nodeName, objects);
      const missing = needed.filter((feature) => !(status.declaredFeatures ?? []).includes(feature));
      if (missing.length === 0) return;
      const why = `which are not available on node ${JSON.stringify(object.spec.nodeName)}`;
      throw refused(request, `pod update requires features ${missing.join(', ')} ${why}`);
    },
  };
}
