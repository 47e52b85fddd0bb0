import { type FieldError, fieldInvalid } from '../../errors.ts';
import { labelSelector, objectMeta } from '../../scheme/meta-v1.ts';
import { dns1123Subdomain } from '../../scheme/names.ts';
import { type Infer, kind, message, quantity, text } from '../../scheme/shapes.ts';
import { createdAtColumn, nameColumn } from '../columns.ts';
import { quantityOf } from '../core/resource-names.ts';
import { defineKind } from '../define-kind.ts';
import { validateLabelSelector } from '../meta/label-selector.ts';
import { immutable } from '../meta/rules.ts';
import { nodeTopologyWarnings } from './warnings.ts';

export const csiStorageCapacity = kind(
  'io.k8s.api.storage.v1.CSIStorageCapacity',
  { group: 'storage.k8s.io', version: 'v1', kind: 'CSIStorageCapacity' },
  'CSIStorageCapacity reports the storage of a StorageClass that is available to a set of nodes. ' +
    'CSI drivers publish it for the scheduler.',
  {
    metadata: message(
      1,
      objectMeta,
      'Standard object metadata. The name has no significance and is usually generated.',
    ),
    nodeTopology: message(
      2,
      labelSelector,
      'Label selector for the nodes that can access the storage. If unset, it matches no nodes; if empty, all. ' +
        'Immutable.',
      { optional: true },
    ),
    storageClassName: text(3, 'Name of the StorageClass that the capacity applies to. Immutable.', { required: true }),
    capacity: quantity(4, 'Available capacity, in bytes. If unset, the capacity is unknown.', { optional: true }),
    maximumVolumeSize: quantity(
      5,
      'Size of the largest volume that can be created, in bytes. If unset, the scheduler uses `capacity`.',
      { optional: true },
    ),
  },
);
export type CSIStorageCapacity = Infer<typeof csiStorageCapacity>;

/** CSIStorageCapacity. Source: Kubernetes storage/v1, registry/storage/csistoragecapacity. */
export const csiStorageCapacities = defineKind(csiStorageCapacity, {
  plural: 'csistoragecapacities',
  scope: 'Namespaced',
  metadataChecks: { onUpdate: ['create', 'update'] },
  olderVersions: { v1alpha1: {}, v1beta1: {} },
  undelete: { isRoutine: () => true },
  strategy: { allowUnconditionalUpdate: false },
  validate: (object) => validateCapacityOf(object, false),
  validateUpdate: (next, old) => [
    ...validateCapacityOf(next, validateLabelSelector(old.nodeTopology, 'nodeTopology').length > 0),
    ...immutable(next.nodeTopology, old.nodeTopology, 'nodeTopology'),
    ...immutable(next.storageClassName, old.storageClassName, 'storageClassName'),
  ],
  warnings: ({ nodeTopology }) => nodeTopologyWarnings(nodeTopology),
  columns: [nameColumn, createdAtColumn],
});

function validateCapacityOf(object: CSIStorageCapacity, lenient: boolean): readonly FieldError[] {
  const { nodeTopology, storageClassName, capacity } = object;
  return [
    ...validateLabelSelector(nodeTopology, 'nodeTopology', { lenient }),
    ...dns1123Subdomain(storageClassName).map((why) => fieldInvalid('storageClassName', storageClassName, why)),
    ...(quantityOf(capacity).nanos < 0n
      ? [fieldInvalid('capacity', capacity, 'must be greater than or equal to 0')]
      : []),
  ];
}
