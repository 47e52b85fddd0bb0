import { type AuthorizerConfiguration, parseAuthorizationConfiguration } from '../../apiserver/authz/config.ts';
import { authorizerErrors } from '../../apiserver/authz/config-errors.ts';
import type { AuthorizationMode, AuthorizationWebhook } from '../../apiserver/composition/authorization.ts';
import { refuseFieldErrors } from '../../apiserver/scheme/config-file.ts';
import { readKubeconfig } from '../../apiserver/webhooks/kubeconfig-file.ts';
import { assert } from '../../base/assert.ts';
import { goDurationMs } from '../../base/go-duration.ts';
import { readConfig, readWebhook } from '../config-file.ts';
import type { FlagReader } from '../flag.ts';
import { suggestion } from '../suggest.ts';
import { UsageError } from '../usage-error.ts';
import { reviewVersion } from './authentication-options.ts';

const CONFIG = 'authorization-config';
const WEBHOOK = 'authorization-webhook-config-file';
const MODES: readonly AuthorizationMode[] = ['RBAC', 'AlwaysAllow', 'AlwaysDeny', 'Node'];

/**
 * Returns the authorizers in order, after reading and validating their files. Errors: UsageError. Source: Kubernetes
 * pkg/kubeapiserver/options/authorization.go.
 */
export function authorizationModes(flags: FlagReader): readonly (AuthorizationMode | AuthorizationWebhook)[] {
  if (flags.has(CONFIG)) return fromFile(flags);
  const modes = flags.list('authorization-mode');
  const chosen = modes.map((mode) => {
    if (mode === 'ABAC') throw new UsageError('--authorization-mode: "ABAC" is not supported');
    if (mode === 'Webhook') return fromFlags(flags);
    const known = MODES.find((one) => one === mode);
    if (known === undefined)
      throw new UsageError(
        `--authorization-mode: "${mode}" is not a valid mode${suggestion(mode, [...MODES, 'Webhook'])}`,
      );
    return known;
  });
  if (new Set(modes).size < modes.length)
    throw new UsageError(`--authorization-mode: "${modes.join(',')}" has a mode more than once`);
  if (modes.length === 0) throw new UsageError('--authorization-mode: at least one mode must be passed');
  if (flags.has(WEBHOOK) && !modes.includes('Webhook'))
    throw new UsageError(`cannot specify --${WEBHOOK} without mode Webhook`);
  return chosen;
}

function fromFlags(flags: FlagReader): AuthorizationWebhook {
  if (!flags.has(WEBHOOK)) throw new UsageError(`--authorization-mode: the mode Webhook needs --${WEBHOOK}`);
  return {
    name: 'default',
    target: readWebhook(flags, WEBHOOK),
    version: reviewVersion(flags, 'authorization-webhook-version'),
    authorizedTtlMs: flags.durationMs('authorization-webhook-cache-authorized-ttl'),
    unauthorizedTtlMs: flags.durationMs('authorization-webhook-cache-unauthorized-ttl'),
    timeoutMs: 30_000,
    onFailure: 'no-opinion',
    matchConditions: [],
  };
}

function fromFile(flags: FlagReader): readonly (AuthorizationMode | AuthorizationWebhook)[] {
  const others = [
    'mode',
    'webhook-config-file',
    'webhook-version',
    'webhook-cache-authorized-ttl',
    'webhook-cache-unauthorized-ttl',
  ];
  if (others.some((name) => flags.has(`authorization-${name}`)))
    throw new UsageError(
      `--${CONFIG} can not be specified when --authorization-mode or --authorization-webhook-* flags are defined`,
    );
  const { authorizers = [] } = readConfig(CONFIG, flags.text(CONFIG), (text) => {
    const found = parseAuthorizationConfiguration(text);
    refuseFieldErrors(authorizerErrors(found));
    return found;
  });
  return authorizers.map((one) => MODES.find((mode) => mode === one.type) ?? webhookOf(one));
}

function webhookOf({ name, type, webhook }: AuthorizerConfiguration): AuthorizationWebhook {
  assert(webhook !== undefined, `an authorizer of type ${type} was found to have a webhook`);
  const { authorizedTTL = '5m', unauthorizedTTL = '30s', ...rest } = webhook;
  const path = rest.connectionInfo.kubeConfigFile ?? '';
  const ttlMs = (text: string, isKept = true): number => (isKept ? (goDurationMs(text) ?? 0) : 0);
  return {
    name,
    target: readConfig(CONFIG, path, (text) => readKubeconfig(text, path)),
    version: rest.subjectAccessReviewVersion === 'v1' ? 'v1' : 'v1beta1',
    authorizedTtlMs: ttlMs(authorizedTTL, rest.cacheAuthorizedRequests),
    unauthorizedTtlMs: ttlMs(unauthorizedTTL, rest.cacheUnauthorizedRequests),
    timeoutMs: goDurationMs(rest.timeout) ?? 0,
    onFailure: rest.failurePolicy === 'Deny' ? 'deny' : 'no-opinion',
    matchConditions: (rest.matchConditions ?? []).map(({ expression }) => expression),
  };
}
