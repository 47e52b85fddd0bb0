import type { Environment } from '../../cel/environment.ts';
import { RESERVED_WORDS } from '../../cel/types.ts';
import {
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
} from '../../errors.ts';
import { groupBy, repeats } from '../../scheme/lists.ts';
import { dns1035Label, dns1123Subdomain, pathSegment, qualifiedName, subdomainName } from '../../scheme/names.ts';
import { validateLabelSelector } from '../meta/label-selector.ts';
import { validateExpression, variableTypes } from './expression-rules.ts';
import { expressionTypes, type ObjectTypes } from './expression-types.ts';
import { validateMatchConditions } from './match-conditions.ts';
import type { MatchCondition, MatchResources, ParamKind, ParamRef, Variable } from './match-resources.ts';
import type { Mutation } from './mutating-admission-policy.ts';
import { FAILURE_POLICIES, oneOf, validateMatchResources } from './rules.ts';
import type { AuditAnnotation, Validation } from './validating-admission-policy.ts';

/**
 * Rules that mutating and validating policies and their bindings have in common. Source: Kubernetes
 * pkg/apis/admissionregistration/validation.
 */

export interface PolicySpec {
  readonly failurePolicy?: string | undefined;
  readonly paramKind?: ParamKind | undefined;
  readonly matchConstraints?: MatchResources | undefined;
  readonly matchConditions?: readonly MatchCondition[] | undefined;
  readonly variables?: readonly Variable[] | undefined;
}

const REASONS = ['Forbidden', 'Invalid', 'RequestEntityTooLarge'];
const PATCH_TYPES = ['ApplyConfiguration', 'JSONPatch'];
const MUTATING_OPERATIONS = ['*', 'CONNECT', 'CREATE', 'UPDATE'];
const IDENTIFIER = /^[_a-zA-Z][_a-zA-Z0-9]*$/;

/**
 * Validates the fields that both kinds of policy have. `matchConditions` false: the conditions are unchanged and are
 * not validated again.
 */
export function validatePolicySpec(
  spec: PolicySpec,
  options: { readonly matchConditions: boolean; readonly mutates: boolean },
): readonly FieldError[] {
  const { failurePolicy, paramKind, matchConstraints, matchConditions, variables = [] } = spec;
  const field = 'spec.matchConstraints';
  const wrongVariables = groupBy(
    variableTypes(variables, { params: paramKind !== undefined }).errors,
    (one) => one.field,
  );
  return [
    ...(failurePolicy === undefined ? [fieldRequired('spec.failurePolicy', '')] : []),
    ...oneOf(failurePolicy, FAILURE_POLICIES, 'spec.failurePolicy'),
    ...(paramKind === undefined ? [] : validateParamKind(paramKind, 'spec.paramKind')),
    ...(matchConstraints === undefined ? [fieldRequired(field, '')] : validateMatchResources(matchConstraints, field)),
    ...(matchConstraints !== undefined && (matchConstraints.resourceRules ?? []).length === 0
      ? [fieldRequired(`${field}.resourceRules`, '')]
      : []),
    ...(options.mutates ? mutableOperations(matchConstraints, field) : []),
    ...(options.matchConditions
      ? validateMatchConditions(matchConditions, 'spec.matchConditions', { params: paramKind !== undefined })
      : []),
    ...variables.flatMap((variable, i) => [
      ...validateVariable(variable, `spec.variables[${i}]`),
      ...(wrongVariables.get(`spec.variables[${i}].expression`) ?? []),
    ]),
  ];
}

/** A deleted object cannot be changed. */
export const mutableOperations = (match: MatchResources | undefined, field: string): readonly FieldError[] =>
  (match?.resourceRules ?? [])
    .flatMap(({ operations }) => operations ?? [])
    .flatMap((operation) => oneOf(operation, MUTATING_OPERATIONS, `${field}.resourceRules.operations`));

function validateParamKind({ apiVersion = '', kind = '' }: ParamKind, field: string): readonly FieldError[] {
  return [...validateApiVersion(apiVersion, `${field}.apiVersion`), ...validateKind(kind, `${field}.kind`)];
}

function validateApiVersion(apiVersion: string, field: string): readonly FieldError[] {
  if (apiVersion === '') return [fieldRequired(field, '')];
  const parts = apiVersion === '/' ? [''] : apiVersion.split('/');
  if (parts.length > 2) return [fieldInvalid(field, apiVersion, `unexpected GroupVersion string: ${apiVersion}`)];
  const version = parts.at(-1) ?? '';
  const group = parts.length === 2 ? (parts[0] ?? '') : '';
  const groupTexts = group === '' ? [] : dns1123Subdomain(group);
  const errors = groupTexts.length === 0 ? [] : [fieldInvalid(field, group, groupTexts.join(','))];
  if (version === '') return [...errors, fieldInvalid(field, apiVersion, 'version must be specified')];
  const texts = dns1035Label(version);
  return texts.length === 0 ? errors : [...errors, fieldInvalid(field, version, texts.join(','))];
}

function validateKind(kind: string, field: string): readonly FieldError[] {
  if (kind === '') return [fieldRequired(field, '')];
  const texts = dns1035Label(kind.toLowerCase());
  if (texts.length === 0) return [];
  return [fieldInvalid(field, kind, `may have mixed case, but should otherwise match: ${texts.join(',')}`)];
}

function validateVariable({ name, expression }: Variable, field: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (name.trim() === '') errors.push(fieldRequired(`${field}.name`, 'name is not specified'));
  else if (!IDENTIFIER.test(name) || RESERVED_WORDS.has(name))
    errors.push(fieldInvalid(`${field}.name`, name, 'must be a valid CEL identifier'));
  if (expression.trim() === '') errors.push(fieldRequired(`${field}.expression`, 'expression is not specified'));
  return errors;
}

/** Returns the variables of a policy's expressions. `known`: the types of the objects that it matches. */
export function policyTypes(
  { paramKind, variables = [] }: PolicySpec,
  { patches = false, ...known }: Partial<ObjectTypes> & { readonly patches?: boolean } = {},
): Environment {
  const objects: ObjectTypes = { params: paramKind !== undefined, ...known };
  const own = variables.length === 0 ? {} : { variables: variableTypes(variables, objects).type };
  return expressionTypes({ ...objects, patches, ...own });
}

export function validateValidation(
  validation: Validation,
  field: string,
  environment: Environment,
): readonly FieldError[] {
  const { expression, message = '', messageExpression = '', reason } = validation;
  const errors: FieldError[] = [];
  if (expression.trim() === '') errors.push(fieldRequired(`${field}.expression`, 'expression is not specified'));
  errors.push(...validateExpression(expression, environment, ['bool'], { field: `${field}.expression` }));
  errors.push(
    ...validateExpression(messageExpression, withoutAuthorizer(environment), ['string'], {
      field: `${field}.messageExpression`,
    }),
  );
  if (messageExpression !== '' && messageExpression.trim() === '')
    errors.push(fieldInvalid(`${field}.messageExpression`, messageExpression, 'must be non-empty if specified'));
  if (message !== '' && message.trim() === '')
    errors.push(fieldInvalid(`${field}.message`, message, 'must be non-empty if specified'));
  else if (/[\n\r]/.test(message.trim()))
    errors.push(fieldInvalid(`${field}.message`, message, 'must not contain line breaks'));
  return [...errors, ...oneOf(reason, REASONS, `${field}.reason`)];
}

function withoutAuthorizer(environment: Environment): Environment {
  const { authorizer: _, 'authorizer.requestResource': __, ...variables } = environment.variables;
  return { ...environment, variables };
}

const MAX_ANNOTATIONS = 20;
const LONGEST_ANNOTATION_EXPRESSION = 5 * 1024;

export function validateAuditAnnotations(
  annotations: readonly AuditAnnotation[],
  policy: string,
  environment: Environment,
): readonly FieldError[] {
  const field = 'spec.auditAnnotations';
  const errors: FieldError[] = [];
  if (annotations.length > MAX_ANNOTATIONS)
    errors.push(fieldInvalid(field, annotations, `must not have more than ${MAX_ANNOTATIONS} auditAnnotations`));
  const isRepeated = repeats(annotations.map(({ key }) => key));
  for (const [i, { key, valueExpression }] of annotations.entries()) {
    const at = `${field}[${i}]`;
    if (policy === '') errors.push(fieldInvalid(`${at}.key`, key, 'requires metadata.name be non-empty'));
    else {
      const name = `${policy}/${key}`;
      errors.push(...qualifiedName(name).map((text) => fieldInvalid(`${at}.key`, name, text)));
    }
    const length = valueExpression.trim().length;
    if (length === 0) errors.push(fieldRequired(`${at}.valueExpression`, 'valueExpression is not specified'));
    else if (length > LONGEST_ANNOTATION_EXPRESSION)
      errors.push(
        fieldRequired(`${at}.valueExpression`, `must not exceed ${LONGEST_ANNOTATION_EXPRESSION} bytes in length`),
      );
    else {
      const place = { field: `${at}.valueExpression`, shown: valueExpression };
      errors.push(...validateExpression(valueExpression.trim(), environment, ['string', 'null_type'], place));
    }
    if (isRepeated[i]) errors.push(fieldDuplicate(`${at}.key`, key));
  }
  return errors;
}

export function validateMutation(mutation: Mutation, field: string, environment: Environment): readonly FieldError[] {
  const { patchType, applyConfiguration, jsonPatch } = mutation;
  if (patchType === '') return [fieldRequired(`${field}.patchType`, '')];
  if (!PATCH_TYPES.includes(patchType)) return [fieldNotSupported(`${field}.patchType`, patchType, PATCH_TYPES)];
  const isJson = patchType === 'JSONPatch';
  const [name, other] = isJson ? ['jsonPatch', 'applyConfiguration'] : ['applyConfiguration', 'jsonPatch'];
  const [wanted, unwanted] = isJson ? [jsonPatch, applyConfiguration] : [applyConfiguration, jsonPatch];
  const errors: FieldError[] = [];
  if (wanted === undefined)
    errors.push(fieldRequired(`${field}.${name}`, `must be specified when patchType is ${patchType}`));
  else if ((wanted.expression ?? '').trim() === '') errors.push(fieldRequired(`${field}.${name}.expression`, ''));
  const types = [isJson ? 'list(JSONPatch)' : 'Object'];
  const source = (wanted?.expression ?? '').trim();
  errors.push(...validateExpression(source, environment, types, { field: `${field}.${name}.expression` }));
  if (unwanted !== undefined)
    errors.push(
      fieldInvalid(`${field}.${other}`, `{${other}}`, `must not be specified when patchType is ${patchType}`),
    );
  return errors;
}

export interface BindingSpec {
  readonly policyName?: string | undefined;
  readonly paramRef?: ParamRef | undefined;
  readonly matchResources?: MatchResources | undefined;
}

export function validateBindingSpec({ policyName = '', paramRef, matchResources }: BindingSpec): readonly FieldError[] {
  const field = 'spec.policyName';
  return [
    ...(policyName === ''
      ? [fieldRequired(field, '')]
      : subdomainName(policyName, false).map((text) => fieldInvalid(field, policyName, text))),
    ...(paramRef === undefined ? [] : validateParamRef(paramRef, 'spec.paramRef')),
    ...validateMatchResources(matchResources, 'spec.matchResources'),
  ];
}

function validateParamRef(
  { name = '', selector, parameterNotFoundAction = '' }: ParamRef,
  field: string,
): readonly FieldError[] {
  const both = name !== '' && selector !== undefined;
  const exclusive = (at: string) => (both ? [fieldForbidden(at, 'name and selector are mutually exclusive')] : []);
  return [
    ...(name === '' ? [] : pathSegment(name, false).map((text) => fieldInvalid(`${field}.name`, name, text))),
    ...exclusive(`${field}.name`),
    ...validateLabelSelector(selector, `${field}.selector`),
    ...exclusive(`${field}.selector`),
    ...(name === '' && selector === undefined
      ? [fieldRequired(field, 'one of name or selector must be specified')]
      : []),
    ...(parameterNotFoundAction === ''
      ? [fieldRequired(`${field}.parameterNotFoundAction`, '')]
      : oneOf(parameterNotFoundAction, ['Deny', 'Allow'], `${field}.parameterNotFoundAction`)),
  ];
}

/** `apps/v1/Deployment`, as `kubectl get` shows the kind of a policy's parameters. */
export const paramKindText = (kind: ParamKind | undefined): string =>
  kind === undefined ? '<unset>' : `${kind.apiVersion ?? ''}/${kind.kind ?? ''}`;

export function paramRefText(ref: ParamRef | undefined): string {
  if (ref === undefined) return '<unset>';
  const { name = '', namespace = '', selector } = ref;
  if (name !== '') return `${namespace === '' ? '*' : namespace}/${name}`;
  return selector === undefined ? '<unset>' : goSelectorText(selector);
}

/** kube-apiserver prints this selector as its Go struct. */
function goSelectorText({ matchLabels = {}, matchExpressions = [] }: NonNullable<ParamRef['selector']>): string {
  const labels = Object.keys(matchLabels)
    .sort()
    .map((key) => `${key}: ${matchLabels[key]},`);
  const terms = matchExpressions.map(
    ({ key, operator, values = [] }) =>
      `LabelSelectorRequirement{Key:${key},Operator:${operator},Values:[${values.join(' ')}],},`,
  );
  return `&LabelSelector{MatchLabels:map[string]string{${labels.join('')}},MatchExpressions:[]LabelSelectorRequirement{${terms.join('')}},}`;
}
