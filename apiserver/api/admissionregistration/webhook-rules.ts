import { type FieldError, fieldDuplicate, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { dns1035Label, dns1123Subdomain } from '../../scheme/names.ts';
import { validateLabelSelector } from '../meta/label-selector.ts';
import { same } from '../meta/rules.ts';
import { validateMatchConditions } from './match-conditions.ts';
import { defaultRules, FAILURE_POLICIES, MATCH_POLICIES, oneOf, REINVOCATION_POLICIES, validateRule } from './rules.ts';
import type { ValidatingWebhook } from './validating-webhook-configuration.ts';
import type { ServiceReference, WebhookClientConfig } from './webhook-client-config.ts';

/**
 * Rules that mutating and validating webhooks have in common. Source: Kubernetes
 * pkg/apis/admissionregistration/{v1,validation}.
 */

export type Webhook = ValidatingWebhook & { readonly reinvocationPolicy?: string | undefined };

interface Configuration {
  readonly webhooks?: readonly Webhook[] | undefined;
}

const REVIEW_VERSIONS = ['v1', 'v1beta1'];
const SIDE_EFFECTS = ['None', 'NoneOnDryRun', 'Some', 'Unknown'];
const NO_SIDE_EFFECTS = ['None', 'NoneOnDryRun'];

export function defaultWebhooks({ webhooks }: Configuration): void {
  for (const webhook of webhooks ?? []) {
    webhook.failurePolicy ??= 'Fail';
    webhook.matchPolicy ??= 'Equivalent';
    webhook.namespaceSelector ??= {};
    webhook.objectSelector ??= {};
    webhook.timeoutSeconds ??= 10;
    defaultRules(webhook.rules);
    if (webhook.clientConfig.service !== undefined) webhook.clientConfig.service.port ??= 443;
  }
}

/** Rules that were added after the API's release apply to an update only if the stored object satisfies them. */
export function validateWebhooks({ webhooks = [] }: Configuration, old?: Configuration): readonly FieldError[] {
  const before = old?.webhooks ?? [];
  const strict = {
    sideEffects: before.every(({ sideEffects }) => NO_SIDE_EFFECTS.includes(sideEffects ?? '')),
    reviewVersions: before.every(
      ({ admissionReviewVersions: versions }) =>
        versions === null || versions.length === 0 || versions.some((version) => REVIEW_VERSIONS.includes(version)),
    ),
    names: new Set(before.map(({ name }) => name)).size === before.length,
    matchConditions:
      old === undefined ||
      before.length !== webhooks.length ||
      webhooks.some(({ matchConditions }, i) => !same(matchConditions, before[i]?.matchConditions)),
    lenientSelectors: before.some(({ namespaceSelector, objectSelector }) =>
      [namespaceSelector, objectSelector].some((selector) => validateLabelSelector(selector, '').length > 0),
    ),
  };
  const isRepeated = repeats(webhooks.map(({ name }) => name));
  return webhooks.flatMap((webhook, i) => {
    const field = `webhooks[${i}]`;
    const errors = [
      ...validateWebhook(webhook, field, strict),
      ...validateReviewVersions(webhook.admissionReviewVersions ?? [], `${field}.admissionReviewVersions`, strict),
    ];
    if (strict.names && webhook.name !== '' && isRepeated[i])
      errors.push(fieldDuplicate(`${field}.name`, webhook.name));
    return errors;
  });
}

interface Strictness {
  readonly sideEffects: boolean;
  readonly reviewVersions: boolean;
  readonly matchConditions: boolean;
  readonly lenientSelectors: boolean;
}

function validateWebhook(webhook: Webhook, field: string, strict: Strictness): readonly FieldError[] {
  const { sideEffects, timeoutSeconds } = webhook;
  const allowed = strict.sideEffects ? NO_SIDE_EFFECTS : SIDE_EFFECTS;
  const selectors = { lenient: strict.lenientSelectors };
  return [
    ...qualifiedHost(webhook.name, `${field}.name`),
    ...(webhook.rules ?? []).flatMap((rule, i) => validateRule(rule, `${field}.rules[${i}]`)),
    ...oneOf(webhook.failurePolicy, FAILURE_POLICIES, `${field}.failurePolicy`),
    ...oneOf(webhook.matchPolicy, MATCH_POLICIES, `${field}.matchPolicy`),
    ...(sideEffects === undefined || sideEffects === null
      ? [fieldRequired(`${field}.sideEffects`, `must specify one of ${allowed.join(', ')}`)]
      : allowed.includes(sideEffects)
        ? []
        : [fieldNotSupported(`${field}.sideEffects`, sideEffects, allowed)]),
    ...(timeoutSeconds !== undefined && (timeoutSeconds > 30 || timeoutSeconds < 1)
      ? [fieldInvalid(`${field}.timeoutSeconds`, timeoutSeconds, 'the timeout value must be between 1 and 30 seconds')]
      : []),
    ...validateLabelSelector(webhook.namespaceSelector, `${field}.namespaceSelector`, selectors),
    ...validateLabelSelector(webhook.objectSelector, `${field}.objectSelector`, selectors),
    ...oneOf(webhook.reinvocationPolicy, REINVOCATION_POLICIES, `${field}.reinvocationPolicy`),
    ...validateClientConfig(webhook.clientConfig, `${field}.clientConfig`),
    ...(strict.matchConditions
      ? validateMatchConditions(webhook.matchConditions, `${field}.matchConditions`, { params: false })
      : []),
  ];
}

function qualifiedHost(name: string, field: string): readonly FieldError[] {
  if (name === '') return [fieldRequired(field, '')];
  const errors = dns1123Subdomain(name);
  if (errors.length > 0) return [fieldInvalid(field, name, errors.join(','))];
  if (name.split('.').length >= 3) return [];
  return [fieldInvalid(field, name, 'should be a domain with at least three segments separated by dots')];
}

function validateReviewVersions(
  versions: readonly string[],
  field: string,
  { reviewVersions: strict }: Strictness,
): readonly FieldError[] {
  const known = REVIEW_VERSIONS.join(', ');
  if (versions.length === 0) return [fieldRequired(field, `must specify one of ${known}`)];
  const isRepeated = repeats(versions);
  const errors = versions.flatMap((version, i) => {
    if (isRepeated[i]) return [fieldInvalid(`${field}[${i}]`, version, 'duplicate version')];
    return dns1035Label(version).map((text) => fieldInvalid(`${field}[${i}]`, version, text));
  });
  if (strict && !versions.some((version) => REVIEW_VERSIONS.includes(version)))
    errors.push(fieldInvalid(field, versions, `must include at least one of ${known}`));
  return errors;
}

/** Validates the address of a webhook: a URL or a Service, not both. */
export function validateClientConfig({ url, service }: WebhookClientConfig, field: string): readonly FieldError[] {
  if ((url === undefined) === (service === undefined))
    return [fieldRequired(field, 'exactly one of url or service is required')];
  if (url !== undefined) return validateWebhookUrl(url, `${field}.url`);
  return service === undefined ? [] : validateService(service, `${field}.service`);
}

const URL_FORM = '; desired format: https://host[/path]';

/** Source: apiserver pkg/util/webhook/validation.go. */
export function validateWebhookUrl(text: string, field: string): readonly FieldError[] {
  // Split by RFC 3986, because URL() would reject or normalize input that Go's parser accepts unchanged.
  const [, scheme = '', authority = '', query, fragment] =
    /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(?:\/\/([^/?#]*))?[^?#]*(?:\?([^#]*))?(?:#(.*))?$/s.exec(text) ?? [];
  const errors: FieldError[] = [];
  const at = authority.lastIndexOf('@');
  const host = authority.slice(at + 1);
  const why = urlProblem(text, host);
  if (why !== undefined)
    return [fieldRequired(field, `url must be a valid URL: parse ${JSON.stringify(text)}: ${why}${URL_FORM}`)];
  if (scheme.toLowerCase() !== 'https')
    errors.push(fieldInvalid(field, scheme.toLowerCase(), `'https' is the only allowed URL scheme${URL_FORM}`));
  if (host === '') errors.push(fieldInvalid(field, '', `host must be specified${URL_FORM}`));
  if (at >= 0) errors.push(fieldInvalid(field, authority.slice(0, at), 'user information is not permitted in the URL'));
  if (fragment !== undefined && fragment !== '')
    errors.push(fieldInvalid(field, fragment, 'fragments are not permitted in the URL'));
  if (query !== undefined && query !== '')
    errors.push(fieldInvalid(field, query, 'query parameters are not permitted in the URL'));
  return errors;
}

function urlProblem(text: string, host: string): string | undefined {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for.
  if (/[\u0000-\u001f\u007f]/.test(text)) return 'net/url: invalid control character in URL';
  if (text.startsWith(':')) return 'missing protocol scheme';
  if (/^[^/?#]*:/.test(text) && !/^[A-Za-z][A-Za-z0-9+.-]*:/.test(text))
    return 'first path segment in URL cannot contain colon';
  const port = /^(?:\[[^\]]*\]|[^:]*):(.*)$/.exec(host)?.[1];
  if (port !== undefined && !/^\d*$/.test(port)) return `invalid port ${JSON.stringify(`:${port}`)} after host`;
  // The client's URL() would end the host at a backslash and decode escapes in it, and so call another host.
  const [odd] = /[ <>"\\^`{|}]/.exec(host) ?? [];
  if (odd !== undefined) return `invalid character ${JSON.stringify(odd)} in host name`;
  const broken = (/%(?!25)[0-7][0-9A-Fa-f]/.exec(host) ?? /%(?![0-9A-Fa-f]{2}).{0,2}/.exec(text))?.[0];
  return broken === undefined ? undefined : `invalid URL escape ${JSON.stringify(broken)}`;
}

function validateService({ name, namespace, port = 0, path }: ServiceReference, field: string): readonly FieldError[] {
  return [
    // kube-apiserver swaps the two: it reports a missing namespace as a missing name.
    ...(namespace === '' ? [fieldRequired(`${field}.name`, '')] : []),
    ...(name === '' ? [fieldRequired(`${field}.namespace`, '')] : []),
    ...(port < 1 || port > 65535
      ? [fieldInvalid(`${field}.port`, port, 'port is not valid: must be between 1 and 65535, inclusive')]
      : []),
    ...(path === undefined ? [] : validatePath(path, `${field}.path`)),
  ];
}

function validatePath(path: string, field: string): readonly FieldError[] {
  if (path === '/' || path === '') return [];
  if (path === '//') return [fieldInvalid(field, path, 'segment[0] may not be empty')];
  const errors = path.startsWith('/') ? [] : [fieldInvalid(field, path, "must start with a '/'")];
  const steps = path.slice(1).replace(/\/$/, '').split('/');
  for (const [i, step] of steps.entries()) {
    const texts =
      step === '' ? [`segment[${i}] may not be empty`] : dns1123Subdomain(step).map((text) => `segment[${i}]: ${text}`);
    errors.push(...texts.map((text) => fieldInvalid(field, path, text)));
  }
  return errors;
}
