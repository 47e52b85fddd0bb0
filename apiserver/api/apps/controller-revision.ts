import { type FieldError, fieldRequired } from '../../errors.ts';
import { isObject } from '../../scheme/json.ts';
import { type ObjectMeta, objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, int64, kind, message, rawExtension } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { immutable, nonNegative } from '../meta/rules.ts';

export const controllerRevision = kind(
  'io.k8s.api.apps.v1.ControllerRevision',
  { group: 'apps', version: 'v1', kind: 'ControllerRevision' },
  "ControllerRevision is an immutable snapshot of a controller's state. " +
    'DaemonSets and StatefulSets use it for updates and rollbacks.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    data: rawExtension(2, 'Serialized state at this revision. Immutable.'),
    revision: int64(3, 'Revision number; later revisions have higher numbers. Must not be negative.', {
      required: true,
    }),
  },
);
export type ControllerRevision = Infer<typeof controllerRevision>;

/**
 * ControllerRevision: a snapshot of the state of a DaemonSet or StatefulSet. Source: Kubernetes apps/v1,
 * registry/apps/controllerrevision.
 */
export const controllerRevisions = defineKind(controllerRevision, {
  plural: 'controllerrevisions',
  scope: 'Namespaced',
  metadataChecks: { onUpdate: ['create', 'update'] },
  olderVersions: { v1beta1: {}, v1beta2: {} },

  validate: ({ revision, data }) => [...nonNegative(revision, 'revision'), ...validateData(data)],
  validateUpdate: (next, old) => [...nonNegative(next.revision, 'revision'), ...immutable(next.data, old.data, 'data')],
  columns: [
    nameColumn,
    column('Controller', 'Object that controls the revision.', ({ metadata }) => controllerName(metadata)),
    column('Revision', 'Revision number.', ({ revision }) => revision),
    ageColumn,
  ],
});

function validateData(data: ControllerRevision['data']): readonly FieldError[] {
  if (data === null) return [fieldRequired('data', 'data is mandatory')];
  return isObject(data) ? [] : [fieldRequired('data', 'data must be a valid JSON object')];
}

/** Returns the controller's name in the form `daemonset.apps/name`. */
function controllerName({ ownerReferences = [] }: ObjectMeta): string {
  const owner = ownerReferences.find(({ controller }) => controller === true);
  if (owner === undefined) return '<none>';
  const group = owner.apiVersion.includes('/') ? `.${owner.apiVersion.split('/')[0]}` : '';
  return `${owner.kind.toLowerCase()}${group}/${owner.name}`;
}
