import { KINDS } from '../../apiserver/api/kinds.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { urlFault, withoutSlash } from '../flag.ts';
import type { Settings } from '../settings.ts';
import { UsageError } from '../usage-error.ts';

/** The meaning of --etcd-servers-overrides. */
export interface StoreOverrides {
  /** One for each distinct set of servers, in the order of the flag. */
  readonly stores: readonly { readonly endpoints: readonly string[]; readonly kinds: readonly ResourceDefinition[] }[];
  /** The names that select no stored built-in resource. kube-apiserver ignores them too. */
  readonly ignored: readonly string[];
}

const FLAG = 'etcd-servers-overrides';

/**
 * Parses GROUP/RESOURCE#URL;URL,... A resource takes precedence over GROUP/*, and a later entry over an earlier one.
 * Source: apiserver pkg/server/options (ParseEtcdServersOverrides) and pkg/server/storage. Errors: UsageError.
 */
export function storeOverrides(settings: Settings): StoreOverrides {
  const servers = new Map(settings.get(FLAG).map(entryOf));
  const used = new Set<string>();
  const stores = new Map<string, { readonly endpoints: readonly string[]; readonly kinds: ResourceDefinition[] }>();
  const keyOf = (endpoints: readonly string[]): string => endpoints.toSorted().join();
  for (const endpoints of servers.values())
    if (!stores.has(keyOf(endpoints))) stores.set(keyOf(endpoints), { endpoints, kinds: [] });
  for (const kind of servers.size === 0 ? [] : KINDS.filter(({ stored }) => stored)) {
    const group = kind.storageGroup ?? kind.group;
    const name = [`${group}/${kind.plural}`, `${group}/*`].find((each) => servers.has(each));
    if (name === undefined) continue;
    used.add(name);
    stores.get(keyOf(servers.get(name) ?? []))?.kinds.push(kind);
  }
  return {
    stores: [...stores.values()].filter(({ kinds }) => kinds.length > 0),
    ignored: [...servers.keys()].filter((name) => !used.has(name)),
  };
}

function entryOf(text: string): readonly [name: string, endpoints: readonly string[]] {
  const [, name, servers = ''] = /^([^/#]*\/[^/#]*)#([^#]*)$/.exec(text) ?? [];
  const endpoints = servers.split(';').map((url) => url.trim());
  if (name === undefined || endpoints.includes(''))
    throw new UsageError(
      `--${FLAG} invalid, must be of format: group/resource#servers, where servers are URLs, semicolon separated`,
      FLAG,
    );
  for (const url of endpoints) {
    const fault = urlFault(url);
    if (fault !== undefined) throw new UsageError(`invalid server for ${name} in --${FLAG}: ${fault}`, FLAG);
  }
  return [name, endpoints.map(withoutSlash)];
}
