import { isAbsolute } from 'node:path';
import { goDurationMs } from '../../base/go-duration.ts';
import { ExpressionError } from '../cel/errors.ts';
import { compileExpression } from '../cel/program.ts';
import { resultText } from '../cel/types.ts';
import {
  type FieldError,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooMany,
} from '../errors.ts';
import { dns1123Subdomain } from '../scheme/names.ts';
import type { AuthorizationConfiguration, AuthorizerConfiguration, WebhookConfiguration } from './config.ts';
import { ABOUT_REVIEW } from './review-type.ts';

const TYPES = ['AlwaysAllow', 'AlwaysDeny', 'Node', 'RBAC', 'Webhook'];
const MAX_CONDITIONS = 64;
const MAX_TIMEOUT_MS = 30_000;

/** Returns the errors of a configuration. Source: apiserver apis/apiserver/validation/validation.go. */
export function authorizerErrors({ authorizers = [] }: AuthorizationConfiguration): readonly FieldError[] {
  if (authorizers.length === 0)
    return [fieldRequired('authorizers', 'at least one authorization mode must be defined')];
  return authorizers.flatMap((one, index) => errorsOf(one, `authorizers[${index}]`, authorizers.slice(0, index)));
}

function errorsOf(
  { type, name, webhook }: AuthorizerConfiguration,
  path: string,
  before: readonly AuthorizerConfiguration[],
): readonly FieldError[] {
  if (type === '') return [fieldRequired(`${path}.type`, '')];
  if (!TYPES.includes(type)) return [fieldNotSupported(`${path}.type`, type, TYPES)];
  if (type !== 'Webhook' && before.some((other) => other.type === type)) return [fieldDuplicate(`${path}.type`, type)];
  const faults = dns1123Subdomain(name);
  const field = `${path}.name`;
  const errors: FieldError[] = [];
  if (name === '') errors.push(fieldRequired(field, ''));
  else if (before.some((other) => other.name === name)) errors.push(fieldDuplicate(field, name));
  else if (faults.length > 0)
    errors.push(fieldInvalid(field, name, `authorizer name is invalid: ${faults.join(', ')}`));
  if (type !== 'Webhook')
    return webhook === undefined
      ? errors
      : [...errors, fieldInvalid(`${path}.webhook`, 'non-null', 'may only be specified when type=Webhook')];
  if (webhook === undefined) return [...errors, fieldRequired(`${path}.webhook`, 'required when type=Webhook')];
  return [...errors, ...webhookErrors(webhook, path)];
}

function webhookErrors(webhook: WebhookConfiguration, path: string): readonly FieldError[] {
  const { matchConditions = [], matchConditionSubjectAccessReviewVersion: seenVersion } = webhook;
  const oneOf = (field: string, value: string, known: readonly string[]): readonly FieldError[] => {
    if (value === '') return [fieldRequired(`${path}.${field}`, '')];
    return known.includes(value) ? [] : [fieldNotSupported(`${path}.${field}`, value, known)];
  };
  const unversioned =
    seenVersion === '' && matchConditions.length > 0
      ? [
          fieldRequired(
            `${path}.matchConditionSubjectAccessReviewVersion`,
            'required if match conditions are specified',
          ),
        ]
      : [];
  return [
    ...durationErrors(webhook.timeout, `${path}.timeout`, MAX_TIMEOUT_MS),
    ...durationErrors(webhook.authorizedTTL ?? '5m', `${path}.authorizedTTL`),
    ...durationErrors(webhook.unauthorizedTTL ?? '30s', `${path}.unauthorizedTTL`),
    ...oneOf('subjectAccessReviewVersion', webhook.subjectAccessReviewVersion, ['v1', 'v1beta1']),
    ...(seenVersion === '' ? unversioned : oneOf('matchConditionSubjectAccessReviewVersion', seenVersion, ['v1'])),
    ...oneOf('failurePolicy', webhook.failurePolicy, ['NoOpinion', 'Deny']),
    ...connectionErrors(webhook.connectionInfo, `${path}.connectionInfo`),
    ...conditionErrors(matchConditions, `${path}.matchConditions`),
  ];
}

function durationErrors(text: string, field: string, mostMs = Number.POSITIVE_INFINITY): readonly FieldError[] {
  if (text === '') return [fieldRequired(field, '')];
  const ms = goDurationMs(text);
  if (ms !== undefined && ms > 0 && ms <= mostMs) return [];
  return [fieldInvalid(field, text, mostMs === MAX_TIMEOUT_MS ? 'must be > 0s and <= 30s' : 'must be > 0s')];
}

function connectionErrors(
  { type, kubeConfigFile = '' }: WebhookConfiguration['connectionInfo'],
  path: string,
): readonly FieldError[] {
  if (type === '') return [fieldRequired(`${path}.type`, '')];
  // InClusterConfig is for other API servers: this one would call itself.
  if (type !== 'KubeConfigFile') return [fieldNotSupported(`${path}.type`, type, ['KubeConfigFile'])];
  const field = `${path}.kubeConfigFile`;
  if (kubeConfigFile === '') return [fieldRequired(field, '')];
  return isAbsolute(kubeConfigFile) ? [] : [fieldInvalid(field, kubeConfigFile, 'must be an absolute path')];
}

function conditionErrors(
  conditions: NonNullable<WebhookConfiguration['matchConditions']>,
  path: string,
): readonly FieldError[] {
  if (conditions.length > MAX_CONDITIONS) return [fieldTooMany(path, conditions.length, MAX_CONDITIONS)];
  return conditions.flatMap(({ expression }, index) => {
    const field = `${path}[${index}].expression`;
    if (expression.trim() === '') return [fieldRequired(field, '')];
    if (conditions.slice(0, index).some((other) => other.expression === expression))
      return [fieldDuplicate(field, expression)];
    try {
      const { type } = compileExpression(expression, ABOUT_REVIEW);
      if (type.kind === 'bool') return [];
      return [fieldInvalid(field, expression, `must evaluate to bool but got ${resultText(type)}`)];
    } catch (error) {
      if (!(error instanceof ExpressionError)) throw error;
      return [fieldInvalid(field, expression, error.explanation)];
    }
  });
}
