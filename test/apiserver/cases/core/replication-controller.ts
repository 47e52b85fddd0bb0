import { unservedFields } from '../apps/workload.ts';
import type { CaseTable } from '../case.ts';

const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';

export const replicationControllerCases: CaseTable = {
  group: 'core',
  kind: 'ReplicationController',
  path: '/api/v1/namespaces/default/replicationcontrollers',
  base: {
    apiVersion: 'v1',
    kind: 'ReplicationController',
    metadata: { name: 'case-rc' },
    spec: {
      selector: { app: 'web' },
      template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image: 'nginx' }] } },
    },
  },
  create: [
    { 'metadata.finalizers': ['plain'] },
    {},
    { 'spec.replicas': -1 },
    { 'spec.replicas': 0 },
    { 'spec.replicas': null },
    { 'spec.minReadySeconds': -1 },
    { 'spec.selector': undefined },
    { 'spec.selector': {} },
    { 'spec.selector': { app: 'other' } },
    { 'spec.selector': undefined, 'spec.template.metadata.labels': undefined },
    { 'spec.template': undefined },
    { 'spec.template.metadata.labels': { app: 'web', 'bad key!': 'x' } },
    { 'spec.template.metadata.annotations': { 'bad key!': 'x' } },
    ...unservedFields('spec.template'),
    { 'spec.template.spec.containers': [] },
    { 'spec.template.spec.containers[0].image': undefined },
    { 'spec.template.spec.containers[0].image': ' nginx' },
    { 'spec.template.spec.restartPolicy': 'Never' },
    { 'spec.template.spec.activeDeadlineSeconds': 5 },
    { 'spec.template.spec.hostNetwork': true, 'spec.template.spec.containers[0].ports': [{ containerPort: 80 }] },
    { 'spec.template.spec.terminationGracePeriodSeconds': -5 },
    { 'spec.template.spec.serviceAccount': 'me' },
    { 'spec.template.spec.ephemeralContainers': [{ name: 'debug', image: 'x' }] },
    { 'metadata.labels': { own: 'x' } },
    { 'metadata.name': 'Bad_Name' },
    { status: { replicas: 7 } },
  ],
  update: [
    {},
    { 'spec.replicas': 5 },
    { 'spec.selector': { app: 'web', more: 'x' }, 'spec.template.metadata.labels': { app: 'web', more: 'x' } },
    { 'spec.template.spec.containers[0].image': 'nginx:2' },
    { 'metadata.annotations': { note: 'x' } },
    { status: { replicas: 3 } },
  ],
  status: [
    { status: { replicas: 3, readyReplicas: 1 } },
    { status: { replicas: 1, readyReplicas: 3, availableReplicas: 4 } },
    { status: { replicas: -1 } },
    { 'spec.replicas': 9 },
  ],
  requests: [
    { method: 'GET', path: '/{name}/scale' },
    {
      method: 'PUT',
      path: '/{name}/scale?dryRun=All',
      body: {
        apiVersion: 'autoscaling/v1',
        kind: 'Scale',
        metadata: { name: 'case-rc', namespace: 'default' },
        spec: { replicas: 4 },
      },
    },
    { method: 'PATCH', path: '/{name}/scale?dryRun=All', type: 'merge', body: { spec: { replicas: -1 } } },
    { method: 'GET', path: '/{name}', accept: TABLE },
    { method: 'GET', path: '?fieldSelector=metadata.name={name},status.replicas=0' },
    { method: 'GET', path: '?fieldSelector=spec.replicas=0' },
    { method: 'DELETE', path: '/{name}?dryRun=All' },
  ],
};
