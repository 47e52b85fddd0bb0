import type { Access } from '../../kube-client/access.ts';
import { startBalancer } from '../../server/balance/balancer.ts';
import { Monitor } from '../../server/balance/monitor.ts';
import { Servers } from '../../server/balance/servers.ts';

/** Starts the balancer of a local cluster, in the supervisor's process. Errors: listen errors. */
export async function balanceLocally(
  urls: readonly string[],
  { host, port, access }: { readonly host: string; readonly port: number; readonly access: () => Access },
): Promise<{ close(): Promise<void> }> {
  const servers = new Servers(urls);
  const balancer = await startBalancer(servers, { host, port });
  const monitor = new Monitor(servers, { access });
  return {
    close: () => {
      monitor.close();
      return balancer.close();
    },
  };
}
