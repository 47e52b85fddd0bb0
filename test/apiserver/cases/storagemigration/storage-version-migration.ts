import type { CaseTable } from '../case.ts';

const condition = (type: string, status = 'True') => ({
  type,
  status,
  reason: 'Case',
  message: '',
  lastTransitionTime: '2026-01-01T00:00:00Z',
});

export const storageVersionMigrationCases: CaseTable = {
  group: 'storagemigration.k8s.io',
  kind: 'StorageVersionMigration',
  since: '1.37',
  path: '/apis/storagemigration.k8s.io/v1/storageversionmigrations',
  warnings: 'all',
  base: {
    apiVersion: 'storagemigration.k8s.io/v1',
    kind: 'StorageVersionMigration',
    metadata: { name: 'case-migration' },
    spec: { resource: { group: 'example.com', resource: 'things' } },
  },
  existing: { status: { resourceVersion: '5', conditions: [condition('Running')] } },
  create: [
    {},
    { spec: undefined },
    { 'spec.resource': { resource: 'secrets' } },
    { 'spec.resource.resource': 'Things' },
    { 'spec.resource.group': 'a_b' },
    { status: { conditions: [condition('Succeeded')] } },
  ],
  update: [{ 'spec.resource.resource': 'others' }, { 'metadata.labels': { a: 'b' } }],
  status: [
    ...[undefined, '6', '05', 'a'].map((version) => ({ 'status.resourceVersion': version })),
    { 'status.conditions': [condition('Running', 'False'), condition('Succeeded')] },
    { 'status.conditions': [condition('Running'), condition('Succeeded')] },
    { 'status.conditions': [condition('Running'), condition('Failed')] },
    { 'status.conditions': [condition('Succeeded'), condition('Failed')] },
    { 'status.conditions': [] },
  ],
  requests: [
    { method: 'GET', path: '/{name}', accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
    { method: 'DELETE', path: '/{name}?dryRun=All' },
  ],
};
