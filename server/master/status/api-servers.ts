import type { MasterAddress } from '../../../base/usage-report.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import type { Access } from '../../../kube-client/access.ts';
import { KubeClient } from '../../../kube-client/client.ts';
import { Connections } from '../../../kube-client/connections.ts';
import { probeReadiness } from '../../../kube-client/ready.ts';
import { askUsage, isReport } from '../../../kube-client/usage/ask.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import type { MasterRecord } from '../state/directory.ts';
import { type Registration, readRegistrations, registrationOf } from '../state/registration.ts';
import { STATUS_LIMITS } from './limits.ts';
import type { ApiServerStatus, NotChecked } from './observation.ts';

type ApiServer = Pick<ApiServerStatus, 'url' | 'master' | 'isPortAssumed'>;

/**
 * Returns the API server of each master. One that has not registered is assumed to use the port of another, unless they
 * share a host: the probe would then reach the wrong server, so the master is `unknown`.
 */
export function locateApiServers(
  members: readonly Member[],
  registrations: ReadonlyMap<string, Registration>,
): { readonly servers: readonly ApiServer[]; readonly unknown: readonly string[] } {
  const masters = members
    .filter(({ name, isLearner }) => name !== '' && !isLearner)
    .map(({ name, peerURLs: [peerUrl = ''] }) => ({
      name,
      host: peerUrl.replace(/^\w+:\/\/|:\d+$/g, ''),
      url: registrations.get(peerUrl)?.apiUrl,
    }));
  const model = masters.find(({ url }) => url !== undefined)?.url;
  if (model === undefined) return { servers: [], unknown: [] };
  const servers = masters.flatMap(({ name: master, host, url }): readonly ApiServer[] => {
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

interface ProbeOptions {
  readonly access: Access;
  readonly timeoutMs: number;
}

/** Probes an API server's readiness and shortages. Adds to `notChecked` if only the latter stay unknown. */
export async function observeApiServer(
  server: ApiServer,
  { notChecked, ...options }: ProbeOptions & { readonly notChecked: NotChecked[] },
): Promise<ApiServerStatus> {
  const { url, master = url } = server;
  const { access, timeoutMs } = options;
  const api = new KubeClient({ ...access, urls: [url] }, access);
  const [status, usage] = await Promise.all([
    probeApiServer(server, options),
    askUsage(api, { url, timeoutMs }).finally(() => api.close()),
  ]);
  if (isReport(usage)) return { ...status, shortages: usage.shortages };
  const failed = usage.state === 'unreachable' || usage.state === 'failed';
  if (status.responds) notChecked.push({ subject: `shortages of ${master}`, reason: usage.problem, failed });
  return status;
}

/** /readyz withholds the reasons, so the first failed check is requested by itself. */
async function probeApiServer(server: ApiServer, { access, timeoutMs }: ProbeOptions): Promise<ApiServerStatus> {
  const { url } = server;
  const connections = new Connections(access);
  try {
    const { state, problem, failedChecks = [] } = await probeReadiness(connections, { url, timeoutMs });
    if (state === 'ready') return { ...server, ready: true, responds: true };
    const [check] = failedChecks;
    const detail =
      check === undefined
        ? undefined
        : await connections.send({ url: `${url}/readyz/${check}`, timeoutMs }).catch(() => undefined);
    const reason = detail?.status === 500 && detail.text.replace(/^internal server error:|\s+/g, ' ').trim();
    const error = reason ? `${problem} (${reason.slice(0, STATUS_LIMITS.maxReasonChars)})` : problem;
    return { ...server, ready: false, responds: state !== 'down', error };
  } finally {
    connections.close();
  }
}
