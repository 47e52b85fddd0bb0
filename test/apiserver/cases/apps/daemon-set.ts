import type { CaseTable } from '../case.ts';
import { commonCreations, commonRequests, commonUpdates, workload } from './workload.ts';

const NAME = 'case-ds';

export const daemonSetCases: CaseTable = {
  group: 'apps',
  kind: 'DaemonSet',
  path: '/apis/apps/v1/namespaces/default/daemonsets',
  base: workload('DaemonSet', NAME),
  create: [
    ...commonCreations(NAME),
    { 'spec.updateStrategy': { type: 'OnDelete' } },
    { 'spec.updateStrategy': { type: 'OnDelete', rollingUpdate: { maxUnavailable: 1 } } },
    { 'spec.updateStrategy': { type: 'Odd' } },
    { 'spec.updateStrategy': { type: 'Odd', rollingUpdate: { maxUnavailable: 1 } } },
    { 'spec.updateStrategy': { rollingUpdate: { maxUnavailable: 0 } } },
    { 'spec.updateStrategy': { rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } } },
    { 'spec.updateStrategy': { rollingUpdate: { maxUnavailable: 1, maxSurge: 1 } } },
    { 'spec.updateStrategy': { rollingUpdate: { maxUnavailable: '101%' } } },
    { 'spec.updateStrategy': { rollingUpdate: { maxUnavailable: '0%', maxSurge: '200%' } } },
    { 'spec.updateStrategy': { rollingUpdate: { maxUnavailable: 'x', maxSurge: -1 } } },
    { 'spec.revisionHistoryLimit': -1 },
    { 'spec.revisionHistoryLimit': 0 },
    { 'metadata.annotations': { 'deprecated.daemonset.template.generation': '7' } },
    { 'metadata.annotations': { 'deprecated.daemonset.template.generation': 'x' } },
    { 'spec.template.spec.nodeSelector': { disk: 'ssd', arch: 'arm' } },
    { status: { desiredNumberScheduled: 7 } },
  ],
  update: [
    { 'spec.selector': { matchLabels: {}, matchExpressions: [] } },
    ...commonUpdates(NAME),
    { 'spec.updateStrategy': { type: 'OnDelete' } },
    { 'spec.template.metadata.annotations': { restarted: 'x' } },
    { 'metadata.annotations': { 'deprecated.daemonset.template.generation': '7' } },
  ],
  status: [
    {
      status: {
        currentNumberScheduled: 1,
        numberMisscheduled: 0,
        desiredNumberScheduled: 2,
        numberReady: 1,
        observedGeneration: 1,
        updatedNumberScheduled: 1,
        numberAvailable: 1,
        numberUnavailable: 1,
      },
    },
    { status: { currentNumberScheduled: -1, numberMisscheduled: -1, desiredNumberScheduled: -1, numberReady: -1 } },
    { status: { observedGeneration: -1, updatedNumberScheduled: -1, numberAvailable: -1, numberUnavailable: -1 } },
    { 'status.collisionCount': -1 },
    { 'status.conditions': [{ type: 'Odd', status: 'True' }] },
    { 'metadata.labels': { changed: 'x' }, 'metadata.annotations': { a: 'b' } },
  ],
  requests: [{ method: 'GET', path: '/{name}/scale' }, ...commonRequests(NAME)],
  sequences: { 'owners of defaults': [{ verb: 'create', by: 'maker' }] },
};
