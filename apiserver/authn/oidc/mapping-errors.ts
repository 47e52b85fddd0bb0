import type { Environment } from '../../cel/environment.ts';
import { ExpressionError } from '../../cel/errors.ts';
import { parse } from '../../cel/parser.ts';
import { compileExpression } from '../../cel/program.ts';
import type { Node } from '../../cel/syntax.ts';
import { SyntaxProblem } from '../../cel/tokens.ts';
import { type FieldError, fieldDuplicate, fieldInvalid, fieldRequired } from '../../errors.ts';
import { dns1123Subdomain } from '../../scheme/names.ts';
import { ABOUT_CLAIMS, ABOUT_USER } from './claim-expressions.ts';
import type { ClaimMappings, JwtAuthenticator } from './config.ts';

/** The errors in the rules and mappings of an issuer. Source: apiserver apis/apiserver/validation/validation.go. */

type Rules = NonNullable<JwtAuthenticator['claimValidationRules']>;

/** With `mustHold`, the expression must be boolean. The values of other expressions are checked at run time. */
function expressionErrors(
  source: string,
  field: string,
  { about = ABOUT_CLAIMS, mustHold = false }: { readonly about?: Environment; readonly mustHold?: boolean } = {},
): readonly FieldError[] {
  if (source === '') return [];
  try {
    const { type } = compileExpression(source, about);
    return mustHold && type.kind !== 'bool' ? [fieldInvalid(field, source, 'must evaluate to bool')] : [];
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    return [fieldInvalid(field, source, error.explanation)];
  }
}

export function ruleErrors(rules: Rules, path: string): readonly FieldError[] {
  return rules.flatMap((rule, index) => {
    const { claim = '', requiredValue = '', expression = '', message = '' } = rule;
    const field = `${path}[${index}]`;
    const before = rules.slice(0, index);
    if (claim !== '' && expression !== '')
      return [fieldInvalid(field, claim, "claim and expression can't both be set")];
    if (claim === '' && expression === '') return [fieldRequired(field, 'claim or expression is required')];
    if (claim !== '')
      return [
        ...(message === ''
          ? []
          : [fieldInvalid(`${field}.message`, message, 'may not be specified when claim is set')]),
        ...(before.some((other) => other.claim === claim) ? [fieldDuplicate(`${field}.claim`, claim)] : []),
      ];
    return [
      ...(requiredValue === ''
        ? []
        : [fieldInvalid(`${field}.requiredValue`, requiredValue, 'may not be specified when expression is set')]),
      ...(before.some((other) => other.expression === expression)
        ? [fieldDuplicate(`${field}.expression`, expression)]
        : expressionErrors(expression, `${field}.expression`, { mustHold: true })),
    ];
  });
}

export function mappingErrors(mappings: ClaimMappings, rules: Rules, path: string): readonly FieldError[] {
  const { username, groups, uid, extra = [] } = mappings;
  const uidClaim = uid.claim ?? '';
  const uidExpression = uid.expression ?? '';
  const name = username.expression ?? '';
  const verified = [name, ...extra.map((one) => one.valueExpression), ...rules.map((rule) => rule.expression ?? '')];
  const unverified =
    'claims.email_verified must be used in claimMappings.username.expression or claimMappings.extra[*].valueExpression or claimValidationRules[*].expression when claims.email is used in claimMappings.username.expression';
  return [
    ...prefixedErrors(username, `${path}.username`, true),
    ...prefixedErrors(groups, `${path}.groups`, false),
    ...(uidClaim !== '' && uidExpression !== ''
      ? [fieldInvalid(`${path}.uid`, '', "claim and expression can't both be set")]
      : expressionErrors(uidExpression, `${path}.uid.expression`)),
    ...extra.flatMap((one, index) => extraErrors(one, `${path}.extra[${index}]`, extra.slice(0, index))),
    ...(usesClaim(name, 'email') && !verified.some((source) => usesClaim(source, 'email_verified'))
      ? [fieldInvalid(`${path}.username.expression`, name, unverified)]
      : []),
  ];
}

function prefixedErrors(
  { claim = '', expression = '', prefix }: ClaimMappings['username'],
  path: string,
  isRequired: boolean,
): readonly FieldError[] {
  if (claim !== '' && expression !== '') return [fieldInvalid(path, '', "claim and expression can't both be set")];
  if (expression !== '')
    return [
      ...(prefix === undefined
        ? []
        : [fieldInvalid(`${path}.prefix`, prefix, 'may not be specified when expression is set')]),
      ...expressionErrors(expression, `${path}.expression`),
    ];
  if (claim === '') return isRequired ? [fieldRequired(path, 'claim or expression is required')] : [];
  const why = 'prefix is required when claim is set. It can be set to an empty string to disable prefixing';
  return prefix === undefined ? [fieldRequired(`${path}.prefix`, why)] : [];
}

type Extra = NonNullable<ClaimMappings['extra']>;

function extraErrors({ key, valueExpression }: Extra[number], path: string, before: Extra): readonly FieldError[] {
  const field = `${path}.key`;
  const domain = key.split('/', 1)[0] ?? '';
  const isReserved = key.includes('/') && /(^|\.)(kubernetes|k8s)\.io$/.test(domain);
  const errors = [
    ...keyErrors(key, field),
    ...(key === key.toLowerCase() ? [] : [fieldInvalid(field, key, 'must be lowercase')]),
    ...(isReserved
      ? [fieldInvalid(field, key, 'k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use')]
      : []),
  ];
  if (before.some((other) => other.key === key)) return [...errors, fieldDuplicate(field, key)];
  if (valueExpression === '') return [...errors, fieldRequired(`${path}.valueExpression`, '')];
  return [...errors, ...expressionErrors(valueExpression, `${path}.valueExpression`)];
}

const PATH = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+";

/** Source: apimachinery util/validation IsDomainPrefixedPath. */
function keyErrors(key: string, field: string): readonly FieldError[] {
  if (key === '') return [fieldRequired(field, '')];
  const [, domain = '', path = ''] = /^([^/]*)\/(.*)$/s.exec(key) ?? [];
  if (domain === '' || path === '')
    return [fieldInvalid(field, key, 'must be a domain-prefixed path (such as "acme.io/foo")')];
  return [
    ...dns1123Subdomain(domain).map((text) => fieldInvalid(field, domain, text)),
    ...(new RegExp(`^${PATH}$`).test(path)
      ? []
      : [fieldInvalid(field, path, `Invalid path (regex used for validation is '${PATH}')`)]),
  ];
}

export function userRuleErrors(
  rules: NonNullable<JwtAuthenticator['userValidationRules']>,
  path: string,
): readonly FieldError[] {
  return rules.flatMap(({ expression }, index) => {
    const field = `${path}[${index}].expression`;
    if (expression === '') return [fieldRequired(field, '')];
    if (rules.slice(0, index).some((other) => other.expression === expression))
      return [fieldDuplicate(field, expression)];
    return expressionErrors(expression, field, { about: ABOUT_USER, mustHold: true });
  });
}

/**
 * Reports whether an expression reads `claims.NAME`. An invalid expression counts as not reading it, and is reported
 * elsewhere.
 */
function usesClaim(source: string, name: string): boolean {
  try {
    return source !== '' && selects(parse(source), name);
  } catch (error) {
    if (error instanceof SyntaxProblem || error instanceof ExpressionError) return false;
    throw error;
  }
}

function selects(node: Node | undefined, field: string): boolean {
  const any = (nodes: readonly (Node | undefined)[]): boolean => nodes.some((one) => selects(one, field));
  switch (node?.kind) {
    case 'select':
      if (node.field === field && node.operand.kind === 'name' && node.operand.name === 'claims') return true;
      return selects(node.operand, field);
    case 'call':
      return any([node.target, ...node.args]);
    case 'and':
    case 'or':
      return any(node.parts);
    case 'list':
      return any(node.items);
    case 'map':
      return any(node.entries.flatMap(({ key, value }) => [key, value]));
    case 'object':
      return any(node.fields.map(({ value }) => value));
    case 'fold':
      return any([node.range, node.filter, node.result]);
    case 'literal':
    case 'name':
    case undefined:
      return false;
  }
}
