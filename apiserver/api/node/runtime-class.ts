import { type FieldError, fieldDuplicate, fieldInvalid, fieldRequired } from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { validateLabels } from '../../scheme/metadata.ts';
import { dns1123Label } from '../../scheme/names.ts';
import { type Infer, kind, list, map, message, shape, text } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { deprecatedNodeLabel } from '../core/node-labels.ts';
import { validateResources } from '../core/pod-spec/resource-rules.ts';
import { toleration } from '../core/pod-spec/scheduling.ts';
import { validateTolerations } from '../core/toleration-rules.ts';
import { defineKind } from '../define-kind.ts';
import { goForm } from '../meta/go-form.ts';
import { immutable } from '../meta/rules.ts';

export const overhead = shape('io.k8s.api.node.v1.Overhead', 'What a Pod costs beyond its containers.', {
  podFixed: map(1, 'quantity', 'The amounts for each Pod, whatever its containers are.'),
});
export type Overhead = Infer<typeof overhead>;

export const scheduling = shape('io.k8s.api.node.v1.Scheduling', 'Which nodes can run the Pods of a RuntimeClass.', {
  nodeSelector: map(1, 'string', 'Labels that the nodes have. A Pod that asks for others is refused.', {
    mapType: 'atomic',
  }),
  tolerations: list(2, toleration, 'Added to those of the Pods.', { listType: 'atomic' }),
});
export type Scheduling = Infer<typeof scheduling>;

export const runtimeClass = kind(
  'io.k8s.api.node.v1.RuntimeClass',
  { group: 'node.k8s.io', version: 'v1', kind: 'RuntimeClass' },
  'A way to run containers, which Pods choose with runtimeClassName.',
  {
    metadata: message(1, objectMeta, 'Name, labels, annotations.'),
    handler: text(2, 'What the container runtime of the nodes calls it. It cannot be changed.', { required: true }),
    overhead: message(3, overhead, 'What a Pod costs beyond its containers.', { optional: true }),
    scheduling: message(4, scheduling, 'Which nodes have it; unset: all of them.', { optional: true }),
  },
);
export type RuntimeClass = Infer<typeof runtimeClass>;

/** RuntimeClass. Source: Kubernetes node/v1, registry/node/runtimeclass. */
export const runtimeClasses = defineKind(runtimeClass, {
  plural: 'runtimeclasses',
  scope: 'Cluster',
  strategy: { allowCreateOnUpdate: true, allowUnconditionalUpdate: false },
  validate: validateClass,
  validateUpdate: (next, old) => [...validateClass(next), ...immutable(next.handler, old.handler, 'handler')],
  warnings: (object) =>
    Object.keys(object.scheduling?.nodeSelector ?? {}).flatMap((label) => {
      const why = deprecatedNodeLabel(label);
      return why === undefined ? [] : [`scheduling.nodeSelector: ${why}`];
    }),
  columns: [nameColumn, column('Handler', 'What the container runtime calls it.', ({ handler }) => handler), ageColumn],
});

function validateClass({ handler, overhead, scheduling }: RuntimeClass): readonly FieldError[] {
  return [
    ...(handler === ''
      ? [fieldRequired('handler', '')]
      : dns1123Label(handler).map((why) => fieldInvalid('handler', handler, why))),
    ...validateResources({ limits: overhead?.podFixed }, [], 'overhead'),
    ...validateLabels(scheduling?.nodeSelector, 'scheduling.nodeSelector'),
    ...validateSchedulingTolerations(scheduling?.tolerations ?? []),
  ];
}

function validateSchedulingTolerations(tolerations: NonNullable<Scheduling['tolerations']>): readonly FieldError[] {
  const field = 'scheduling.tolerations';
  const meaningOf = ({ key = '', operator = '', value = '', effect = '' }: (typeof tolerations)[number]): string =>
    JSON.stringify([key, operator, value, effect]);
  const isRepeated = repeats(tolerations.map(meaningOf));
  return [
    ...validateTolerations(tolerations, field),
    ...tolerations.flatMap((one, i) =>
      isRepeated[i] ? [fieldDuplicate(`${field}[${i}]`, goForm(one, toleration))] : [],
    ),
  ];
}
