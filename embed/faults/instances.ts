import { join } from 'node:path';
import type { InterceptorHooks } from '../../fault-injection/api-interceptor.ts';
import { Injector } from '../../fault-injection/injector.ts';
import type { Network } from '../../io/interfaces.ts';
import type { Servers } from '../../server/balance/servers.ts';
import type { EmbeddedMachine, MachineOptions } from '../machine.ts';
import { EmbeddedInstance } from './instance.ts';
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
  const instances: EmbeddedInstance[] = [];
  const injector = new Injector(
    {
      instances,
      backupPath: join(cluster.directory, 'faults-backup.db'),
      part: (group, others) => network.part(group, others),
    },
    {
      skipsCheck: cluster.hooks.skipsFaultCheck,
      onWarning: (text) => process.emitWarning(text, 'KeelsonFaultWarning'),
    },
  );
  for (const [i, each] of options.entries()) {
    const onReady = (isReady: boolean): void => cluster.servers.setReady(instance.machine.url, isReady);
    const instance = new EmbeddedInstance(each, { network, link: injector.linkOf(i), hooks: cluster.hooks, onReady });
    instances.push(instance);
  }
  return { machines: instances.map(({ machine }) => machine), injector };
}
