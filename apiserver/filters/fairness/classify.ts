import type {
  FlowSchema,
  NonResourcePolicyRule,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
  Subject,
} from '../../api/flowcontrol/flow-schema.ts';
import type { RequestInfo, UserInfo } from '../../request.ts';

type Test<T> = (value: T) => boolean;

/**
 * Makes of FlowSchemas the function that finds the first one that takes a request: by precedence, then by name.
 * Source: apiserver pkg/util/flowcontrol/rule.go, apihelpers.FlowSchemaSequence.
 */
export function classifier(
  schemas: readonly FlowSchema[],
): (info: RequestInfo, user: UserInfo) => FlowSchema | undefined {
  const sorted = schemas
    .toSorted((a, b) => a.spec.matchingPrecedence - b.spec.matchingPrecedence || (nameOf(a) < nameOf(b) ? -1 : 1))
    .map((schema) => ({ schema, rules: (schema.spec.rules ?? []).map(ruleTest) }));
  return (info, user) => {
    for (const { schema, rules } of sorted) for (const takes of rules) if (takes(info, user)) return schema;
    return undefined;
  };
}

const nameOf = ({ metadata }: FlowSchema): string => metadata.name ?? '';

/** Returns a request's flow. Requests of one flow share the same queues. */
export function flowOf({ metadata, spec }: FlowSchema, info: RequestInfo, user: UserInfo): string {
  const by = spec.distinguisherMethod?.type;
  return `${metadata.name}\0${by === 'ByUser' ? user.name : by === 'ByNamespace' ? info.namespace : ''}`;
}

function ruleTest(rule: PolicyRulesWithSubjects): (info: RequestInfo, user: UserInfo) => boolean {
  const subject = subjectsTest(rule.subjects ?? []);
  const resources = (rule.resourceRules ?? []).map(resourceTest);
  const paths = (rule.nonResourceRules ?? []).map(pathTest);
  return (info, user) => subject(user) && (info.isResourceRequest ? resources : paths).some((takes) => takes(info));
}

function subjectsTest(subjects: readonly Subject[]): Test<UserInfo> {
  const users = new Set<string>();
  const groups = new Set<string>();
  const prefixes: string[] = [];
  for (const { kind, user, group, serviceAccount } of subjects) {
    if (kind === 'User' && user !== undefined) users.add(user.name);
    if (kind === 'Group' && group !== undefined) groups.add(group.name);
    if (kind === 'ServiceAccount' && serviceAccount !== undefined) {
      const prefix = `system:serviceaccount:${serviceAccount.namespace}:`;
      if (serviceAccount.name === '*') prefixes.push(prefix);
      else users.add(`${prefix}${serviceAccount.name}`);
    }
  }
  if (users.has('*') || groups.has('*')) return () => true;
  return (user) =>
    users.has(user.name) ||
    (groups.size > 0 && user.groups.some((group) => groups.has(group))) ||
    prefixes.some((prefix) => user.name.startsWith(prefix));
}

function resourceTest(rule: ResourcePolicyRule): Test<RequestInfo> {
  const verb = oneOf(rule.verbs);
  const group = oneOf(rule.apiGroups);
  const resource = oneOf(rule.resources);
  const namespace = oneOf(rule.namespaces);
  return (info) =>
    verb(info.verb) &&
    resource(info.subresource === '' ? info.resource : `${info.resource}/${info.subresource}`) &&
    group(info.group) &&
    (info.namespace === '' ? rule.clusterScope === true : namespace(info.namespace));
}

function pathTest(rule: NonResourcePolicyRule): Test<RequestInfo> {
  const verb = oneOf(rule.verbs);
  const paths = (rule.nonResourceURLs ?? []).map((path) => {
    const start = path.replace(/\*$/, '');
    return { path, prefix: start.endsWith('/') ? start : `${start}/` };
  });
  return (info) =>
    verb(info.verb) &&
    paths.some(({ path, prefix }) => path === '*' || path === info.path || info.path.startsWith(prefix));
}

/** Validation guarantees that `*` is the only entry of its list. */
function oneOf(values: readonly string[] | undefined | null): Test<string> {
  const all = new Set(values ?? []);
  return all.has('*') ? () => true : (value) => all.has(value);
}
