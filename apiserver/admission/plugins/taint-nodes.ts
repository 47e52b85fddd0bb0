import type { Node } from '../../api/core/node.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';

const NOT_READY = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' } as const;

/** Taints a new node, so that it gets no Pods before it is ready. Source: plugin/pkg/admission/nodetaint. */
export const taintNodesByCondition: AdmissionPlugin = {
  name: 'TaintNodesByCondition',
  endpoints: ['nodes'],
  async mutate(request) {
    const node = request.operation === 'CREATE' ? changeOf<Node>(request, 'nodes')?.object : undefined;
    if (node === undefined) return;
    const taints = node.spec.taints ?? [];
    if (taints.some(({ key, effect }) => key === NOT_READY.key && effect === NOT_READY.effect)) return;
    node.spec.taints = [...taints, { ...NOT_READY }];
  },
};
