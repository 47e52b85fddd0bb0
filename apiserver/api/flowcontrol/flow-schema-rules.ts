import {
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
} from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { labelName, subdomainName } from '../../scheme/names.ts';
import { same } from '../meta/rules.ts';
import type {
  FlowSchema,
  NonResourcePolicyRule,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
  Subject,
} from './flow-schema.ts';
import { mandatoryFlowSchema } from './mandatory.ts';

/** Source: Kubernetes pkg/apis/flowcontrol/validation. */

const VERBS = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'proxy', 'update', 'watch'];
const HIGHEST_PRECEDENCE = 10_000;

/** `shown`: the spec as error messages show it. */
export function validateFlowSchema({ metadata, spec }: FlowSchema, shown: () => unknown): readonly FieldError[] {
  const { name = '' } = metadata;
  const { matchingPrecedence: precedence, distinguisherMethod, priorityLevelConfiguration, rules = [] } = spec;
  const errors: FieldError[] = [];
  const wrong = (why: string) => errors.push(fieldInvalid('spec.matchingPrecedence', precedence, why));
  if (precedence <= 0) wrong('must be a positive value');
  if (precedence > HIGHEST_PRECEDENCE) wrong(`must not be greater than ${HIGHEST_PRECEDENCE}`);
  if (precedence === 1 && name !== 'exempt') wrong("only the schema named 'exempt' may have matchingPrecedence 1");
  if (distinguisherMethod !== undefined && !['ByNamespace', 'ByUser'].includes(distinguisherMethod.type)) {
    const found = { Type: distinguisherMethod.type };
    errors.push(fieldNotSupported('spec.distinguisherMethod.type', found, ['ByNamespace', 'ByUser']));
  }
  const level = priorityLevelConfiguration.name;
  const levelField = 'spec.priorityLevelConfiguration.name';
  if (level === '') errors.push(fieldRequired(levelField, 'must reference a priority level'));
  else errors.push(...subdomainName(level, false).map((text) => fieldInvalid(levelField, level, text)));
  errors.push(...rules.flatMap((rule, i) => validateRules(rule, `spec.rules[${i}]`)));
  const mandatory = mandatoryFlowSchema(name);
  if (mandatory !== undefined && !same(spec, mandatory))
    errors.push(fieldInvalid('spec', shown(), `spec of '${name}' must equal the fixed value`));
  return errors;
}

function validateRules(rule: PolicyRulesWithSubjects, field: string): readonly FieldError[] {
  const { resourceRules = [], nonResourceRules = [] } = rule;
  const subjects = rule.subjects ?? [];
  return [
    ...(subjects.length === 0 ? [fieldRequired(`${field}.subjects`, 'subjects must contain at least one value')] : []),
    ...subjects.flatMap((subject, i) => validateSubject(subject, `${field}.subjects[${i}]`)),
    ...(resourceRules.length + nonResourceRules.length === 0
      ? [fieldRequired(field, 'at least one of resourceRules and nonResourceRules has to be non-empty')]
      : []),
    ...resourceRules.flatMap((one, i) => validateResourceRule(one, `${field}.resourceRules[${i}]`)),
    ...nonResourceRules.flatMap((one, i) => validateNonResourceRule(one, `${field}.nonResourceRules[${i}]`)),
  ];
}

function validateSubject(subject: Subject, field: string): readonly FieldError[] {
  const { kind, user, group, serviceAccount } = subject;
  const parts = { ServiceAccount: ['serviceAccount'], User: ['user'], Group: ['group'] } as const;
  if (!Object.hasOwn(parts, kind))
    return [fieldNotSupported(`${field}.kind`, kind, ['Group', 'ServiceAccount', 'User'])];
  const own = parts[kind as keyof typeof parts][0];
  const errors: FieldError[] = [];
  if (subject[own] === undefined)
    errors.push(fieldRequired(`${field}.${own}`, `${own} is required when subject kind is '${kind}'`));
  else if (own === 'serviceAccount') {
    if (serviceAccount !== undefined) errors.push(...validateServiceAccount(serviceAccount, `${field}.${own}`));
  } else if ((own === 'user' ? user : group)?.name === '') errors.push(fieldRequired(`${field}.${own}.name`, ''));
  for (const [other, itsKind] of [
    ['serviceAccount', 'ServiceAccount'],
    ['user', 'User'],
    ['group', 'Group'],
  ] as const) {
    if (other !== own && subject[other] !== undefined)
      errors.push(fieldForbidden(`${field}.${other}`, `${other} is forbidden when subject kind is not '${itsKind}'`));
  }
  return errors;
}

function validateServiceAccount(
  { name, namespace }: NonNullable<Subject['serviceAccount']>,
  field: string,
): readonly FieldError[] {
  return [
    ...(name === '' ? [fieldRequired(`${field}.name`, '')] : []),
    ...(name === '' || name === '*'
      ? []
      : subdomainName(name, false).map((text) => fieldInvalid(`${field}.name`, name, text))),
    ...(namespace === ''
      ? [fieldRequired(`${field}.namespace`, 'must specify namespace for service account')]
      : labelName(namespace, false).map((text) => fieldInvalid(`${field}.namespace`, namespace, text))),
  ];
}

function validateVerbs(verbs: readonly string[], field: string): readonly FieldError[] {
  if (verbs.length === 0) return [fieldRequired(field, 'verbs must contain at least one value')];
  if (verbs.includes('*')) return aloneIfAll(verbs, field, 'verbs');
  return verbs.every((verb) => VERBS.includes(verb)) ? [] : [fieldNotSupported(field, verbs, VERBS)];
}

const aloneIfAll = (values: readonly string[], field: string, what: string): readonly FieldError[] =>
  values.length > 1 && values.includes('*')
    ? [fieldInvalid(field, values, `if '*' is present, must not specify other ${what}`)]
    : [];

function validateResourceRule(rule: ResourcePolicyRule, field: string): readonly FieldError[] {
  const verbs = rule.verbs ?? [];
  const apiGroups = rule.apiGroups ?? [];
  const resources = rule.resources ?? [];
  const namespaces = rule.namespaces ?? [];
  const needs = 'resource rules that are not cluster scoped must supply at least one namespace';
  return [
    ...validateVerbs(verbs, `${field}.verbs`),
    ...(apiGroups.length === 0
      ? [fieldRequired(`${field}.apiGroups`, 'resource rules must supply at least one api group')]
      : aloneIfAll(apiGroups, `${field}.apiGroups`, 'api groups')),
    ...(resources.length === 0
      ? [fieldRequired(`${field}.resources`, 'resource rules must supply at least one resource')]
      : aloneIfAll(resources, `${field}.resources`, 'resources')),
    ...(namespaces.length === 0 && rule.clusterScope !== true ? [fieldRequired(`${field}.namespaces`, needs)] : []),
    ...(namespaces.includes('*')
      ? aloneIfAll(namespaces, `${field}.namespaces`, 'namespaces')
      : namespaces.flatMap((namespace, i) => {
          const intro = "each member of this list must be '*' or a DNS-1123 label; ";
          return labelName(namespace, false).map((text) =>
            fieldInvalid(`${field}.namespaces[${i}]`, namespace, `${intro}${text}`),
          );
        })),
  ];
}

function validateNonResourceRule(rule: NonResourcePolicyRule, field: string): readonly FieldError[] {
  const urls = rule.nonResourceURLs ?? [];
  const at = `${field}.nonResourceURLs`;
  return [
    ...validateVerbs(rule.verbs ?? [], `${field}.verbs`),
    ...(urls.length === 0 ? [fieldRequired(at, 'nonResourceURLs must contain at least one value')] : []),
    ...(urls.includes('*')
      ? aloneIfAll(urls, at, 'non-resource URLs')
      : urls.flatMap((url, i) => {
          const why = urlProblem(url);
          return why === undefined ? [] : [fieldInvalid(`${at}[${i}]`, url, why)];
        })),
  ];
}

function urlProblem(url: string): string | undefined {
  if (url === '') return 'must not be empty';
  if (url === '/') return undefined;
  if (!url.startsWith('/')) return 'must start with slash';
  if (url.includes(' ')) return 'must not contain white-space';
  if (url.includes('//')) return 'must not contain double slash';
  const stars = url.split('*').length - 1;
  return stars > 1 || (stars === 1 && !url.endsWith('/*')) ? 'wildcard can only do suffix matching' : undefined;
}

/** The conditions of a FlowSchema and of a PriorityLevelConfiguration. */
export function validateFlowStatus(status: {
  readonly conditions?: readonly { readonly type?: string | undefined }[] | undefined;
}): readonly FieldError[] {
  const types = (status.conditions ?? []).map(({ type = '' }) => type);
  const isRepeated = repeats(types);
  return types.flatMap((type, i) => [
    ...(isRepeated[i] ? [fieldDuplicate(`status.conditions[${i}].type`, type)] : []),
    ...(type === '' ? [fieldRequired(`status.conditions[${i}].type`, '')] : []),
  ]);
}
