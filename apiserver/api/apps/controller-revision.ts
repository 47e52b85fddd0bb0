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
  'A former state of a DaemonSet or StatefulSet.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    data: rawExtension(2, 'The state at that revision.'),
    revision: int64(3, 'Its number; later ones are higher.', { required: true }),
  },
);
export type ControllerRevision = Infer<typeof controllerRevision>;

/**
 * ControllerRevision: a former state of a DaemonSet or StatefulSet. Source: Kubernetes apps/v1,
 * registry/apps/controllerrevision.
 */
export const controllerRevisions = defineKind(controllerRevision, {
  plural: 'controllerrevisions',
  scope: 'Namespaced',

  validate: ({ revision, data }) => [...nonNegative(revision, 'revision'), ...validateData(data)],
  validateUpdate: (next, old) => [...nonNegative(next.revision, 'revision'), ...immutable(next.data, old.data, 'data')],
  columns: [
    nameColumn,
    column('Controller', 'Controller of the object.', ({ metadata }) => controllerName(metadata)),
    column('Revision', 'Counts the states.', ({ revision }) => revision),
    ageColumn,
  ],
});

function validateData(data: ControllerRevision['data']): readonly FieldError[] {
  if (data === null) return [fieldRequired('data', 'data is mandatory')];
  return isObject(data) ? [] : [fieldRequired('data', 'data must be a valid JSON object')];
}

/** `daemonset.apps/name`. */
function controllerName({ ownerReferences = [] }: ObjectMeta): string {
  const owner = ownerReferences.find(({ controller }) => controller === true);
  if (owner === undefined) return '<none>';
  const group = owner.apiVersion.includes('/') ? `.${owner.apiVersion.split('/')[0]}` : '';
  return `${owner.kind.toLowerCase()}${group}/${owner.name}`;
}
