import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../kit/cluster.ts';
import { createNetwork } from '../../kit/hosts.ts';
import { output, readProc, run } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { type MachineName, OUTSIDE } from './files.ts';
import { startRegistry } from './images.ts';
import { type Rack, SystemdMachine } from './machine.ts';

/** Machines on one bridge, in a network namespace without a route out. */
export interface Machines extends Rack {
  readonly all: readonly SystemdMachine[];
  get(name: string): SystemdMachine;
  /** Kills the machines, and deletes their disks. */
  close(): Promise<void>;
}

/** Boots machines, which are empty except for the layer that `layerOf` returns. Needs root. */
export async function bootMachines(
  names: readonly MachineName[],
  layerOf?: (name: MachineName) => string | undefined,
): Promise<Machines> {
  process.umask(0o022);
  const [folder, network, cgroup] = await Promise.all([temporaryFolder(), createNetwork(0), createCgroup()]);
  const rack = { outside: network.outside, folder: folder.path, shared: join(folder.path, 'shared'), cgroup };
  const all = names.map((name) => new SystemdMachine(name, rack, layerOf?.(name)));
  const close = async (): Promise<void> => {
    await network.close();
    const remove = () => output(run('find', [cgroup, '-depth', '-type', 'd', '-delete']));
    await eventually('the end of the machines', remove, { timeoutMs: 60_000, everyMs: 200 });
    await folder.remove();
  };
  try {
    await mkdir(rack.shared);
    await output(rack.outside.run('ip', ['address', 'add', `${OUTSIDE}/24`, 'dev', 'hub']));
    // Otherwise the bridge takes the address of a port, and changes it when a machine leaves.
    await output(rack.outside.run('ip', ['link', 'set', 'hub', 'address', '02:00:00:00:00:fe']));
    await Promise.all([startRegistry(rack), ...all.map((machine) => machine.powerOn())]);
  } catch (error) {
    await close();
    throw error;
  }
  const get = (name: string) => all.find((each) => each.name === name) ?? assert.fail(`there is no machine ${name}`);
  return { ...rack, all, get, close };
}

/** Creates a cgroup below that of this process. The kubelets of other tests must be able to read it. */
async function createCgroup(): Promise<string> {
  const mount = /^\S+ (\S+) cgroup2 /m.exec(readProc(process.pid, 'mounts'))?.[1];
  const own = /^0::(.*)/m.exec(readProc(process.pid, 'cgroup'))?.[1] ?? '';
  const group = join(mount ?? assert.fail('cgroup2 is not mounted'), own, `keelson-test-${randomUUID()}`);
  await mkdir(group);
  return group;
}
