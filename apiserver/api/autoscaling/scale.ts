import { type FieldError, invalid } from '../../errors.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import type { ViewSubresource } from '../../registry/subresource.ts';
import { copyJson } from '../../scheme/defaults.ts';
import type { JsonObject, KubeObject } from '../../scheme/json.ts';
import { type ObjectMeta, objectMeta } from '../../scheme/meta-v1.ts';
import { validateFinalizerNames, validateObjectMeta } from '../../scheme/metadata.ts';
import { type Infer, int32, kind, message, type Shape, shape, text } from '../../scheme/shapes.ts';
import { ageColumn, type ColumnOf, column } from '../columns.ts';
import { serves } from '../gates/serving.ts';
import { nonNegative } from '../meta/rules.ts';

export const scaleSpec = shape(
  'io.k8s.api.autoscaling.v1.ScaleSpec',
  'Holds the replica count that a client requests.',
  {
    replicas: int32(1, 'Desired number of replicas.', { default: 0 }),
  },
);

export const scaleStatus = shape('io.k8s.api.autoscaling.v1.ScaleStatus', 'Observed scale of the object.', {
  replicas: int32(1, 'Observed number of replicas.', { required: true }),
  selector: text(2, "Label selector for the object's Pods, in the string form used in a query parameter."),
});

export const scale = kind(
  'io.k8s.api.autoscaling.v1.Scale',
  { group: 'autoscaling', version: 'v1', kind: 'Scale' },
  'Scale reads or changes the replica count of a workload, independently of its kind.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, scaleSpec, 'Desired scale of the object.'),
    status: message(3, scaleStatus, 'Observed scale of the object. Read-only; set by the system.'),
  },
);
export type Scale = Infer<typeof scale>;

const COLUMNS: readonly ColumnOf<Scale>[] = [
  column('Name', 'Name of the scaled object.', ({ metadata }) => metadata.name ?? ''),
  column('Desired', 'Desired number of replicas.', ({ spec }) => spec.replicas ?? 0, { type: 'integer' }),
  column('Available', 'Observed number of replicas.', ({ status }) => status.replicas ?? 0, { type: 'integer' }),
  ageColumn,
];

interface Scalable {
  readonly metadata: ObjectMeta;
}

/** Maps a kind to a Scale. */
export interface ScaleFacts<T> {
  readonly replicas: (object: T) => number | undefined;
  readonly setReplicas: (object: T, replicas: number) => void;
  readonly observed: (object: T) => number | undefined;
  /** Returns the selector of the counted Pods, in string form. */
  readonly selector: (object: T) => string;
}

/** Returns the `/scale` subresource of a built-in kind, which reads and writes its number of replicas. */
export function scaleOf<T extends Scalable>(_shape: Shape<T>, facts: ScaleFacts<T>): ViewSubresource {
  return {
    type: 'view',
    name: 'scale',
    verbs: ['get', 'update', 'patch'],
    kind: { group: 'autoscaling', version: 'v1', kind: 'Scale', schema: scale },
    // A view is shown as the kind that it reads.
    columns: COLUMNS as ResourceDefinition['columns'],
    view: {
      read: (parent) => asScale(parent as unknown as T, facts) as unknown as KubeObject,
      write: (parent, body) => {
        const next = copyJson(parent);
        const wanted = body as unknown as Scale;
        const errors = validateScale(wanted);
        if (errors.length > 0)
          throw invalid({ group: 'autoscaling', kind: 'Scale' }, wanted.metadata.name ?? '', errors);
        facts.setReplicas(next as unknown as T, wanted.spec.replicas ?? 0);
        const { uid, resourceVersion } = wanted.metadata;
        next.metadata = {
          ...next.metadata,
          ...(uid === undefined ? {} : { uid }),
          resourceVersion: resourceVersion ?? '',
        };
        return next;
      },
    },
  };
}

function asScale<T extends Scalable>(object: T, { replicas, observed, selector }: ScaleFacts<T>): Scale {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  const text = selector(object);
  return {
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata: withoutUndefined({ name, namespace, uid, resourceVersion, creationTimestamp }),
    spec: { ...((replicas(object) ?? 0) === 0 ? {} : { replicas: replicas(object) }) },
    status: { replicas: observed(object) ?? 0, ...(text === '' ? {} : { selector: text }) },
  };
}

const withoutUndefined = (metadata: ObjectMeta): ObjectMeta =>
  Object.fromEntries(Object.entries(metadata).filter(([, value]) => value !== undefined));

/** The managers that a client sends to a subresource are ignored. From 1.37, so is the validity of its other metadata. */
const validateScale = ({ metadata: { managedFields: _, ...metadata }, spec }: Scale): readonly FieldError[] => [
  ...(serves({ until: '1.36' })
    ? [...validateObjectMeta(metadata as JsonObject, { namespaced: true }), ...validateFinalizerNames(metadata)]
    : []),
  ...nonNegative(spec.replicas, 'spec.replicas'),
];
