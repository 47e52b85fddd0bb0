import { labelSelector } from '../../scheme/meta-v1.ts';
import { fields, type Infer, inline, list, message, shape, text } from '../../scheme/shapes.ts';

/** The fields of a Rule. */
export const ruleFields = fields({
  apiGroups: list(
    1,
    'string',
    'API groups that the rule covers. The empty string is the core group, and `*` matches all groups.',
    { listType: 'atomic' },
  ),
  apiVersions: list(
    2,
    'string',
    'API versions that the rule covers. `*` matches all versions and must be the only entry.',
    { listType: 'atomic' },
  ),
  resources: list(
    3,
    'string',
    'Resources that the rule covers, such as `pods`, `pods/log` or `*/scale`. ' +
      '`*` matches all resources but no subresources; `*/*` matches both.',
    { listType: 'atomic' },
  ),
  scope: text(4, 'Scope of the resources to match: Cluster, Namespaced or `*` for both. Defaults to `*`.', {
    optional: true,
    enum: ['*', 'Cluster', 'Namespaced'],
  }),
});

/** The fields of a RuleWithOperations. */
export const ruleWithOperationsFields = fields({
  operations: list(
    1,
    'string',
    'Operations to match: CREATE, UPDATE, DELETE or CONNECT. `*` matches all and must be the only entry.',
    { enum: ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE'], listType: 'atomic' },
  ),
  ...inline(2, ruleFields),
});

export const ruleWithOperations = shape(
  'io.k8s.api.admissionregistration.v1.RuleWithOperations',
  'Matches requests by operation and resource.',
  ruleWithOperationsFields,
);
export type RuleWithOperations = Infer<typeof ruleWithOperations>;

export const namedRuleWithOperations = shape(
  'io.k8s.api.admissionregistration.v1.NamedRuleWithOperations',
  'Matches requests by operation, resource and, optionally, object name.',
  {
    resourceNames: list(1, 'string', 'Names of the objects to match. If empty, all names match.', {
      listType: 'atomic',
    }),
    ...inline(2, ruleWithOperationsFields),
  },
  { mapType: 'atomic' },
);
export type NamedRuleWithOperations = Infer<typeof namedRuleWithOperations>;

export const matchResources = shape(
  'io.k8s.api.admissionregistration.v1.MatchResources',
  'Criteria that select the requests to which an admission policy applies. A request must meet all of them.',
  {
    namespaceSelector: message(
      1,
      labelSelector,
      'Restricts matching to objects in namespaces that have these labels. ' +
        'Defaults to the empty selector, which matches all namespaces.',
      { optional: true },
    ),
    objectSelector: message(
      2,
      labelSelector,
      'Restricts matching to requests whose old or new object has these labels. ' +
        'Defaults to the empty selector, which matches all objects.',
      { optional: true },
    ),
    resourceRules: list(
      3,
      namedRuleWithOperations,
      'Operations and resources to match. A request must match at least one rule.',
      { listType: 'atomic' },
    ),
    excludeResourceRules: list(
      4,
      namedRuleWithOperations,
      'Operations and resources to exclude. Takes precedence over `resourceRules`.',
      { listType: 'atomic' },
    ),
    matchPolicy: text(
      7,
      'How rules match API versions: Exact matches only the listed ones, Equivalent also matches the same ' +
        'resource in another group or version. Defaults to Equivalent.',
      { optional: true, enum: ['Equivalent', 'Exact'] },
    ),
  },
  { mapType: 'atomic' },
);
export type MatchResources = Infer<typeof matchResources>;

export const matchCondition = shape(
  'io.k8s.api.admissionregistration.v1.MatchCondition',
  'A CEL condition that a request must satisfy to be sent to a webhook or evaluated by a policy.',
  {
    name: text(
      1,
      'Identifier of the condition, used in logs and errors. Must be a qualified name, unique in the list.',
      { required: true },
    ),
    expression: text(
      2,
      'CEL expression that evaluates to a boolean. It can use `object`, `oldObject`, `request` and `authorizer`.',
      { required: true },
    ),
  },
);
export type MatchCondition = Infer<typeof matchCondition>;

export const paramKind = shape(
  'io.k8s.api.admissionregistration.v1.ParamKind',
  "Identifies the kind of the objects that hold a policy's parameters.",
  {
    apiVersion: text(1, 'API version of the parameter objects, as `group/version`.'),
    kind: text(2, 'Kind of the parameter objects.'),
  },
  { mapType: 'atomic' },
);
export type ParamKind = Infer<typeof paramKind>;

export const paramRef = shape(
  'io.k8s.api.admissionregistration.v1.ParamRef',
  'Identifies the objects that are passed to a policy as parameters.',
  {
    name: text(1, 'Name of the parameter object. Exactly one of `name` and `selector` must be set.'),
    namespace: text(
      2,
      'Namespace of the parameter objects. For a namespaced kind, defaults to the namespace of the request; ' +
        'must be unset for a cluster-scoped kind.',
    ),
    selector: message(
      3,
      labelSelector,
      'Selects parameter objects by label; the policy is evaluated once for each. ' +
        'Exactly one of `name` and `selector` must be set.',
      { optional: true },
    ),
    parameterNotFoundAction: text(
      4,
      "Action when no parameter object is found: Allow admits the request, Deny applies the policy's `failurePolicy`.",
      { optional: true },
    ),
  },
  { mapType: 'atomic' },
);
export type ParamRef = Infer<typeof paramRef>;

export const variable = shape(
  'io.k8s.api.admissionregistration.v1.Variable',
  'A named CEL expression whose result other expressions of the policy can use.',
  {
    name: text(
      1,
      'Name of the variable, available to expressions as `variables.<name>`. ' +
        'Must be a CEL identifier, unique in the policy.',
      { required: true },
    ),
    expression: text(
      2,
      'CEL expression that computes the value. It can refer to variables defined earlier in the list.',
      { required: true },
    ),
  },
  { mapType: 'atomic' },
);
export type Variable = Infer<typeof variable>;
