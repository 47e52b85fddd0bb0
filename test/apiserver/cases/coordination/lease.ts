import type { CaseTable } from '../case.ts';

export const leaseCases: CaseTable = {
  group: 'coordination.k8s.io',
  kind: 'Lease',
  path: '/apis/coordination.k8s.io/v1/namespaces/default/leases',
  base: {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: 'case-lease' },
    spec: { holderIdentity: 'one', leaseDurationSeconds: 15 },
  },
  create: [
    { 'spec.leaseDurationSeconds': 0, 'spec.leaseTransitions': -1 },
    { 'spec.strategy': 'Odd', 'spec.preferredHolder': 'two' },
    { 'metadata.finalizers': ['plain'] },
  ],
  update: [{ 'metadata.resourceVersion': undefined }, { 'spec.preferredHolder': 'two' }],
};
