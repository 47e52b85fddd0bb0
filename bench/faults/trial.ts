// The process that measures one fault on one side, in new network and mount namespaces. It sends 'ready', waits for a
// message, sends its Stalls, and cleans up when its parent disconnects.
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Kind, startClients } from '../../chaos/cluster/site/client.ts';
import { FAULTS } from '../../chaos/cluster/site/faults.ts';
import { findLeader, type Master, type Site, startSite } from '../../chaos/cluster/site/masters.ts';
import { createNetwork } from '../../test/kit/hosts.ts';
import { type Heal, listProcessTree } from '../../test/kit/machine-faults.ts';
import { SmallDisk } from '../../test/kit/small-disk.ts';
import type { SideName } from '../kube/servers.ts';
import { type Stalls, worstStallMs } from './report.ts';

/** The argument of the process, as JSON. */
export interface Trial {
  readonly side: SideName;
  readonly fault: string;
  readonly seconds: number;
  /** The folder for the servers' logs. */
  readonly logs: string | undefined;
}

const trial = JSON.parse(process.argv[2] ?? '') as Trial;
const disconnected = once(process, 'disconnect');
const network = await createNetwork(3, { includesSelf: true });
// The disks' images are in memory, because the syncs of all masters would otherwise wait for one shared disk.
const folder = await mkdtemp('/dev/shm/keelson-bench-');
const masters: Master<SmallDisk>[] = [];
let heal: Heal | undefined;
try {
  for (const host of network.hosts)
    masters.push({ host, disk: await SmallDisk.make(folder, host.address), processes: [] });
  const site = { side: trial.side, folder, masters, outside: network.outside };
  await Promise.race([measure(site).then((stalls) => process.send?.(stalls)), disconnected]);
  await disconnected;
} finally {
  await heal?.();
  await network.close();
  if (trial.logs !== undefined) await saveLogs(trial.logs);
  for (const { disk } of masters) await disk.unmount();
  await rm(folder, { recursive: true });
}
process.exit();

async function measure(site: Site): Promise<Stalls> {
  const url = await startSite(site);
  process.send?.('ready');
  await once(process, 'message');
  const clients = await startClients(url, masters);
  const leader = await findLeader(site);
  const pids = await listProcessTree(leader.processes.map(({ pid }) => pid));
  const peers = network.hosts.filter((host) => host !== leader.host);
  heal = await FAULTS.find(({ name }) => name === trial.fault)?.inject({
    ...leader,
    pids,
    peers,
    outside: site.outside,
  });
  const startMs = performance.now();
  await pause(trial.seconds * 1000);
  const period = { startMs, endMs: performance.now() };
  for (const client of clients) client.stop();
  const worst = (kind: Kind): number =>
    worstStallMs(
      clients.map(({ successes }) => successes[kind]),
      period,
    );
  return { writes: worst('writes'), reads: worst('reads'), watches: worst('watches') };
}

async function saveLogs(logs: string): Promise<void> {
  for (const [i, { processes }] of masters.entries())
    await writeFile(
      join(logs, `${trial.fault}-${trial.side}-m${i}.log`),
      processes.map((each) => each.errors()),
    );
}
