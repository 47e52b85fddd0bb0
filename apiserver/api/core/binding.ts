import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, kind, message } from '../../scheme/shapes.ts';
import { defineKind } from '../define-kind.ts';
import { objectReference } from './references.ts';

export const binding = kind(
  'io.k8s.api.core.v1.Binding',
  { group: '', version: 'v1', kind: 'Binding' },
  'Binding assigns a Pod to a node. Schedulers create it; it is not stored.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    target: message(2, objectReference, 'Node to assign the Pod to.', { required: true }),
  },
);
export type Binding = Infer<typeof binding>;

/** The legacy equivalent of `pods/binding`. */
export const bindings = defineKind(binding, {
  plural: 'bindings',
  scope: 'Namespaced',
  definition: {
    verbs: ['create'],
    stored: false,
    createdThrough: { plural: 'pods', subresource: 'binding' },
  },
});
