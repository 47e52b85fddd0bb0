import type { CaseTable } from '../case.ts';

export const namespaceCases: CaseTable = {
  group: 'core',
  kind: 'Namespace',
  path: '/api/v1/namespaces',
  base: { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'case-namespace' } },
  create: [
    { 'spec.finalizers': ['example.com/hold'] },
    { 'spec.finalizers': ['plain', 'Not Valid'] },
    { 'metadata.name': undefined, 'metadata.generateName': 'gen-' },
    { 'status.phase': 'Terminating' },
  ],
  update: [{ 'spec.finalizers': [] }, { 'status.phase': 'Terminating' }, { 'metadata.labels': undefined }],
  status: [
    { 'status.phase': undefined },
    { 'status.phase': 'Terminating' },
    { 'spec.finalizers': [] },
    { 'status.conditions': [{ type: 'NamespaceContentRemaining', status: 'True' }] },
  ],
  requests: [
    { method: 'GET', path: '?fieldSelector=metadata.namespace=a' },
    { method: 'DELETE', path: '/{name}', body: { dryRun: ['All'], propagationPolicy: 'Orphan' } },
    { method: 'DELETE', path: '/{name}', body: { dryRun: ['All'], preconditions: { uid: 'other' } } },
  ],
};
