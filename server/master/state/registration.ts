import type { MasterAddress } from '../../../base/usage-report.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import type { MasterRecord } from './directory.ts';
import { fetchRecords, type Records, StoreRecord } from './store.ts';

/** The URL and the key prefix of a master's API server. */
export interface Registration {
  readonly apiUrl: string;
  readonly storePrefix: string;
  /** Where a restored cluster looks for this master. Release 0.3.0 omits it. */
  readonly clientUrl?: string;
}

/** Returns the registration that a master's directory implies. */
export const registrationOf = ({ apiUrl, clientUrl, shared }: MasterRecord): Registration => ({
  apiUrl,
  clientUrl,
  storePrefix: (shared['etcd-prefix'] ?? '/registry').replace(/\/+$/, ''),
});

/** By peer URL. The keys have no lease, so that the API server of a dead master stays known. */
export const REGISTRATIONS = new StoreRecord<Registration>('apiServers');

/** Returns the registrations by peer URL, including those of removed masters. Needs no quorum. Errors: StoreError. */
export const readRegistrations = async (kv: KvClient, call: CallOptions): Promise<ReadonlyMap<string, Registration>> =>
  registrationsIn(await fetchRecords(kv, [REGISTRATIONS], { ...call, serializable: true }));

/** Returns the usable registrations among some records. */
export const registrationsIn = (records: Records): ReadonlyMap<string, Registration> =>
  new Map([...REGISTRATIONS.allIn(records)].filter(([, { apiUrl }]) => URL.canParse(apiUrl)));

/** An API server. `isPortAssumed` is set if its master has not recorded its URL. */
export interface LocatedServer {
  readonly url: string;
  readonly master?: string;
  readonly isPortAssumed?: boolean;
}

/**
 * Returns the API server of each master. One that has not registered is assumed to use the port of another, unless they
 * share a host: the probe would then reach the wrong server, so the master is `unknown`.
 */
export function locateApiServers(
  members: readonly Member[],
  registrations: ReadonlyMap<string, Registration>,
): { readonly servers: readonly LocatedServer[]; readonly unknown: readonly string[] } {
  const masters = members
    .filter(({ name, isLearner }) => name !== '' && !isLearner)
    .map(({ name, peerURLs: [peerUrl = ''] }) => ({
      name,
      host: peerUrl.replace(/^\w+:\/\/|:\d+$/g, ''),
      url: registrations.get(peerUrl)?.apiUrl,
    }));
  const model = masters.find(({ url }) => url !== undefined)?.url;
  if (model === undefined) return { servers: [], unknown: [] };
  const servers = masters.flatMap(({ name: master, host, url }): readonly LocatedServer[] => {
    if (url !== undefined) return [{ url, master }];
    if (masters.filter((other) => other.host === host).length > 1) return [];
    return [{ url: `https://${host}:${new URL(model).port || 443}`, master, isPortAssumed: true }];
  });
  return {
    servers,
    unknown: masters.map(({ name }) => name).filter((name) => !servers.some(({ master }) => master === name)),
  };
}

/** Returns all masters with the URLs of their API servers. Needs no quorum. Errors: StoreError. */
export async function listMasters(
  kv: KvClient,
  own: MasterRecord,
  call: CallOptions,
): Promise<readonly MasterAddress[]> {
  const [{ members }, registrations] = await Promise.all([
    kv.memberList({ linearizable: false }, call),
    readRegistrations(kv, call),
  ]);
  const { servers, unknown } = locateApiServers(members, new Map(registrations).set(own.peerUrl, registrationOf(own)));
  return [
    ...servers.map(({ master: name = '', url }) => ({ name, url, ...(name === own.name && { isOwn: true }) })),
    ...unknown.map((name) => ({ name })),
  ];
}
