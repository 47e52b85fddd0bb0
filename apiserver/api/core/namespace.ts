import { type FieldError, fieldInvalid } from '../../errors.ts';
import type { Subresource } from '../../registry/subresource.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { labelName, qualifiedName } from '../../scheme/names.ts';
import { type Infer, kind, list, message, shape, text, time } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';

export const namespaceSpec = shape('io.k8s.api.core.v1.NamespaceSpec', 'What is wanted of a namespace.', {
  finalizers: list(1, 'string', 'Names of the controllers that must clean up before the namespace is removed.', {
    listType: 'atomic',
  }),
});

export const namespaceCondition = shape('io.k8s.api.core.v1.NamespaceCondition', 'One observation about a namespace.', {
  type: text(1, 'What is observed.', { required: true }),
  status: text(2, 'True, False or Unknown.', { required: true }),
  lastTransitionTime: time(4, 'When status last changed.'),
  reason: text(5, 'Machine-readable reason.'),
  message: text(6, 'The same for people.'),
});

export type NamespaceCondition = Infer<typeof namespaceCondition>;

export const namespaceStatus = shape('io.k8s.api.core.v1.NamespaceStatus', 'What is observed of a namespace.', {
  phase: text(1, 'Active, or Terminating while its content is removed.', { enum: ['Active', 'Terminating'] }),
  conditions: list(2, namespaceCondition, 'Observations, for instance on a deletion that does not come to an end.', {
    listType: 'map',
    listMapKeys: ['type'],
    merge: 'type',
  }),
});

export const namespace = kind(
  'io.k8s.api.core.v1.Namespace',
  { group: '', version: 'v1', kind: 'Namespace' },
  'A scope for names.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    spec: message(2, namespaceSpec, 'What is wanted.'),
    status: message(3, namespaceStatus, 'What is observed.'),
  },
);

/** The label that every namespace carries its own name in. */
const NAME_LABEL = 'kubernetes.io/metadata.name';
/** Keeps a namespace until its content is gone. */
const FINALIZER = 'kubernetes';
const STANDARD_FINALIZERS = [FINALIZER, 'orphan', 'foregroundDeletion'];

export type Namespace = Infer<typeof namespace>;

/** The only way to change `spec`: namespace deletion takes its finalizer away there. */
const finalize: Subresource = {
  ...statusOf(namespace, {
    keep: ['status'],
    validate: (next) => validateFinalizers(next, (i) => `spec.finalizers[${i}]`),
  }),
  name: 'finalize',
  verbs: ['update'],
};

/** Namespace: a scope for names. Source: Kubernetes core/v1, registry/core/namespace. */
export const namespaces = defineKind(namespace, {
  plural: 'namespaces',
  shortNames: ['ns'],
  scope: 'Cluster',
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
  columns: [nameColumn, column('Status', 'Active or Terminating.', ({ status }) => status.phase ?? ''), ageColumn],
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
