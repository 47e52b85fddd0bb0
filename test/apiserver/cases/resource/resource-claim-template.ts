import type { CaseTable } from '../case.ts';

const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';

export const resourceClaimTemplateCases: CaseTable = {
  group: 'resource.k8s.io',
  kind: 'ResourceClaimTemplate',
  path: '/apis/resource.k8s.io/v1/namespaces/default/resourceclaimtemplates',
  base: {
    apiVersion: 'resource.k8s.io/v1',
    kind: 'ResourceClaimTemplate',
    metadata: { name: 'case-template' },
    spec: { spec: { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName: 'case-gpu' } }] } } },
  },
  create: [
    { 'spec.metadata': { deletionGracePeriodSeconds: 5 } },
    {},
    { 'spec.spec.devices': {} },
    { 'spec.spec.devices.requests': undefined },
    { 'spec.spec.devices.requests[0].name': 'Bad_Name' },
    { 'spec.spec.devices.requests[0].exactly': undefined },
    { 'spec.spec.devices.requests[0].firstAvailable': [{ name: 'a', deviceClassName: 'b' }] },
    {
      'spec.spec.devices.requests[0]': {
        name: 'gpu',
        firstAvailable: [
          { name: 'a', deviceClassName: 'b' },
          { name: 'a', deviceClassName: '' },
        ],
      },
    },
    { 'spec.spec.devices.requests[0].exactly.deviceClassName': '' },
    { 'spec.spec.devices.requests[0].exactly.deviceClassName': 'Bad_Name' },
    { 'spec.spec.devices.requests[0].exactly.allocationMode': 'All' },
    { 'spec.spec.devices.requests[0].exactly.allocationMode': 'Odd' },
    { 'spec.spec.devices.requests[0].exactly.count': -1 },
    { 'spec.spec.devices.requests[0].exactly.count': 3 },
    { 'spec.spec.devices.requests[0].exactly.allocationMode': 'All', 'spec.spec.devices.requests[0].exactly.count': 3 },
    { 'spec.spec.devices.requests[0].exactly.selectors': [{}] },
    { 'spec.spec.devices.requests[0].exactly.selectors': [{ cel: { expression: 'device.driver' } }] },
    { 'spec.spec.devices.requests[0].exactly.tolerations': [{ key: 'a', operator: 'Exists' }] },
    { 'spec.spec.devices.requests[0].exactly.tolerations': [{ key: 'a b', operator: 'Odd', effect: 'Odd' }] },
    { 'spec.spec.devices.requests[0].exactly.tolerations': [{ key: 'a', operator: 'Exists', value: 'x' }] },
    { 'spec.spec.devices.constraints': [{ requests: ['gpu'], matchAttribute: 'gpu.example.com/model' }] },
    { 'spec.spec.devices.constraints': [{ requests: ['other'], matchAttribute: 'model' }] },
    { 'spec.spec.devices.constraints': [{ requests: ['gpu', 'gpu'] }] },
    { 'spec.spec.devices.constraints': [{ distinctAttribute: 'gpu.example.com/0bad' }] },
    { 'spec.spec.devices.config': [{ requests: ['gpu'], opaque: { driver: 'gpu.example.com', parameters: {} } }] },
    { 'spec.spec.devices.config': [{ requests: ['a/b/c'] }] },
    { 'spec.metadata': { labels: { a: 'b' }, annotations: { c: 'd' } } },
    { 'spec.metadata': { labels: { 'a b': 'b' }, annotations: { 'c d': 'd' } } },
  ],
  update: [{}, { 'spec.spec.devices.requests': [] }, { 'metadata.labels': { a: 'b' } }],
  requests: [{ method: 'GET', path: '/{name}', accept: TABLE }],
};
