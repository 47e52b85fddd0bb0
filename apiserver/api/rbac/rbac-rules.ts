import { type FieldError, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { pathSegment, subdomainName } from '../../scheme/names.ts';
import type { Infer } from '../../scheme/shapes.ts';
import { type ColumnOf, column } from '../columns.ts';
import { validateLabelSelector } from '../meta/label-selector.ts';
import { same } from '../meta/rules.ts';
import type { aggregationRule, PolicyRule, RoleRef, Subject } from './rbac-shapes.ts';

/** Rules that roles and bindings share. Source: Kubernetes apis/rbac/validation. */
const RBAC_GROUP = 'rbac.authorization.k8s.io';

/** The fields that RoleBindings and ClusterRoleBindings share. */
interface Binding {
  readonly roleRef: RoleRef;
  readonly subjects?: Subject[] | undefined;
}

/** Validates the rules of a role, or of a cluster role. */
export const validateRules = (rules: readonly PolicyRule[] | null, namespaced: boolean): readonly FieldError[] =>
  (rules ?? []).flatMap((rule, i) => validateRule(rule, namespaced, `rules[${i}]`));

function validateRule(rule: PolicyRule, namespaced: boolean, field: string): readonly FieldError[] {
  const { verbs, apiGroups = [], resources = [], resourceNames = [], nonResourceURLs = [] } = rule;
  const errors: FieldError[] = [];
  if ((verbs ?? []).length === 0) errors.push(fieldRequired(`${field}.verbs`, 'verbs must contain at least one value'));
  if (nonResourceURLs.length > 0) {
    const refuse = (why: string): void => {
      errors.push(fieldInvalid(`${field}.nonResourceURLs`, nonResourceURLs, why));
    };
    if (namespaced) refuse('namespaced rules cannot apply to non-resource URLs');
    if (apiGroups.length + resources.length + resourceNames.length > 0) {
      refuse('rules cannot apply to both regular resources and non-resource URLs');
    }
    return errors;
  }
  if (apiGroups.length === 0) {
    errors.push(fieldRequired(`${field}.apiGroups`, 'resource rules must supply at least one api group'));
  }
  if (resources.length === 0) {
    errors.push(fieldRequired(`${field}.resources`, 'resource rules must supply at least one resource'));
  }
  return errors;
}

/** Validates the selectors of an aggregated ClusterRole. */
export function validateAggregation(rule: Infer<typeof aggregationRule> | undefined): readonly FieldError[] {
  if (rule === undefined) return [];
  const field = 'aggregationRule.clusterRoleSelectors';
  const { clusterRoleSelectors: selectors = [] } = rule;
  if (selectors.length === 0)
    return [fieldRequired(field, 'at least one clusterRoleSelector required if aggregationRule is non-nil')];
  return selectors.flatMap((selector, i) => {
    const errors = validateLabelSelector(selector, `${field}[${i}]`);
    return errors.length === 0 ? [] : [...errors, fieldInvalid(`${field}[${i}]`, null, 'invalid label selector.')];
  });
}

/** Fills in the API groups of the role and of users and groups. */
export function setBindingDefaults({ roleRef, subjects = [] }: Binding): void {
  roleRef.apiGroup ||= RBAC_GROUP;
  for (const subject of subjects) {
    if (subject.kind === 'User' || subject.kind === 'Group') subject.apiGroup ||= RBAC_GROUP;
  }
}

/** Validates the role and the subjects of a binding. */
export function validateBinding({ roleRef, subjects = [] }: Binding, namespaced: boolean): readonly FieldError[] {
  const errors: FieldError[] = [];
  const { apiGroup = '', kind, name } = roleRef;
  if (apiGroup !== RBAC_GROUP) errors.push(fieldNotSupported('roleRef.apiGroup', apiGroup, [RBAC_GROUP]));
  const kinds = namespaced ? ['Role', 'ClusterRole'] : ['ClusterRole'];
  if (!kinds.includes(kind)) errors.push(fieldNotSupported('roleRef.kind', kind, kinds));
  if (name === '') errors.push(fieldRequired('roleRef.name', ''));
  else for (const text of pathSegment(name, false)) errors.push(fieldInvalid('roleRef.name', name, text));
  errors.push(...subjects.flatMap((subject, i) => validateSubject(subject, namespaced, `subjects[${i}]`)));
  return errors;
}

/** A binding keeps its role: a user who may change the subjects must not change what they are granted. */
export const validateSameRole = ({ roleRef }: Binding, old: Binding): readonly FieldError[] =>
  same(roleRef, old.roleRef) ? [] : [fieldInvalid('roleRef', roleRef, 'cannot change roleRef')];

function validateSubject(subject: Subject, namespaced: boolean, field: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const { kind, name, apiGroup = '', namespace = '' } = subject;
  if (name === '') errors.push(fieldRequired(`${field}.name`, ''));
  switch (kind) {
    case 'ServiceAccount':
      if (name !== '') {
        for (const text of subdomainName(name, false)) errors.push(fieldInvalid(`${field}.name`, name, text));
      }
      if (apiGroup !== '') errors.push(fieldNotSupported(`${field}.apiGroup`, apiGroup, ['']));
      if (!namespaced && namespace === '') errors.push(fieldRequired(`${field}.namespace`, ''));
      break;
    case 'User':
    case 'Group':
      if (apiGroup !== RBAC_GROUP) errors.push(fieldNotSupported(`${field}.apiGroup`, apiGroup, [RBAC_GROUP]));
      break;
    default:
      errors.push(fieldNotSupported(`${field}.kind`, kind, ['ServiceAccount', 'User', 'Group']));
  }
  return errors;
}

/** `Role/name` or `ClusterRole/name`. */
export const roleColumn: ColumnOf<Binding> = column(
  'Role',
  'Kind and name of the granted role.',
  ({ roleRef }) => `${roleRef.kind}/${roleRef.name}`,
);

const subjectColumn = (name: string, description: string, kind: string): ColumnOf<Binding> =>
  column(name, description, ({ subjects = [] }) => namesOf(subjects, kind), { priority: 1 });

const namesOf = (subjects: readonly Subject[], wanted: string): string =>
  subjects
    .filter(({ kind }) => kind === wanted)
    .map(({ name, namespace = '' }) => (wanted === 'ServiceAccount' ? `${namespace}/${name}` : name))
    .join(', ');

/** The subjects of a binding, in wide output. */
export const subjectColumns = [
  subjectColumn('Users', 'Users that are granted the role.', 'User'),
  subjectColumn('Groups', 'Groups that are granted the role.', 'Group'),
  subjectColumn('ServiceAccounts', 'ServiceAccounts that are granted the role.', 'ServiceAccount'),
] as const;
