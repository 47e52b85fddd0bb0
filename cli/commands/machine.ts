import type { Host } from '../../server/host/host.ts';
import type { MasterMachine } from '../../server/master/state/directory.ts';

/** Returns this machine with the master in `root`. Its modules load only for the commands that need them. */
export async function localMachine(root: string): Promise<MasterMachine> {
  const { machineAt } = await import('../../server/master/state/directory.ts');
  return machineAt(await localHost(), root);
}

/** Returns this machine. */
export const localHost = async (): Promise<Host> => (await import('../../server/host/node.ts')).nodeHost;
