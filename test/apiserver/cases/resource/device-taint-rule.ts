import type { CaseTable } from '../case.ts';

const condition = {
  type: 'EvictionInProgress',
  status: 'True',
  reason: 'Case',
  message: '',
  lastTransitionTime: '2026-01-01T00:00:00Z',
};

export const deviceTaintRuleCases: CaseTable = {
  group: 'resource.k8s.io',
  kind: 'DeviceTaintRule',
  since: '1.37',
  path: '/apis/resource.k8s.io/v1/devicetaintrules',
  warnings: 'all',
  base: {
    apiVersion: 'resource.k8s.io/v1',
    kind: 'DeviceTaintRule',
    metadata: { name: 'case-rule' },
    spec: { deviceSelector: { driver: 'gpu.example.com' }, taint: { key: 'example.com/broken', effect: 'NoSchedule' } },
  },
  create: [
    {},
    { spec: undefined },
    ...[undefined, {}, { driver: 'a_b' }, { pool: 'A' }, { pool: 'a/b', device: 'c' }, { device: 'a.b' }].map(
      (selector) => ({ 'spec.deviceSelector': selector }),
    ),
    ...['', 'None', 'NoExecute', 'PreferNoSchedule'].map((effect) => ({ 'spec.taint.effect': effect })),
    { 'spec.taint.key': '' },
    { 'spec.taint.value': 'a b' },
    { status: { conditions: [condition] } },
  ],
  update: [{ 'spec.taint.effect': 'NoExecute' }, { 'spec.taint.effect': 'Odd' }, { 'spec.deviceSelector': {} }],
  status: [
    { 'status.conditions': [condition], 'metadata.labels': { a: 'b' } },
    { 'status.conditions': [condition, condition] },
    { 'status.conditions': [{ ...condition, type: '', status: '' }] },
    { 'status.conditions': Array.from({ length: 9 }, (_, i) => ({ ...condition, type: `T${i}` })) },
  ],
  requests: [
    { method: 'GET', path: '/{name}', accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
    { method: 'DELETE', path: '/{name}?dryRun=All' },
  ],
};
