import type { JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { Changes, RequestCase } from '../case.ts';

/** Cases that Deployments, ReplicaSets, DaemonSets and StatefulSets have in common. */

export const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';

export const workload = (kind: string, name: string, spec: JsonObject = {}): JsonObject => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name, labels: { app: name } },
  spec: {
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'web', image: 'nginx:1' }] } },
    ...spec,
  },
});

/** Fields of features that are off by default. `template`: where the template of the Pods is. */
export const unservedFields = (template: string): readonly Changes[] => [
  { [`${template}.spec.schedulingGroup`]: { podGroupName: 'x' } },
  { [`${template}.spec.containers[0].lifecycle`]: { stopSignal: 'SIGTERM' } },
  { [`${template}.spec.containers[0].lifecycle`]: { stopSignal: 'SIGTERM', preStop: { sleep: { seconds: 5 } } } },
  {
    [`${template}.spec.volumes`]: [
      {
        name: 'a',
        projected: { sources: [{ clusterTrustBundle: { name: 'x', path: 'y' } }, { secret: { name: 's' } }] },
      },
    ],
  },
];

/** Creations that every workload accepts or rejects. `app`: the value of its label. */
export const commonCreations = (app: string): readonly Changes[] => [
  {},
  { 'spec.selector': undefined },
  { 'spec.selector': {} },
  { 'spec.selector.matchLabels': { app: 'other' } },
  { 'spec.selector.matchLabels': { app: 'not ok' } },
  { 'spec.selector.matchLabels': { 'a b': 'c', app } },
  { 'spec.selector.matchExpressions': [{ key: 'app', operator: 'In' }] },
  { 'spec.selector.matchExpressions': [{ key: 'app', operator: 'Odd' }] },
  { 'spec.selector.matchExpressions': [{ key: 'app', operator: 'In', values: [app, 'x'] }] },
  { 'spec.selector.matchExpressions': [{ key: 'other', operator: 'Exists' }] },
  { 'spec.template': undefined },
  { 'spec.template.metadata': undefined },
  { 'spec.template.metadata.labels': { zone: 'z', app: 'other', b: 'b' } },
  { 'spec.template.spec.containers': [] },
  { 'spec.template.spec.restartPolicy': 'Never' },
  { 'spec.template.spec.restartPolicy': 'OnFailure' },
  { 'spec.template.spec.activeDeadlineSeconds': 5 },
  { 'spec.minReadySeconds': -1 },
  { 'spec.minReadySeconds': 5 },
  { 'spec.unknown': 1 },
  { 'spec.template.spec.unknown': 1 },
  { spec: undefined },
  { 'metadata.name': 'Bad_Name' },
  { 'metadata.name': 'with.dots' },
  { 'metadata.name': undefined },
  { 'metadata.namespace': 'elsewhere' },
  { 'metadata.labels': { a: 'not ok!' } },
  { 'metadata.finalizers': ['odd'] },
  { 'metadata.finalizers': ['acme.io/wait'] },
  { 'metadata.annotations': { 'a b': 'c' } },
  { apiVersion: 'apps/v1beta1' },
  ...unservedFields('spec.template'),
];

export const commonUpdates = (app: string): readonly Changes[] => [
  {},
  { 'spec.selector.matchLabels': { app, more: 'x' } },
  { 'spec.selector.matchLabels': { app, more: 'x' }, 'spec.template.metadata.labels': { app, more: 'x' } },
  { 'spec.template.metadata.labels': { app, more: 'x' } },
  { 'spec.template.metadata.labels': { more: 'x' } },
  { 'spec.template.spec.containers[0].image': 'nginx:2' },
  { 'spec.template.spec.containers': [] },
  { 'spec.minReadySeconds': -4 },
  { 'metadata.annotations': { note: 'x' } },
  { 'metadata.labels': undefined },
  { 'metadata.labels': { 'a b': 'c' } },
  { 'metadata.finalizers': ['odd'] },
  { 'metadata.uid': 'other' },
  { 'metadata.resourceVersion': '1' },
  { 'metadata.resourceVersion': 'x' },
  { 'metadata.resourceVersion': undefined },
  { 'metadata.name': 'other' },
  { 'metadata.generation': 9 },
  { 'metadata.creationTimestamp': undefined },
];

/** Patches of all kinds, tables and selectors. */
export const commonRequests = (app: string): readonly RequestCase[] => [
  { method: 'PATCH', path: '/{name}?dryRun=All', type: 'merge', body: { metadata: { annotations: { a: 'b' } } } },
  { method: 'PATCH', path: '/{name}?dryRun=All', type: 'merge', body: { spec: { template: null } } },
  { method: 'PATCH', path: '/{name}?dryRun=All', type: 'merge', body: { spec: { selector: null } } },
  {
    method: 'PATCH',
    path: '/{name}?dryRun=All',
    type: 'strategic',
    body: { spec: { template: { spec: { containers: [{ name: 'side', image: 'busybox' }] } } } },
  },
  {
    method: 'PATCH',
    path: '/{name}?dryRun=All',
    type: 'strategic',
    body: { spec: { template: { spec: { containers: [{ name: 'web', $patch: 'delete' }] } } } },
  },
  {
    method: 'PATCH',
    path: '/{name}?dryRun=All',
    type: 'json',
    body: [{ op: 'replace', path: '/spec/template/spec/containers/0/image', value: 'nginx:3' }],
  },
  { method: 'PATCH', path: '/{name}?dryRun=All', type: 'json', body: [{ op: 'remove', path: '/spec/none' }] },
  { method: 'GET', path: '/{name}', accept: TABLE },
  { method: 'GET', path: `?labelSelector=app%3D${app}`, accept: TABLE },
  { method: 'GET', path: `?fieldSelector=metadata.name%3D${app}`, accept: TABLE },
  { method: 'GET', path: '?fieldSelector=spec.odd%3D1' },
  { method: 'DELETE', path: '/{name}?dryRun=All' },
];

export const scaleRequests: readonly RequestCase[] = [
  { method: 'GET', path: '/{name}/scale' },
  { method: 'PATCH', path: '/{name}/scale?dryRun=All', type: 'merge', body: { spec: { replicas: 4 } } },
  { method: 'PATCH', path: '/{name}/scale?dryRun=All', type: 'merge', body: { spec: { replicas: 0 } } },
  { method: 'PATCH', path: '/{name}/scale?dryRun=All', type: 'merge', body: { spec: { replicas: -4 } } },
  { method: 'PATCH', path: '/{name}/scale?dryRun=All', type: 'strategic', body: { spec: { replicas: 7 } } },
  {
    method: 'PATCH',
    path: '/{name}/scale?dryRun=All',
    type: 'json',
    body: [{ op: 'test', path: '/spec/replicas', value: 99 }],
  },
  {
    method: 'PUT',
    path: '/{name}/scale?dryRun=All',
    body: { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: '{name}' }, spec: { replicas: 3 } },
  },
  { method: 'PUT', path: '/{name}/scale?dryRun=All', body: { kind: 'Scale', spec: { replicas: 3 } } },
  { method: 'DELETE', path: '/{name}/scale' },
];
