import { setTimeout as pause } from 'node:timers/promises';
import { assert } from '../../../base/assert.ts';
import type { Host } from '../../../test/kit/hosts.ts';
import { freeze, type Heal, hangDisk, slowDisk, starveCpu } from '../../../test/kit/machine-faults.ts';
import { dropFrom, forgetConnections, partition, separate } from '../../../test/kit/network-faults.ts';
import { SmallDisk } from '../../../test/kit/small-disk.ts';
import type { Master } from './masters.ts';

/** The master that gets a fault, and its surroundings. */
export interface Victim extends Master {
  /** All its processes, including their children. */
  readonly pids: readonly number[];
  readonly peers: readonly Host[];
  readonly outside: Host;
}

/** A fault of one master. `text` is its row in the benchmark, whose victim is the store's leader. */
export interface Fault {
  readonly name: string;
  readonly text: string;
  /** Starts the fault. The observation begins when this resolves. */
  inject(victim: Victim): Promise<Heal | undefined>;
}

const fault = (name: string, text: string, inject: Fault['inject']): Fault => ({ name, text, inject });

export const FAULTS: readonly Fault[] = [
  fault('none', 'no fault', async () => undefined),
  fault('killed', 'leader killed', async ({ pids }) => {
    for (const pid of pids.toReversed()) process.kill(pid, 'SIGKILL');
    return undefined;
  }),
  fault('stopped', 'leader stopped cleanly', async (victim) => void stopInTurn(victim)),
  fault('frozen', 'leader frozen', ({ pids }) => freeze(pids)),
  fault('unplugged', 'leader unplugged', ({ host, peers, outside }) => partition(host, [...peers, outside])),
  fault('cut-off', 'leader cut off from its peers, but not from clients', ({ host, peers }) => partition(host, peers)),
  fault('one-way', 'leader receives nothing from its peers', ({ host, peers }) => dropFrom(host, peers)),
  fault('partial', 'leader cut off from one peer', ({ host, peers }) => partition(host, peers.slice(0, 1))),
  fault('loss', 'leader loses 20 % of its peer packets', ({ host, peers }) => partition(host, peers, { percent: 20 })),
  fault('forgotten', 'a firewall forgets all peer connections', ({ host, peers }) =>
    forgetConnections([host, ...peers]),
  ),
  fault('full-disk', "leader's disk is full", async (victim) => {
    await diskOf(victim).fill(0);
    return () => diskOf(victim).empty();
  }),
  fault('slow-disk', "leader's disk takes 2 writes a second", (victim) =>
    slowDisk(diskOf(victim), { pids: victim.pids, writesPerSecond: 2 }),
  ),
  fault('hung-disk', "leader's disk hangs", (victim) => hangDisk(diskOf(victim))),
  fault('starved', 'leader gets 1 % of a core', ({ pids }) => starveCpu(pids, 1)),
  fault('returns', 'the peer network returns after a minute', async ({ host, peers }) => {
    const heal = await separate([host, ...peers]);
    await pause(60_000);
    await heal();
    return undefined;
  }),
];

/** Returns the master's own file system. */
export function diskOf({ disk }: Master): SmallDisk {
  assert(disk instanceof SmallDisk, 'a disk fault needs a file system of its own');
  return disk;
}

async function stopInTurn({ processes }: Master): Promise<void> {
  for (const each of processes.toReversed()) await each.stop();
}
