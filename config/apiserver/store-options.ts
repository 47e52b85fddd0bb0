import type { ClientTls } from '../../etcd-client/channel.ts';
import { readClientTls } from '../files.ts';
import type { STORE_CONNECTION } from '../table/apiserver.ts';
import { invalidValue, UsageError } from '../usage-error.ts';
import type { Flags } from '../values.ts';

/** How to reach the store. */
export interface StoreSettings {
  readonly endpoints: readonly string[];
  readonly tls?: ClientTls;
  readonly prefersFirst?: boolean;
}

/** Reads the settings of the store connection. Errors: UsageError. */
export function storeSettings(settings: Flags<typeof STORE_CONNECTION>): StoreSettings {
  if (!settings.has('etcd-servers')) throw new UsageError('--etcd-servers must be specified', 'etcd-servers');
  const endpoints = settings.get('etcd-servers');
  const tls = storeTls(settings);
  return {
    endpoints,
    ...(settings.get('etcd-prefer-first') && { prefersFirst: true }),
    ...(Object.keys(tls).length === 0 ? {} : { tls }),
  };
}

export function storeTls(settings: Flags<typeof STORE_CONNECTION>): ClientTls {
  if (settings.has('etcd-certfile') !== settings.has('etcd-keyfile'))
    throw new UsageError('--etcd-certfile and --etcd-keyfile must be specified together', 'etcd-certfile');
  return readClientTls(settings, { ca: 'etcd-cafile', cert: 'etcd-certfile', key: 'etcd-keyfile' });
}

/** Returns --etcd-prefix without slashes at its end. Errors: UsageError. */
export function storePrefix(prefix: string): string {
  if (/^\/[\x21-\x7e]*$/.test(prefix) && prefix !== '/') return prefix.replace(/\/+$/, '');
  throw invalidValue('etcd-prefix', prefix, 'must begin with / and contain no whitespace');
}
