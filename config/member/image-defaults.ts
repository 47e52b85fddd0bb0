/** The defaults of the container image. They cannot be ETCD_ variables, because those would conflict with flags. */

import { boolOf } from '../flag.ts';
import type { Settings } from '../settings.ts';
import type { FileSettings, Notice } from '../settings-file.ts';
import { UsageError } from '../usage-error.ts';
import type { Input } from '../values.ts';
import { isWildcard } from './exposure.ts';
import type { Environment } from './image-sources.ts';
import { CLIENT_TLS, hasHttps } from './tls-options.ts';

const WITHOUT_V2: Notice = {
  level: 'warn',
  message: 'flag without effect',
  fields: { flag: 'enable-v2', why: "etcd's v2 store is not implemented" },
};

/** Replaces a request for the v2 API with a warning. Many compose files have one for clients that have long used v3. */
export function withoutV2({ inputs, notices }: FileSettings): FileSettings {
  const enablesV2 = ({ name, text }: Input): boolean => name === 'enable-v2' && boolOf(text) === true;
  return {
    inputs: inputs.filter((input) => !enablesV2(input)),
    notices: [...notices, ...(inputs.some(enablesV2) ? [WITHOUT_V2] : [])],
  };
}

/**
 * Adds the defaults, apart from the data directory. With its own configuration (`isConfigured`), Bitnami's image listens
 * on localhost unless that says otherwise. Errors: UsageError if a store that asks for TLS would serve without it.
 */
export function withImageDefaults(given: Settings, { isConfigured }: { readonly isConfigured: boolean }): Settings {
  // With an http URL that the user has chosen, etcd too only warns.
  if (isConfigured || !given.has('listen-client-urls')) given.check(() => assertTlsApplies(given));
  const settings = given.withDefaults({
    'declared-members': true,
    'listen-client-urls': isConfigured || asksForTls(given) ? undefined : ['http://0.0.0.0:2379'],
  });
  const listen = settings.get('listen-client-urls');
  if (!listen.some(isWildcard)) return settings;
  const host = ownHost(settings);
  const advertise = listen.filter(isWildcard).map((url) => url.replace(/(?<=\/\/).*(?=:\d+$)/, host));
  return settings.withDefaults({ 'advertise-client-urls': [...new Set(advertise)] });
}

/** Reports whether the image's default, and no choice of the user, would serve the network without credentials. */
export const isOpenByDefault = (given: Settings, settings: Settings, environment: Environment): boolean =>
  !given.has('listen-client-urls') &&
  settings.get('listen-client-urls').some(isWildcard) &&
  !settings.given('root-password-file') &&
  !environment['ALLOW_NONE_AUTHENTICATION'];

const asksForTls = (settings: Settings): (typeof CLIENT_TLS)[number] | undefined =>
  CLIENT_TLS.find((name) => settings.get(name));

function assertTlsApplies(settings: Settings): void {
  const name = asksForTls(settings);
  const lists = ['listen-client-urls', 'listen-client-http-urls', 'listen-metrics-urls'] as const;
  if (name === undefined || hasHttps(lists.flatMap((list) => settings.get(list)))) return;
  throw new UsageError(`--${name} needs an https URL in --listen-client-urls, such as https://0.0.0.0:2379`, name);
}

/** Clients that read the member list can reach the host at which the other members reach this one. */
function ownHost(settings: Settings): string {
  const urls = settings.given('initial-advertise-peer-urls') ?? settings.get('listen-peer-urls');
  const hosts = urls.filter((url) => !isWildcard(url)).map((url) => new URL(url).hostname);
  return hosts.find((host) => host !== 'localhost' && host !== '') ?? '127.0.0.1';
}
