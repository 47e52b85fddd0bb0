import type { Binding } from '../../api/core/binding.ts';
import type { Node } from '../../api/core/node.ts';
import { topologyOf } from '../../api/core/node-labels.ts';
import type { Pod } from '../../api/core/pod.ts';
import { concerns } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';
import type { AdmissionServices } from '../services.ts';

/** Copies a node's topology labels to the Pods that are bound to it. Source: plugin/pkg/admission/podtopologylabels. */
export function podTopologyLabels({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
  return {
    name: 'PodTopologyLabels',
    endpoints: ['pods', 'pods/binding'],
    async mutate(request) {
      const { operation, object, subresource } = request;
      if (operation !== 'CREATE' || object === undefined || !concerns(request, 'pods', ['', 'binding'])) return;
      const nodeName =
        subresource === '' ? (object as unknown as Pod).spec.nodeName : boundTo(object as unknown as Binding);
      if (!nodeName) return;
      const node = await objects.find<Node>('nodes', '', nodeName);
      const found = topologyOf(node?.metadata.labels);
      if (found.length === 0) return;
      const { metadata } = object as unknown as Pod;
      metadata.labels = { ...metadata.labels, ...Object.fromEntries(found) };
    },
  };
}

const boundTo = ({ target }: Binding): string | undefined => (target.kind === 'Node' ? target.name : undefined);
