import type { Access } from '../../kube/access.ts';
import { Connections } from '../../kube/connections.ts';
import { probeReadiness } from '../../kube/ready.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { STATUS_LIMITS } from './limits.ts';
import type { ApiServerStatus } from './observation.ts';
import type { Registration } from './registration.ts';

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

/** Probes an API server. /readyz withholds the reasons, so the first failed check is requested by itself. */
export async function probeApiServer(
  server: ApiServer,
  { access, timeoutMs }: { readonly access: Access; readonly timeoutMs: number },
): Promise<ApiServerStatus> {
  const { url } = server;
  const connections = new Connections(access);
  try {
    const { state, problem } = await probeReadiness(connections, { url, timeoutMs });
    if (state === 'ready') return { ...server, ready: true, responds: true };
    const [, check] = /^failed checks: ([^,]+)/.exec(problem) ?? [];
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
