import type { Environment, Origin } from '../../cel/environment.ts';
import { BOOL, DYN, INT, listOf, mapOf, opaque, STRING, TIMESTAMP, type Type } from '../../cel/types.ts';
import { WRITTEN } from '../gates/written.ts';

const fields = (entries: Readonly<Record<string, Type>>) =>
  new Map(Object.entries(entries).map(([name, type]) => [name, { name, type }] as const));
const objectOf = (name: string, entries: Readonly<Record<string, Type>>): Type => ({
  kind: 'object',
  name,
  fields: fields(entries),
});

const KIND = objectOf('kubernetes.GroupVersionKind', { group: STRING, version: STRING, kind: STRING });
const RESOURCE = objectOf('kubernetes.GroupVersionResource', { group: STRING, version: STRING, resource: STRING });
const REQUEST = objectOf('kubernetes.AdmissionRequest', {
  kind: KIND,
  resource: RESOURCE,
  subResource: STRING,
  requestKind: KIND,
  requestResource: RESOURCE,
  requestSubResource: STRING,
  name: STRING,
  namespace: STRING,
  operation: STRING,
  userInfo: objectOf('kubernetes.UserInfo', {
    username: STRING,
    uid: STRING,
    groups: { kind: 'list', element: STRING },
    extra: mapOf(STRING, { kind: 'list', element: STRING }),
  }),
  dryRun: BOOL,
  options: DYN,
});
const NAMESPACE = objectOf('kubernetes.Namespace', {
  metadata: objectOf('kubernetes.NamespaceMetadata', {
    name: STRING,
    generateName: STRING,
    namespace: STRING,
    labels: mapOf(STRING, STRING),
    annotations: mapOf(STRING, STRING),
    UID: STRING,
    creationTimestamp: TIMESTAMP,
    deletionGracePeriodSeconds: INT,
    deletionTimestamp: TIMESTAMP,
    generation: INT,
    resourceVersion: STRING,
    finalizers: listOf(STRING),
  }),
  spec: objectOf('kubernetes.NamespaceSpec', { finalizers: listOf(STRING) }),
  status: objectOf('kubernetes.NamespaceStatus', {
    conditions: listOf(
      objectOf('kubernetes.NamespaceCondition', {
        status: STRING,
        type: STRING,
        lastTransitionTime: TIMESTAMP,
        message: STRING,
        reason: STRING,
      }),
    ),
    phase: STRING,
  }),
});
const JSON_PATCH = objectOf('JSONPatch', { op: STRING, path: STRING, from: STRING, value: DYN });

/** The types of the objects that expressions can access. */
export interface ObjectTypes {
  /** Whether there are parameters, or their type where it is known. */
  readonly params: boolean | Type;
  /** The type of `object` and `oldObject`. Default: any. */
  readonly object?: Type;
  /** Default: the object that is being validated. */
  readonly origin?: Origin;
}

/** The variables of expressions in webhooks and policies. Source: apiserver pkg/admission/plugin/cel/compile.go. */
export function expressionTypes(
  options: ObjectTypes & {
    readonly authorizer?: boolean;
    readonly variables?: Type;
    readonly patches?: boolean;
  },
): Environment {
  const { params, object = DYN, authorizer = true, variables, patches = false, origin = WRITTEN } = options;
  return {
    ...origin,
    variables: {
      object,
      oldObject: object,
      request: REQUEST,
      namespaceObject: NAMESPACE,
      ...(params === false ? {} : { params: params === true ? DYN : params }),
      ...(authorizer
        ? {
            authorizer: opaque('kubernetes.authorization.Authorizer'),
            'authorizer.requestResource': opaque('kubernetes.authorization.ResourceCheck'),
          }
        : {}),
      ...(variables === undefined ? {} : { variables }),
    },
    ...(patches
      ? {
          objects: (name: string) => {
            if (name === 'JSONPatch') return JSON_PATCH;
            return name === 'Object' || name.startsWith('Object.') ? { kind: 'object', name } : undefined;
          },
        }
      : {}),
  };
}
