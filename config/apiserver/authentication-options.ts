import {
  type AuthenticationConfiguration,
  parseAuthenticationConfiguration,
} from '../../apiserver/authn/oidc/config.ts';
import { configurationErrors } from '../../apiserver/authn/oidc/config-errors.ts';
import { SIGNING_ALGORITHMS } from '../../apiserver/authn/oidc/oidc-authenticator.ts';
import type { RemoteIdentitySettings } from '../../apiserver/composition/remote-identity.ts';
import { refuseFieldErrors } from '../../apiserver/scheme/config-file.ts';
import { certificatesOf } from '../../pki/pem.ts';
import { readConfig, readWebhook } from '../config-file.ts';
import { readPem } from '../files.ts';
import type { Settings } from '../settings.ts';
import { OIDC_SETTINGS } from '../table/authentication.ts';
import { invalidValue, UsageError } from '../usage-error.ts';

export interface AuthenticationSettings {
  /** Whether requests without credentials are system:anonymous, or the paths on which they are. */
  readonly anonymous: boolean | readonly string[];
  /** New nodes may authenticate with bootstrap tokens. */
  readonly bootstrapTokens: boolean;
  readonly remoteIdentity: RemoteIdentitySettings;
  /** Reads the issuers of --authentication-config again; absent without that flag. Errors: UsageError. */
  readonly rereadIssuers?: () => NonNullable<AuthenticationConfiguration['jwt']>;
}

/**
 * Reads and validates the authentication flags and their files. Errors: UsageError. Source: Kubernetes
 * pkg/kubeapiserver/options/authentication.go.
 */
export function authenticationSettings(settings: Settings, ownIssuers: readonly string[]): AuthenticationSettings {
  const webhook = tokenWebhook(settings);
  const bootstrapTokens = settings.get('enable-bootstrap-token-auth');
  const given = settings.names().filter((name) => name in OIDC_SETTINGS);
  if (!settings.has('authentication-config')) {
    const jwt = given.length === 0 ? undefined : oidcIssuer(settings, ownIssuers);
    const signingAlgorithms = algorithms(settings);
    return {
      anonymous: settings.get('anonymous-auth'),
      bootstrapTokens,
      remoteIdentity: { ...webhook, ...(jwt === undefined ? {} : { jwt: [jwt], signingAlgorithms }) },
    };
  }
  if (given.length > 0)
    throw new UsageError('--authentication-config and --oidc-* flags are mutually exclusive', 'authentication-config');
  const read = (): AuthenticationConfiguration => configuration(settings, ownIssuers);
  const { jwt = [], anonymous } = read();
  if (anonymous !== undefined && settings.has('anonymous-auth'))
    throw new UsageError(
      '--anonymous-auth cannot be set when anonymous field is configured in authentication configuration file',
      'anonymous-auth',
    );
  const paths = (anonymous?.conditions ?? []).map(({ path }) => path);
  const everywhere = anonymous?.enabled ?? settings.get('anonymous-auth');
  return {
    bootstrapTokens,
    anonymous: everywhere && paths.length > 0 ? paths : everywhere,
    remoteIdentity: { ...webhook, jwt },
    rereadIssuers: () => read().jwt ?? [],
  };
}

function configuration(settings: Settings, ownIssuers: readonly string[]): AuthenticationConfiguration {
  const flag = 'authentication-config';
  return readConfig(flag, settings.get(flag), (text) => {
    const found = parseAuthenticationConfiguration(text);
    refuseFieldErrors(configurationErrors(found, ownIssuers));
    return found;
  });
}

type Jwt = NonNullable<AuthenticationConfiguration['jwt']>[number];

function oidcIssuer(settings: Settings, ownIssuers: readonly string[]): Jwt {
  const url = settings.get('oidc-issuer-url');
  const clientId = settings.get('oidc-client-id');
  if (url === '' || clientId === '')
    throw new UsageError(
      '--oidc-issuer-url and --oidc-client-id must be specified together when any --oidc-* flags are set',
      'oidc-issuer-url',
    );
  const claim = settings.get('oidc-username-claim');
  const prefix = settings.get('oidc-username-prefix');
  const groups = settings.get('oidc-groups-claim');
  const caFile = settings.get('oidc-ca-file');
  const jwt: Jwt = {
    issuer: {
      url,
      audiences: [clientId],
      ...(caFile === ''
        ? {}
        : { certificateAuthority: certificatesOf(readPem(caFile, '--oidc-ca-file'), caFile, '--oidc-ca-file') }),
    },
    claimValidationRules: requiredClaims(settings),
    claimMappings: {
      username: { claim, prefix: prefix === '-' ? '' : prefix || (claim === 'email' ? '' : `${url}#`) },
      groups: groups === '' ? {} : { claim: groups, prefix: settings.get('oidc-groups-prefix') },
      uid: {},
    },
  };
  const [error] = configurationErrors({ apiVersion: '', kind: '', jwt: [jwt] }, ownIssuers);
  if (error !== undefined)
    throw new UsageError(`--oidc-*: invalid authentication configuration: ${error.field}: ${error.message}`);
  return jwt;
}

function requiredClaims(settings: Settings): NonNullable<Jwt['claimValidationRules']> {
  return settings.get('oidc-required-claim').map((pair) => {
    const at = pair.indexOf('=');
    if (at < 0) throw invalidValue('oidc-required-claim', pair, 'must be CLAIM=VALUE');
    return { claim: pair.slice(0, at).trim(), requiredValue: pair.slice(at + 1).trim() };
  });
}

function algorithms(settings: Settings): readonly string[] {
  const names = settings.get('oidc-signing-algs');
  const unknown = names.find((name) => !SIGNING_ALGORITHMS.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`--oidc-signing-algs: unsupported signing alg: "${unknown}"`, {
      setting: 'oidc-signing-algs',
      item: unknown,
    });
  return names;
}

function tokenWebhook(settings: Settings): Pick<RemoteIdentitySettings, 'tokenWebhook'> {
  const flag = 'authentication-token-webhook-config-file';
  if (!settings.has(flag)) return {};
  return {
    tokenWebhook: {
      target: readWebhook(settings, flag),
      version: reviewVersion(settings, 'authentication-token-webhook-version'),
      cacheTtlMs: settings.get('authentication-token-webhook-cache-ttl'),
    },
  };
}

/** Returns the review API version that a flag selects. Errors: UsageError. */
export function reviewVersion(
  settings: Settings,
  flag: `${'authentication-token' | 'authorization'}-webhook-version`,
): 'v1' | 'v1beta1' {
  const version = settings.get(flag);
  if (version === 'v1' || version === 'v1beta1') return version;
  throw new UsageError(
    `--${flag}: unsupported webhook version "${version}", supported versions are "v1", "v1beta1"`,
    flag,
  );
}
