import { deleteOptions, objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, kind, message } from '../../scheme/shapes.ts';

export const eviction = kind(
  'io.k8s.api.policy.v1.Eviction',
  { group: 'policy', version: 'v1', kind: 'Eviction' },
  'Eviction requests the deletion of a Pod, subject to its PodDisruptionBudgets. ' +
    "It is posted to the Pod's `eviction` subresource and not stored.",
  {
    metadata: message(1, objectMeta, 'Name and namespace of the Pod to evict.'),
    deleteOptions: message(2, deleteOptions, 'Options for deleting the Pod.', { optional: true }),
  },
);
export type Eviction = Infer<typeof eviction>;
