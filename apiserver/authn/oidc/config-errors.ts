import { X509Certificate } from 'node:crypto';
import { pemBlocks } from '../../../base/pem.ts';
import { type FieldError, fieldDuplicate, fieldInvalid, fieldRequired, fieldTooMany } from '../../errors.ts';
import type { AuthenticationConfiguration, JwtAuthenticator } from './config.ts';
import { mappingErrors, ruleErrors, userRuleErrors } from './mapping-errors.ts';

const MAX_ISSUERS = 64;

/**
 * Returns the errors in a configuration. `ownIssuers`: those of service-account tokens, which no other may have.
 * Source: apiserver apis/apiserver/validation/validation.go.
 */
export function configurationErrors(
  { jwt = [], anonymous }: AuthenticationConfiguration,
  ownIssuers: readonly string[],
): readonly FieldError[] {
  if (jwt.length > MAX_ISSUERS) return [fieldTooMany('jwt', jwt.length, MAX_ISSUERS)];
  const repeated = (value: string, index: number, of: (one: JwtAuthenticator) => string): boolean =>
    value !== '' && jwt.slice(0, index).some((other) => of(other) === value);
  const urlOf = ({ issuer }: JwtAuthenticator): string => issuer.url;
  const discoveryOf = ({ issuer }: JwtAuthenticator): string => issuer.discoveryURL ?? '';
  return [
    ...jwt.flatMap((one, index) => {
      const path = `jwt[${index}]`;
      return [
        ...jwtErrors(one, path, ownIssuers),
        ...(repeated(urlOf(one), index, urlOf) ? [fieldDuplicate(`${path}.issuer.url`, urlOf(one))] : []),
        ...(repeated(discoveryOf(one), index, discoveryOf)
          ? [fieldDuplicate(`${path}.issuer.discoveryURL`, discoveryOf(one))]
          : []),
      ];
    }),
    ...(anonymous?.enabled === false && (anonymous.conditions ?? []).length > 0
      ? [
          fieldInvalid(
            'anonymous.conditions',
            anonymous.conditions,
            'enabled should be set to true when conditions are defined',
          ),
        ]
      : []),
  ];
}

function jwtErrors(one: JwtAuthenticator, path: string, ownIssuers: readonly string[]): readonly FieldError[] {
  const rules = one.claimValidationRules ?? [];
  return [
    ...issuerErrors(one.issuer, `${path}.issuer`, ownIssuers),
    ...ruleErrors(rules, `${path}.claimValidationRules`),
    ...mappingErrors(one.claimMappings, rules, `${path}.claimMappings`),
    ...userRuleErrors(one.userValidationRules ?? [], `${path}.userValidationRules`),
  ];
}

function issuerErrors(
  issuer: JwtAuthenticator['issuer'],
  path: string,
  ownIssuers: readonly string[],
): readonly FieldError[] {
  const { url, discoveryURL = '', certificateAuthority = '', egressSelectorType = '' } = issuer;
  const bare = (text: string): string => text.replace(/\/+$/, '');
  return [
    ...(url === '' ? [fieldRequired(`${path}.url`, '')] : urlErrors(url, `${path}.url`, ownIssuers)),
    ...(discoveryURL !== '' && bare(url) === bare(discoveryURL)
      ? [fieldInvalid(`${path}.discoveryURL`, discoveryURL, 'discoveryURL must be different from URL')]
      : []),
    ...(discoveryURL === '' ? [] : urlErrors(discoveryURL, `${path}.discoveryURL`, [])),
    ...audienceErrors(issuer, path),
    ...(certificateAuthority === '' || isBundle(certificateAuthority)
      ? []
      : [
          fieldInvalid(
            `${path}.certificateAuthority`,
            '<omitted>',
            'data does not contain any valid RSA or ECDSA certificates',
          ),
        ]),
    ...(egressSelectorType === ''
      ? []
      : [fieldInvalid(`${path}.egressSelectorType`, egressSelectorType, 'egress selectors are not supported')]),
  ];
}

function urlErrors(url: string, path: string, disallowed: readonly string[]): readonly FieldError[] {
  const list = [...disallowed].sort().join(' ');
  const own = disallowed.includes(url)
    ? [fieldInvalid(path, url, `URL must not overlap with disallowed issuers: [${list}]`)]
    : [];
  if (!URL.canParse(url)) return [...own, fieldInvalid(path, url, 'is not a URL')];
  const { protocol, username, password, search, hash } = new URL(url);
  const hasSecret = username + password !== '';
  const errorIf = (isWrong: boolean, why: string): readonly FieldError[] =>
    isWrong ? [fieldInvalid(path, hasSecret ? '<omitted>' : url, why)] : [];
  return [
    ...own,
    ...errorIf(protocol !== 'https:', 'URL scheme must be https'),
    ...errorIf(hasSecret, 'URL must not contain a username or password'),
    ...errorIf(search !== '', 'URL must not contain a query'),
    ...errorIf(hash !== '', 'URL must not contain a fragment'),
  ];
}

function audienceErrors(
  { audiences = [], audienceMatchPolicy: policy = '' }: JwtAuthenticator['issuer'],
  path: string,
): readonly FieldError[] {
  const field = `${path}.audiences`;
  if (audiences.length === 0) return [fieldRequired(field, `at least one ${field} is required`)];
  const wrongPolicy =
    audiences.length > 1
      ? policy !== 'MatchAny' && 'audienceMatchPolicy must be MatchAny for multiple audiences'
      : !['', 'MatchAny'].includes(policy) && 'audienceMatchPolicy must be empty or MatchAny for single audience';
  return [
    ...audiences.flatMap((audience, index) => [
      ...(audience === '' ? [fieldRequired(`${field}[${index}]`, '')] : []),
      ...(audiences.indexOf(audience) < index ? [fieldDuplicate(`${field}[${index}]`, audience)] : []),
    ]),
    ...(wrongPolicy === false ? [] : [fieldInvalid(`${path}.audienceMatchPolicy`, policy, wrongPolicy)]),
  ];
}

function isBundle(pem: string): boolean {
  try {
    const blocks = pemBlocks(pem).filter(({ label }) => label === 'CERTIFICATE');
    for (const block of blocks) new X509Certificate(block.pem);
    return blocks.length > 0;
  } catch {
    return false;
  }
}
