import { join } from 'node:path';
import { SETUP_DEFAULTS } from '../../config/setup-flags.ts';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { temporaryFolder } from '../../test/kit/cluster.ts';
import { createArchive } from '../../test/kit/installation.ts';
import { Machine, startMasters } from '../../test/kit/masters.ts';
import { Client } from '../envelope/client.ts';
import { machineText, stampOf, thisMachine } from '../report/machine.ts';
import { fileBytesOf, ownUsageOf, withDescendants } from '../usage.ts';
import { Nodes } from './nodes.ts';

export interface Site {
  /** The first has founded the cluster. */
  readonly machines: readonly [Machine, ...Machine[]];
  readonly nodes: Nodes;
}

/** Setup's range of Pod addresses has space for 256 nodes. */
const SETTINGS = { ...SETUP_DEFAULTS, 'cluster-cidr': '100.64.0.0/10' };

/** Runs masters with the settings of `keelson setup` on the loopback address, and removes them again. */
export async function withSite<T>(
  options: {
    readonly masters: number;
    readonly processes: number;
    readonly hasArchive: boolean;
    readonly flags?: readonly string[];
    /** The `cli/main.js` of another build. */
    readonly program?: string;
    /** Called when a master is ready. The others join after the call for the first. */
    readonly onReady?: (master: Machine) => Promise<void>;
  },
  use: (site: Site) => Promise<T>,
): Promise<T> {
  const { path, remove } = await temporaryFolder();
  const { program, onReady } = options;
  const flags = [
    `--apiserver-workers=${options.processes}`,
    '--shutdown-delay-duration=2s',
    '--bind-address=127.0.0.1',
    ...(options.flags ?? []),
  ];
  const create = (name: string): Promise<Machine> =>
    Machine.onLoopback(join(path, name), { flags: [...flags, `--name=${name}`], env: PROCESS_SETTINGS, program });
  const founder = await create('m0');
  const machines: [Machine, ...Machine[]] = [founder];
  while (machines.length < options.masters) machines.push(await create(`m${machines.length}`));
  const nodes = new Nodes(machines);
  try {
    const settings = Object.entries(SETTINGS).map(([name, value]) => `--${name}=${value}`);
    await startMasters([founder], [...settings, ...(options.hasArchive ? await createArchive(path) : [])]);
    await onReady?.(founder);
    await Promise.all(machines.slice(1).map((each) => each.start(each.argsWith(founder)).then(() => onReady?.(each))));
    return await use({ machines, nodes });
  } finally {
    nodes.close();
    await Promise.all(machines.map(kill));
    await remove();
  }
}

/** Returns the running processes of a master. */
export const pidsOf = ({ server }: Machine): readonly number[] =>
  server?.child.exitCode === null && server.child.signalCode === null ? withDescendants(server.pid) : [];

/** Kills all processes of a master at once. */
export async function kill(machine: Machine): Promise<void> {
  for (const pid of pidsOf(machine).toReversed()) process.kill(pid, 'SIGKILL');
  await machine.server?.exited;
}

/** Returns the resident memory of a master in MB. Its processes share their mapped files, so those count once. */
export function memoryMb(machine: Machine): number {
  const pids = pidsOf(machine);
  const files = pids.map(fileBytesOf);
  const sharedBytes = files.reduce((sum, sizeBytes) => sum + sizeBytes, 0) - Math.max(0, ...files);
  return Math.round((ownUsageOf(pids).residentBytes - sharedBytes) / 1e6);
}

/** Returns a new connection of the administrator. */
export function adminOf(machine: Machine): Client {
  const { cert, key } = machine.credentials();
  return new Client([machine.ports.api], { cert, key, drains: true });
}

/** Prints the machine, the command and the head of a table. */
export function printHead(args: readonly string[], columns: readonly string[]): void {
  const { date, commit, command } = stampOf(args);
  process.stdout.write(`${machineText(thisMachine())}\n${date}, commit ${commit}: ${command}\n\n`);
  printRow(...columns);
  printRow(...columns.map(() => '---'));
}

export function printRow(...cells: readonly (string | number)[]): void {
  process.stdout.write(`| ${cells.map((cell) => cell.toLocaleString('en')).join(' | ')} |\n`);
}
