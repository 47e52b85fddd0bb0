import { join } from 'node:path';
import type { InterceptorHooks } from '../../faults/inject/api-interceptor.ts';
import { Injector } from '../../faults/inject/injector.ts';
import type { Network } from '../../io/interfaces.ts';
import type { Servers } from '../../server/master/balance/servers.ts';
import type { EmbeddedMachine, MachineOptions } from '../machine.ts';
import { EmbeddedMaster } from './master.ts';
import { CuttableNetwork } from './network.ts';

/** Creates the machines of a cluster with faults, and their injector. */
export function machinesWithFaults(
  options: readonly MachineOptions[],
  cluster: {
    readonly network: Network;
    readonly servers: Servers;
    readonly directory: string;
    readonly hooks: InterceptorHooks;
  },
): { readonly machines: readonly EmbeddedMachine[]; readonly injector: Injector } {
  const network = new CuttableNetwork(cluster.network);
  const masters: EmbeddedMaster[] = [];
  const injector = new Injector({
    masters,
    backupPath: join(cluster.directory, 'faults-backup.db'),
    part: (group, others) => network.part(group, others),
  });
  for (const [i, each] of options.entries()) {
    const onReady = (isReady: boolean): void => cluster.servers.setReady(master.machine.url, isReady);
    const master = new EmbeddedMaster(each, { network, link: injector.linkOf(i), hooks: cluster.hooks, onReady });
    masters.push(master);
  }
  return { machines: masters.map(({ machine }) => machine), injector };
}
