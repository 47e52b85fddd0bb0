import type { Json, JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { CaseTable, Changes } from '../case.ts';

const REGISTRATION = '/apis/admissionregistration.k8s.io/v1';
const MAPS = '/api/v1/namespaces/default/configmaps';

/** One policy with its binding, and the ConfigMaps that it judges. */
interface PolicyCase {
  readonly spec: JsonObject;
  readonly binding?: JsonObject;
  readonly data: readonly Json[];
}

const bad = { data: { a: 'bad' } };
const good = { data: { a: 'good' } };
const isGood = "object.data.a == 'good'";
/** Parameters are objects that every server has from its start. */
const params = { apiVersion: 'v1', kind: 'Namespace' };
const byName = (name: string, action = 'Deny'): JsonObject => ({
  paramRef: { name, parameterNotFoundAction: action },
});

const VALIDATING: Readonly<Record<string, PolicyCase>> = {
  plain: { spec: { validations: [{ expression: isGood }] }, data: [good, bad] },
  message: { spec: { validations: [{ expression: isGood, message: 'be good' }] }, data: [bad] },
  made: {
    spec: { validations: [{ expression: isGood, message: 'be good', messageExpression: "'not ' + object.data.a" }] },
    data: [bad],
  },
  unmade: {
    spec: { validations: [{ expression: isGood, message: 'be good', messageExpression: 'object.data.nope' }] },
    data: [bad],
  },
  unmadealone: { spec: { validations: [{ expression: isGood, messageExpression: "''" }] }, data: [bad] },
  ...Object.fromEntries(
    ['Forbidden', 'Unauthorized', 'Invalid', 'RequestEntityTooLarge'].map((reason) => [
      reason.toLowerCase(),
      { spec: { validations: [{ expression: isGood, reason }] }, data: [bad] },
    ]),
  ),
  several: {
    spec: {
      validations: [
        { expression: isGood, message: 'first' },
        { expression: 'false', message: 'second', reason: 'Forbidden' },
      ],
    },
    data: [good, bad],
  },
  failing: { spec: { validations: [{ expression: "object.data.nope == 'x'" }] }, data: [good] },
  failingopen: {
    spec: { failurePolicy: 'Ignore', validations: [{ expression: "object.data.nope == 'x'" }] },
    data: [good],
  },
  nodata: { spec: { validations: [{ expression: isGood }] }, data: [{}] },
  numbers: { spec: { validations: [{ expression: 'int(object.data.a) > 5' }] }, data: [bad, { data: { a: '9' } }] },
  costly: {
    spec: {
      validations: [{ expression: 'lists.range(900).all(a, lists.range(900).all(b, lists.range(900).all(c, true)))' }],
    },
    data: [good],
  },
  variables: {
    spec: {
      variables: [
        { name: 'a', expression: 'object.data.a' },
        { name: 'isGood', expression: "variables.a == 'good'" },
      ],
      validations: [{ expression: 'variables.isGood', messageExpression: "'it is ' + variables.a" }],
    },
    data: [good, bad],
  },
  variablefails: {
    spec: {
      variables: [{ name: 'a', expression: 'object.data.nope' }],
      validations: [{ expression: "variables.a == 'x'" }],
    },
    data: [good],
  },
  variableunused: {
    spec: { variables: [{ name: 'a', expression: 'object.data.nope' }], validations: [{ expression: 'true' }] },
    data: [good],
  },
  conditions: {
    spec: {
      matchConditions: [{ name: 'special', expression: "has(object.data) && 'special' in object.data" }],
      validations: [{ expression: 'false', message: 'special' }],
    },
    data: [good, { data: { special: 'x' } }],
  },
  conditionfails: {
    spec: {
      matchConditions: [{ name: 'broken', expression: "object.data.nope == 'x'" }],
      validations: [{ expression: 'true' }],
    },
    data: [good],
  },
  conditionfailsopen: {
    spec: {
      failurePolicy: 'Ignore',
      matchConditions: [{ name: 'broken', expression: "object.data.nope == 'x'" }],
      validations: [{ expression: 'false' }],
    },
    data: [good],
  },
  conditionbesidebroken: {
    spec: {
      matchConditions: [
        { name: 'broken', expression: "object.data.nope == 'x'" },
        { name: 'never', expression: 'false' },
      ],
      validations: [{ expression: 'false' }],
    },
    data: [good],
  },
  request: {
    spec: {
      validations: [
        {
          expression: 'false',
          messageExpression:
            "'%s %s %s %s %s %s'.format([request.operation, request.kind.kind, request.resource.resource, request.namespace, request.name, request.dryRun ? 'dry' : 'wet'])",
        },
      ],
    },
    data: [good],
  },
  namespaceobject: {
    spec: { validations: [{ expression: 'false', messageExpression: "'in ' + namespaceObject.metadata.name" }] },
    data: [good],
  },
  oldobject: { spec: { validations: [{ expression: 'oldObject != null', message: 'no old one' }] }, data: [good] },
  authorized: {
    spec: {
      validations: [
        { expression: "authorizer.group('').resource('pods').namespace('default').check('get').allowed()" },
        { expression: "authorizer.requestResource.check('odd').allowed() == false", message: 'all is allowed' },
      ],
    },
    data: [good],
  },
  warned: {
    spec: { validations: [{ expression: isGood, message: 'be good' }] },
    binding: { validationActions: ['Warn'] },
    data: [good, bad],
  },
  audited: {
    spec: { validations: [{ expression: isGood, message: 'be good' }] },
    binding: { validationActions: ['Audit'] },
    data: [bad],
  },
  warnedoffailure: {
    spec: { validations: [{ expression: "object.data.nope == 'x'" }] },
    binding: { validationActions: ['Warn', 'Audit'] },
    data: [good],
  },
  annotated: {
    spec: { auditAnnotations: [{ key: 'value', valueExpression: "'a is ' + object.data.a" }] },
    data: [good, {}],
  },
  parametrized: {
    spec: {
      paramKind: params,
      validations: [{ expression: "object.data.a == 'good' && params.metadata.name == 'default'" }],
    },
    binding: byName('default'),
    data: [good, bad],
  },
  parametermissing: {
    spec: { paramKind: params, validations: [{ expression: 'false' }] },
    binding: byName('case-policy-nothing'),
    data: [good],
  },
  parameterallowed: {
    spec: { paramKind: params, validations: [{ expression: 'false' }] },
    binding: byName('case-policy-nothing', 'Allow'),
    data: [good],
  },
  parametersselected: {
    spec: {
      paramKind: params,
      validations: [
        {
          expression: "object.data.a == 'good' && params.metadata.name == 'default'",
          messageExpression: "'params are ' + params.metadata.name",
        },
      ],
    },
    binding: {
      paramRef: {
        selector: { matchLabels: { 'kubernetes.io/metadata.name': 'default' } },
        parameterNotFoundAction: 'Deny',
      },
    },
    data: [good, bad],
  },
  noparameter: {
    spec: { paramKind: params, validations: [{ expression: 'params == null' }] },
    data: [good],
  },
  elsewhere: {
    spec: { validations: [{ expression: 'false' }] },
    binding: {
      matchResources: { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } } },
    },
    data: [good],
  },
  excluded: {
    spec: { validations: [{ expression: 'false' }] },
    binding: {
      matchResources: {
        excludeResourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['configmaps'] }],
      },
    },
    data: [good],
  },
  named: {
    spec: { validations: [{ expression: 'false', message: 'by name' }] },
    binding: {
      matchResources: {
        resourceRules: [
          {
            apiGroups: [''],
            apiVersions: ['v1'],
            operations: ['CREATE'],
            resources: ['configmaps'],
            resourceNames: ['other'],
          },
        ],
      },
    },
    data: [good],
  },
};

const object = (apply: string): JsonObject => ({
  mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression: apply } }],
});
const patch = (expression: string): JsonObject => ({
  mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
});

const MUTATING: Readonly<Record<string, PolicyCase>> = {
  applied: { spec: object("Object{data: {'new': 'x'}}"), data: [good, {}] },
  appliedmetadata: {
    spec: object("Object{metadata: Object.metadata{labels: {'new': 'x'}, annotations: {'a': object.data.a}}}"),
    data: [good],
  },
  appliedname: { spec: object("Object{metadata: Object.metadata{name: 'other'}}"), data: [good] },
  appliedwrong: { spec: object("Object{data: {'new': 5}}"), data: [good] },
  appliedfails: { spec: object("Object{data: {'new': object.data.nope}}"), data: [good] },
  appliedfailsopen: {
    spec: { failurePolicy: 'Ignore', ...object("Object{data: {'new': object.data.nope}}") },
    data: [good],
  },
  patched: {
    spec: patch(
      "[JSONPatch{op: 'add', path: '/data/new', value: 'x'}, JSONPatch{op: 'replace', path: '/data/a', value: 'y'}]",
    ),
    data: [good, {}],
  },
  patchedremoved: { spec: patch("[JSONPatch{op: 'remove', path: '/data/a'}]"), data: [good] },
  patchedtested: {
    spec: patch(
      "[JSONPatch{op: 'test', path: '/data/a', value: 'good'}, JSONPatch{op: 'add', path: '/data/b', value: 'x'}]",
    ),
    data: [good, bad],
  },
  patchedcopied: {
    spec: patch(
      "[JSONPatch{op: 'copy', from: '/data/a', path: '/data/b'}, JSONPatch{op: 'move', from: '/data/a', path: '/data/c'}]",
    ),
    data: [good],
  },
  patchedkey: {
    spec: patch("[JSONPatch{op: 'add', path: '/metadata/labels/' + jsonpatch.escapeKey('a.b/c'), value: 'x'}]"),
    data: [good],
  },
  patchedobject: {
    spec: patch("[JSONPatch{op: 'add', path: '/metadata/annotations', value: {'a': 'b'}}]"),
    data: [good],
  },
  patchedwrong: { spec: patch("[JSONPatch{op: 'add', path: '/data/x/y/z', value: 'x'}]"), data: [good] },
  patchednothing: { spec: patch('[]'), data: [good] },
  patchedchosen: {
    spec: patch("has(object.data) ? [JSONPatch{op: 'add', path: '/data/b', value: 'x'}] : []"),
    data: [good, {}],
  },
  twice: {
    spec: {
      mutations: [
        { patchType: 'ApplyConfiguration', applyConfiguration: { expression: "Object{data: {'one': '1'}}" } },
        {
          patchType: 'JSONPatch',
          jsonPatch: { expression: "[JSONPatch{op: 'add', path: '/data/two', value: object.data.one}]" },
        },
      ],
    },
    data: [good],
  },
  withvariables: {
    spec: {
      variables: [{ name: 'a', expression: "object.data.a + '!'" }],
      ...object("Object{data: {'b': variables.a}}"),
    },
    data: [good],
  },
  withconditions: {
    spec: {
      matchConditions: [{ name: 'x', expression: "object.data.a == 'bad'" }],
      ...object("Object{data: {'b': 'x'}}"),
    },
    data: [good, bad],
  },
  withparameters: {
    spec: { paramKind: params, ...object("Object{data: {'b': params.metadata.name}}") },
    binding: byName('default'),
    data: [good],
  },
};

const label = (kind: string): string => `case-${kind}`;

/** The policy looks at ConfigMaps that have its name in a label. */
function needed(
  kind: 'validating' | 'mutating',
  name: string,
  { spec, binding = {} }: PolicyCase,
): [string, JsonObject][] {
  const title = `${kind === 'validating' ? 'Validating' : 'Mutating'}AdmissionPolicy`;
  const metadata = { name: `case-${kind}-${name}` };
  const apiVersion = 'admissionregistration.k8s.io/v1';
  const matchConstraints = {
    resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
    objectSelector: { matchLabels: { [label(kind)]: name } },
  };
  const own = kind === 'validating' ? {} : { reinvocationPolicy: 'Never' };
  const actions = kind === 'validating' ? { validationActions: ['Deny'] } : {};
  return [
    [
      `${REGISTRATION}/${kind}admissionpolicies`,
      { apiVersion, kind: title, metadata, spec: { matchConstraints, ...own, ...spec } },
    ],
    [
      `${REGISTRATION}/${kind}admissionpolicybindings`,
      { apiVersion, kind: `${title}Binding`, metadata, spec: { policyName: metadata.name, ...actions, ...binding } },
    ],
  ];
}

function policyTable(kind: 'validating' | 'mutating', policies: Readonly<Record<string, PolicyCase>>): CaseTable {
  // Rejects as soon as the server knows parameters.
  const refuses =
    kind === 'validating'
      ? { validations: [{ expression: 'false' }] }
      : object("Object{data: {'a': object.data.nope}}");
  const last: PolicyCase = {
    spec: { paramKind: params, ...refuses },
    binding: byName('default', 'Allow'),
    data: [],
  };
  return {
    group: `policies`,
    kind,
    path: MAPS,
    warnings: true,
    needs: [
      ...Object.entries(policies).flatMap(([name, policy]) => needed(kind, name, policy)),
      ...needed(kind, 'last', last),
    ],
    until: { 'metadata.labels': { [label(kind)]: 'last' } },
    base: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `case-${kind}-base` } },
    create: Object.entries(policies).flatMap(([name, { data }]) =>
      data.map((given): Changes => ({ 'metadata.labels': { [label(kind)]: name }, ...(given as JsonObject) })),
    ),
  };
}

export const validatingPolicyCases: CaseTable = policyTable('validating', VALIDATING);
export const mutatingPolicyCases: CaseTable = policyTable('mutating', MUTATING);
