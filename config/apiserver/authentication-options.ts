import {
  type AuthenticationConfiguration,
  parseAuthenticationConfiguration,
} from '../../apiserver/authn/oidc/config.ts';
import { configurationErrors } from '../../apiserver/authn/oidc/config-errors.ts';
import { SIGNING_ALGORITHMS } from '../../apiserver/authn/oidc/oidc-authenticator.ts';
import type { RemoteIdentitySettings } from '../../apiserver/composition/remote-identity.ts';
import { certificatesOf } from '../../apiserver/pki/pem.ts';
import { refuseFieldErrors } from '../../apiserver/scheme/config-file.ts';
import { readConfig, readWebhook } from '../config-file.ts';
import { readPem } from '../files.ts';
import type { FlagReader } from '../flag.ts';
import { UsageError } from '../usage-error.ts';
import { IDENTITY_FLAGS } from './identity-flags.ts';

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
export function authenticationSettings(flags: FlagReader, ownIssuers: readonly string[]): AuthenticationSettings {
  const webhook = tokenWebhook(flags);
  const bootstrapTokens = flags.bool('enable-bootstrap-token-auth');
  const given = IDENTITY_FLAGS.filter(({ name }) => name.startsWith('oidc-') && flags.has(name));
  if (!flags.has('authentication-config')) {
    const jwt = given.length === 0 ? undefined : oidcIssuer(flags, ownIssuers);
    const signingAlgorithms = algorithms(flags);
    return {
      anonymous: flags.bool('anonymous-auth'),
      bootstrapTokens,
      remoteIdentity: { ...webhook, ...(jwt === undefined ? {} : { jwt: [jwt], signingAlgorithms }) },
    };
  }
  if (given.length > 0) throw new UsageError('--authentication-config and --oidc-* flags are mutually exclusive');
  const read = (): AuthenticationConfiguration => configuration(flags, ownIssuers);
  const { jwt = [], anonymous } = read();
  if (anonymous !== undefined && flags.has('anonymous-auth'))
    throw new UsageError(
      '--anonymous-auth cannot be set when anonymous field is configured in authentication configuration file',
    );
  const paths = (anonymous?.conditions ?? []).map(({ path }) => path);
  const everywhere = anonymous?.enabled ?? flags.bool('anonymous-auth');
  return {
    bootstrapTokens,
    anonymous: everywhere && paths.length > 0 ? paths : everywhere,
    remoteIdentity: { ...webhook, jwt },
    rereadIssuers: () => read().jwt ?? [],
  };
}

function configuration(flags: FlagReader, ownIssuers: readonly string[]): AuthenticationConfiguration {
  const flag = 'authentication-config';
  return readConfig(flag, flags.text(flag), (text) => {
    const found = parseAuthenticationConfiguration(text);
    refuseFieldErrors(configurationErrors(found, ownIssuers));
    return found;
  });
}

type Jwt = NonNullable<AuthenticationConfiguration['jwt']>[number];

function oidcIssuer(flags: FlagReader, ownIssuers: readonly string[]): Jwt {
  const [url, clientId] = [flags.text('oidc-issuer-url'), flags.text('oidc-client-id')];
  if (url === '' || clientId === '')
    throw new UsageError(
      '--oidc-issuer-url and --oidc-client-id must be specified together when any --oidc-* flags are set',
    );
  const claim = flags.text('oidc-username-claim');
  const prefix = flags.text('oidc-username-prefix');
  const groups = flags.text('oidc-groups-claim');
  const caFile = flags.text('oidc-ca-file');
  const jwt: Jwt = {
    issuer: {
      url,
      audiences: [clientId],
      ...(caFile === ''
        ? {}
        : { certificateAuthority: certificatesOf(readPem(caFile, '--oidc-ca-file'), caFile, '--oidc-ca-file') }),
    },
    claimValidationRules: requiredClaims(flags),
    claimMappings: {
      username: { claim, prefix: prefix === '-' ? '' : prefix || (claim === 'email' ? '' : `${url}#`) },
      groups: groups === '' ? {} : { claim: groups, prefix: flags.text('oidc-groups-prefix') },
      uid: {},
    },
  };
  const [error] = configurationErrors({ apiVersion: '', kind: '', jwt: [jwt] }, ownIssuers);
  if (error !== undefined)
    throw new UsageError(`--oidc-*: invalid authentication configuration: ${error.field}: ${error.message}`);
  return jwt;
}

function requiredClaims(flags: FlagReader): NonNullable<Jwt['claimValidationRules']> {
  const pairs = flags.text('oidc-required-claim').split('\n');
  return pairs
    .filter((pair) => pair !== '')
    .map((pair) => {
      const at = pair.indexOf('=');
      if (at < 0) throw new UsageError(`invalid value "${pair}" for --oidc-required-claim: must be CLAIM=VALUE`);
      return { claim: pair.slice(0, at).trim(), requiredValue: pair.slice(at + 1).trim() };
    });
}

function algorithms(flags: FlagReader): readonly string[] {
  const names = flags.list('oidc-signing-algs');
  const unknown = names.find((name) => !SIGNING_ALGORITHMS.includes(name));
  if (unknown !== undefined) throw new UsageError(`--oidc-signing-algs: unsupported signing alg: "${unknown}"`);
  return names;
}

function tokenWebhook(flags: FlagReader): Pick<RemoteIdentitySettings, 'tokenWebhook'> {
  const flag = 'authentication-token-webhook-config-file';
  if (!flags.has(flag)) return {};
  return {
    tokenWebhook: {
      target: readWebhook(flags, flag),
      version: reviewVersion(flags, 'authentication-token-webhook-version'),
      cacheTtlMs: flags.durationMs('authentication-token-webhook-cache-ttl'),
    },
  };
}

/** Returns the review API version that a flag selects. Errors: UsageError. */
export function reviewVersion(flags: FlagReader, flag: string): 'v1' | 'v1beta1' {
  const version = flags.text(flag);
  if (version === 'v1' || version === 'v1beta1') return version;
  throw new UsageError(`--${flag}: unsupported webhook version "${version}", supported versions are "v1", "v1beta1"`);
}
