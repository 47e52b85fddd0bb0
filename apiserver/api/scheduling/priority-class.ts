import { type FieldError, fieldForbidden, fieldNotSupported, fieldRequired, forbidden } from '../../errors.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { bool, type Infer, int32, kind, message, text } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { immutable } from '../meta/rules.ts';

export const priorityClass = kind(
  'io.k8s.api.scheduling.v1.PriorityClass',
  { group: 'scheduling.k8s.io', version: 'v1', kind: 'PriorityClass' },
  'PriorityClass maps a name to a Pod priority. Pods select it with `priorityClassName`.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata. Pods refer to the class by its name.'),
    value: int32(
      2,
      'Priority of the Pods of this class; higher values take precedence. ' +
        'At most 1000000000 for user-defined classes. Immutable.',
      { written: true },
    ),
    globalDefault: bool(
      3,
      'Whether the class applies to Pods that name no class. Only one class can be the global default.',
    ),
    description: text(4, 'Free-form guidance on when to use the class.'),
    preemptionPolicy: text(
      5,
      'Whether Pods of this class may preempt Pods of lower priority: PreemptLowerPriority or Never. ' +
        'Defaults to PreemptLowerPriority. Immutable.',
      { optional: true, enum: ['Never', 'PreemptLowerPriority'] },
    ),
  },
);
export type PriorityClass = Infer<typeof priorityClass>;

/** PriorityClass. Source: Kubernetes scheduling/v1, registry/scheduling/priorityclass. */
export const priorityClasses = defineKind(priorityClass, {
  plural: 'priorityclasses',
  shortNames: ['pc'],
  scope: 'Cluster',
  olderVersions: { v1beta1: {} },
  undelete: { wave: 'prerequisites' },
  defaults: (object) => {
    object.preemptionPolicy ??= 'PreemptLowerPriority';
  },
  strategy: {
    beginDeletion: ({ metadata }) => {
      const name = SYSTEM_PRIORITY_CLASSES.find((one) => one.name === metadata.name)?.name;
      if (name === undefined) return false;
      const resource = { group: 'scheduling.k8s.io', resource: 'priorityclasses' };
      throw forbidden(resource, name, 'this is a system priority class and cannot be deleted').tagged(
        'permanent-object',
      );
    },
  },
  // The generation of a class is 1 and never changes.
  generationOf: () => null,
  validate: validateClass,
  validateUpdate: (next, old) => [
    ...(next.value === old.value ? [] : [fieldForbidden('value', 'may not be changed in an update.')]),
    ...immutable(next.preemptionPolicy, old.preemptionPolicy, 'preemptionPolicy'),
  ],
  columns: [
    nameColumn,
    column('Value', 'Priority of the Pods of this class.', ({ value }) => value, { type: 'integer' }),
    column(
      'Global-Default',
      'Whether the class applies to Pods that name no class.',
      ({ globalDefault }) => globalDefault ?? false,
      { type: 'boolean' },
    ),
    ageColumn,
    column(
      'PreemptionPolicy',
      'Whether Pods of this class may preempt Pods of lower priority.',
      (object) => object.preemptionPolicy ?? '',
    ),
  ],
});

/** Only system classes may have a higher priority. */
const HIGHEST_OF_USERS = 1_000_000_000;

/** The classes that every cluster has. Source: apis/scheduling/v1/helpers.go. */
export const SYSTEM_PRIORITY_CLASSES: readonly {
  readonly name: string;
  readonly value: number;
  readonly description: string;
}[] = [
  {
    name: 'system-node-critical',
    value: 2_000_001_000,
    description: 'Used for system critical pods that must not be moved from their current node.',
  },
  {
    name: 'system-cluster-critical',
    value: 2_000_000_000,
    description:
      'Used for system critical pods that must run in the cluster, but can be moved to another node if necessary.',
  },
];

function validateClass({ metadata, value, globalDefault = false, ...rest }: PriorityClass): readonly FieldError[] {
  const { name = '' } = metadata;
  const errors: FieldError[] = [];
  if (name.startsWith('system-')) {
    const why = systemClassError(name, value, globalDefault);
    const reserved = "priority class names with 'system-' prefix are reserved for system use only. error: ";
    if (why !== undefined) errors.push(fieldForbidden('metadata.name', reserved + why));
  } else if (value > HIGHEST_OF_USERS) {
    const why = `maximum allowed value of a user defined priority is ${HIGHEST_OF_USERS}`;
    errors.push(fieldForbidden('value', why));
  }
  return [...errors, ...validatePreemptionPolicy(rest.preemptionPolicy, 'preemptionPolicy')];
}

function systemClassError(name: string, value: number, globalDefault: boolean): string | undefined {
  const known = SYSTEM_PRIORITY_CLASSES.find((one) => one.name === name);
  if (known === undefined) return `${name} is not a known system priority class`;
  if (known.value !== value) return `value of ${name} PriorityClass must be ${known.value}`;
  return globalDefault ? `globalDefault of ${name} PriorityClass must be false` : undefined;
}

/** The values of preemptionPolicy, of Pods and of classes. */
export function validatePreemptionPolicy(policy: string | undefined, field: string): readonly FieldError[] {
  const known = ['PreemptLowerPriority', 'Never'];
  if (policy === undefined || known.includes(policy)) return [];
  return [policy === '' ? fieldRequired(field, '') : fieldNotSupported(field, policy, known)];
}
