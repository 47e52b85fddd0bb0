import { type AuthorizerConfiguration, parseAuthorizationConfiguration } from '../../apiserver/authz/config.ts';
import { authorizerErrors } from '../../apiserver/authz/config-errors.ts';
import type { AuthorizationMode, AuthorizationWebhook } from '../../apiserver/composition/authorization.ts';
import { refuseFieldErrors } from '../../apiserver/scheme/config-file.ts';
import { readKubeconfig } from '../../apiserver/webhooks/kubeconfig-file.ts';
import { assert } from '../../base/assert.ts';
import { goDurationMs } from '../../base/go-duration.ts';
import { nodeFiles } from '../../io/node/files.ts';
import { readConfig, readWebhook } from '../config-file.ts';
import type { Settings } from '../settings.ts';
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
export function authorizationModes(settings: Settings): readonly (AuthorizationMode | AuthorizationWebhook)[] {
  if (settings.has(CONFIG)) return fromFile(settings);
  const modes = settings.get('authorization-mode');
  const chosen = modes.map((mode) => {
    if (mode === 'ABAC')
      throw new UsageError('--authorization-mode: "ABAC" is not supported', {
        setting: 'authorization-mode',
        item: mode,
      });
    if (mode === 'Webhook') return fromFlags(settings);
    const known = MODES.find((one) => one === mode);
    if (known === undefined)
      throw new UsageError(
        `--authorization-mode: "${mode}" is not a valid mode${suggestion(mode, [...MODES, 'Webhook'])}`,
        { setting: 'authorization-mode', item: mode },
      );
    return known;
  });
  if (new Set(modes).size < modes.length)
    throw new UsageError(`--authorization-mode: "${modes.join(',')}" has a mode more than once`, 'authorization-mode');
  if (modes.length === 0)
    throw new UsageError('--authorization-mode: at least one mode must be passed', 'authorization-mode');
  if (settings.has(WEBHOOK) && !modes.includes('Webhook'))
    throw new UsageError(`cannot specify --${WEBHOOK} without mode Webhook`, WEBHOOK);
  return chosen;
}

function fromFlags(settings: Settings): AuthorizationWebhook {
  if (!settings.has(WEBHOOK))
    throw new UsageError(`--authorization-mode: the mode Webhook needs --${WEBHOOK}`, 'authorization-mode');
  return {
    name: 'default',
    target: readWebhook(settings, WEBHOOK),
    version: reviewVersion(settings, 'authorization-webhook-version'),
    authorizedTtlMs: settings.get('authorization-webhook-cache-authorized-ttl'),
    unauthorizedTtlMs: settings.get('authorization-webhook-cache-unauthorized-ttl'),
    timeoutMs: 30_000,
    onFailure: 'no-opinion',
    matchConditions: [],
  };
}

function fromFile(settings: Settings): readonly (AuthorizationMode | AuthorizationWebhook)[] {
  const others = [
    'mode',
    'webhook-config-file',
    'webhook-version',
    'webhook-cache-authorized-ttl',
    'webhook-cache-unauthorized-ttl',
  ] as const;
  if (others.some((name) => settings.has(`authorization-${name}`)))
    throw new UsageError(
      `--${CONFIG} can not be specified when --authorization-mode or --authorization-webhook-* flags are defined`,
      CONFIG,
    );
  const { authorizers = [] } = readConfig(CONFIG, settings.get(CONFIG), (text) => {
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
    target: readConfig(CONFIG, path, (text) => readKubeconfig(text, path, nodeFiles.read)),
    version: rest.subjectAccessReviewVersion === 'v1' ? 'v1' : 'v1beta1',
    authorizedTtlMs: ttlMs(authorizedTTL, rest.cacheAuthorizedRequests),
    unauthorizedTtlMs: ttlMs(unauthorizedTTL, rest.cacheUnauthorizedRequests),
    timeoutMs: goDurationMs(rest.timeout) ?? 0,
    onFailure: rest.failurePolicy === 'Deny' ? 'deny' : 'no-opinion',
    matchConditions: (rest.matchConditions ?? []).map(({ expression }) => expression),
  };
}
