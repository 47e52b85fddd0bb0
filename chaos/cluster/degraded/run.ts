// The process that runs all rounds on one cluster, in namespaces of its own. It cleans up when its parent disconnects.

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '../../../base/error-message.ts';
import { temporaryFolder } from '../../../test/kit/cluster.ts';
import { createNetwork, type Host } from '../../../test/kit/hosts.ts';
import { createArchive } from '../../../test/kit/installation.ts';
import { run } from '../../../test/kit/process.ts';
import { SmallDisk } from '../../../test/kit/small-disk.ts';
import { Journal } from '../journal.ts';
import { type Master, type Site, startSite } from '../site/masters.ts';
import { Admin } from './admin.ts';
import { needsClocks, needsDisks } from './faults.ts';
import { parseOptions } from './options.ts';
import { runRound } from './round.ts';
import { superviseMaster } from './service-manager.ts';
import { prepareClock } from './wrong-clock.ts';

const { rounds, workers, seconds, restarts, logs } = parseOptions(process.argv.slice(2));
const stopped = new AbortController();
process.once('disconnect', () => stopped.abort());
process.stdout.on('error', () => stopped.abort());
const journal = new Journal((line) => process.stdout.write(`${line}\n`));
const network = await createNetwork(3, { includesSelf: true });
// libfaketime leaves files there when its process is killed.
if (rounds.some(({ fault }) => needsClocks(fault))) await run('mount', ['-t', 'tmpfs', 'tmpfs', '/dev/shm']);
const folder = await temporaryFolder();
const masters: Master[] = [];
try {
  for (const host of network.hosts) masters.push(await createMachine(host));
  const flags = ['--secrets-encryption', ...(await createArchive(folder.path))];
  await runRounds({ side: 'keelson', flags, folder: folder.path, masters, outside: network.outside });
} catch (error) {
  journal.note('finding', `the run cannot continue: ${messageOf(error)}`);
} finally {
  stopped.abort();
  await network.close();
  for (const { disk } of masters) if (disk instanceof SmallDisk) await disk.unmount();
  await folder.remove();
}
if (logs !== undefined) await saveLogs(logs);
const findings = journal.lines.length;
journal.print(findings === 0 ? `nothing was found: ${rounds.length} faults` : `${findings} findings`);
process.exit(findings === 0 ? 0 : 1);

async function createMachine(host: Host): Promise<Master> {
  const faults = rounds.map(({ fault }) => fault);
  const path = join(folder.path, host.address);
  const env = faults.some(needsClocks) ? await prepareClock(`${path}.clock`) : {};
  const disk = faults.some(needsDisks) ? await SmallDisk.make(folder.path, host.address) : { path };
  return { host, disk, env: { ...env, KEELSON_APISERVER_WORKERS: String(workers) }, processes: [] };
}

async function runRounds(site: Site): Promise<void> {
  const { signal } = stopped;
  const admin = new Admin(site, await startSite(site));
  for (const master of masters) void superviseMaster(site, master, { journal, restarts, signal });
  for (const round of rounds)
    for await (const violation of runRound(admin, { ...round, seconds, journal, signal }))
      journal.note('finding', `FOUND ${round.fault.name} on the ${round.role}: ${violation}`);
}

async function saveLogs(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (const { host, processes } of masters)
    await writeFile(
      join(directory, `${host.address}.log`),
      processes.map((each) => each.errors()),
    );
}
