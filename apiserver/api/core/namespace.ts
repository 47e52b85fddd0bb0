import { type FieldError, fieldInvalid } from '../../errors.ts';
import type { Subresource } from '../../registry/subresource.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { labelName, qualifiedName } from '../../scheme/names.ts';
import { type Infer, kind, list, message, shape, text, time } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';

export const namespaceSpec = shape('io.k8s.api.core.v1.NamespaceSpec', 'Desired state of a Namespace.', {
  finalizers: list(
    1,
    'string',
    'Finalizers that must all be removed before the namespace is deleted. ' +
      'Changed through the `finalize` subresource.',
    { listType: 'atomic' },
  ),
});

export const namespaceCondition = shape(
  'io.k8s.api.core.v1.NamespaceCondition',
  'Describes one aspect of the current state of a Namespace.',
  {
    type: text(1, 'Type of the condition, such as NamespaceContentRemaining or NamespaceDeletionContentFailure.', {
      required: true,
    }),
    status: text(2, 'Status of the condition: True, False or Unknown.', { required: true }),
    lastTransitionTime: time(4, "Time at which the condition's status last changed."),
    reason: text(5, 'Machine-readable reason for the last transition, in CamelCase.'),
    message: text(6, 'Human-readable details about the last transition.'),
  },
);

export type NamespaceCondition = Infer<typeof namespaceCondition>;

export const namespaceStatus = shape('io.k8s.api.core.v1.NamespaceStatus', 'Observed state of a Namespace.', {
  phase: text(1, 'Phase of the namespace: Active, or Terminating while its contents are being deleted.', {
    enum: ['Active', 'Terminating'],
  }),
  conditions: list(2, namespaceCondition, 'Current conditions of the Namespace, at most one of each type.', {
    listType: 'map',
    listMapKeys: ['type'],
    merge: 'type',
  }),
});

export const namespace = kind(
  'io.k8s.api.core.v1.Namespace',
  { group: '', version: 'v1', kind: 'Namespace' },
  'Namespace provides a scope for object names. Deleting it deletes all objects in it.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, namespaceSpec, 'Desired state of the Namespace.'),
    status: message(3, namespaceStatus, 'Last observed state of the Namespace. Read-only; set by the system.'),
  },
);

/** The label that holds the name of each namespace. */
const NAME_LABEL = 'kubernetes.io/metadata.name';
/** The finalizer that keeps a namespace until its contents are deleted. */
const FINALIZER = 'kubernetes';
const STANDARD_FINALIZERS = [FINALIZER, 'orphan', 'foregroundDeletion'];

export type Namespace = Infer<typeof namespace>;

/** The only way to change `spec`. The namespace controller removes its finalizer through it. */
const finalize: Subresource = {
  ...statusOf(namespace, {
    keep: ['status'],
    validate: (next) => validateFinalizers(next, (i) => `spec.finalizers[${i}]`),
  }),
  name: 'finalize',
  hasTable: false,
  verbs: ['update'],
};

/** Namespace: a scope for names. Source: Kubernetes core/v1, registry/core/namespace. */
export const namespaces = defineKind(namespace, {
  plural: 'namespaces',
  shortNames: ['ns'],
  scope: 'Cluster',
  metadataChecks: { onUpdate: ['create', 'update'] },
  undelete: { wave: 'containers' },
  subresources: [finalize, statusOf(namespace, { validate: validateStatus })],
  fieldSelectors: { 'status.phase': ({ status }) => status.phase ?? '' },
  defaults: (object) => {
    labelWithName(object);
    object.status.phase ??= 'Active';
  },
  prepareForCreate: (object) => {
    labelWithName(object);
    object.status = { phase: 'Active' };
    const { finalizers = [] } = object.spec;
    if (!finalizers.includes(FINALIZER)) object.spec.finalizers = [...finalizers, FINALIZER];
  },
  prepareForUpdate: (next, old) => {
    next.spec = old.spec;
  },
  validate: (object) => validateFinalizers(object, () => 'spec.finalizers'),
  strategy: {
    returnsDeleted: true,
    validateName: labelName,
    // The first deletion never removes a namespace, so that its contents can be deleted before it.
    beginDeletion: ({ metadata, spec, status }) => {
      status.phase = 'Terminating';
      return metadata.deletionTimestamp === undefined || (spec.finalizers ?? []).length > 0;
    },
    isFinalized: ({ metadata, spec }) =>
      metadata.deletionTimestamp !== undefined &&
      (spec.finalizers ?? []).length === 0 &&
      (metadata.finalizers ?? []).length === 0,
  },
  definition: {
    rejectsNamespaceSelector: true,
    verbs: ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'],
  },
  columns: [
    nameColumn,
    column(
      'Status',
      'Phase of the namespace: Active, or Terminating while its contents are being deleted.',
      ({ status }) => status.phase ?? '',
    ),
    ageColumn,
  ],
});

function labelWithName({ metadata }: Namespace): void {
  const { name = '', labels } = metadata;
  if (name !== '') metadata.labels = { ...labels, [NAME_LABEL]: name };
}

function validateFinalizers({ spec }: Namespace, fieldOf: (index: number) => string): readonly FieldError[] {
  const errors: FieldError[] = [];
  for (const [i, finalizer] of (spec.finalizers ?? []).entries()) {
    const field = fieldOf(i);
    for (const text of qualifiedName(finalizer)) errors.push(fieldInvalid(field, finalizer, text));
    if (!finalizer.includes('/') && !STANDARD_FINALIZERS.includes(finalizer)) {
      errors.push(
        fieldInvalid(field, finalizer, 'name is neither a standard finalizer name nor is it fully qualified'),
      );
    }
  }
  return errors;
}

function validateStatus({ metadata, status }: Namespace): readonly FieldError[] {
  const { phase = '' } = status;
  const isLeaving = metadata.deletionTimestamp !== undefined;
  if (isLeaving && phase !== 'Terminating') {
    return [fieldInvalid('status.Phase', phase, "may only be 'Terminating' if `deletionTimestamp` is not empty")];
  }
  if (!isLeaving && phase !== 'Active') {
    return [fieldInvalid('status.Phase', phase, "may only be 'Active' if `deletionTimestamp` is empty")];
  }
  return [];
}
