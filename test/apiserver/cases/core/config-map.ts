import type { CaseTable } from '../case.ts';

const owner = { apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'u' };

/** Also has the rules of metadata and DeleteOptions that all kinds share. */
export const configMapCases: CaseTable = {
  group: 'core',
  kind: 'ConfigMap',
  path: '/api/v1/namespaces/default/configmaps',
  warnings: true,
  base: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'case-map' }, data: { a: 'b' } },
  create: [
    { immutable: true },
    { binaryData: { file: 'YWJj', empty: '' } },
    { binaryData: { a: 'YWJj' } },
    { 'metadata.generation': 5 },
    { 'metadata.generation': -1 },
    { 'metadata.resourceVersion': '7' },
    { 'metadata.finalizers': ['plain'] },
    { 'metadata.finalizers': ['example.com/hold'] },
    { 'metadata.ownerReferences': [owner, owner] },
    { 'metadata.ownerReferences': [{ ...owner, apiVersion: '', uid: '' }] },
    { 'metadata.labels': { app: 'web' }, 'metadata.annotations': { note: 'text' } },
  ],
  update: [
    { 'metadata.deletionTimestamp': '2020-01-02T03:04:05Z' },
    { 'metadata.deletionGracePeriodSeconds': 5 },
    { 'metadata.generateName': 'Not Valid' },
    { 'metadata.generation': 9 },
    { 'metadata.finalizers': ['plain'] },
  ],
  requests: [
    { method: 'PATCH', path: '/{name}?dryRun=All', type: 'merge', body: { metadata: { uid: 'other' } } },
    { method: 'DELETE', path: '/{name}', body: { dryRun: ['All'], preconditions: { uid: 'other' } } },
    { method: 'DELETE', path: '/{name}', body: { dryRun: ['All'], preconditions: { uid: '' } } },
    { method: 'DELETE', path: '/{name}', body: { dryRun: ['All'], propagationPolicy: '' } },
    {
      method: 'DELETE',
      path: '/{name}',
      body: { dryRun: ['All'], ignoreStoreReadErrorWithClusterBreakingPotential: true },
    },
    { method: 'GET', path: '/{name}?export=true' },
  ],
};
