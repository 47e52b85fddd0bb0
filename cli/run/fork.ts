import { existsSync, readdirSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { counted } from '../../base/counted.ts';
import { shell } from '../../base/shell-word.ts';
import type { Given } from '../../config/flag.ts';
import { FORK_MARKER } from '../../config/fork-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { Flags } from '../../config/values.ts';
import { checkForkFlags } from '../../embed/load-fork.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { serveControl } from '../../fault-injection/control-socket.ts';
import { Injector } from '../../fault-injection/injector.ts';
import { parseApiServerFlags } from '../../fault-search/settings.ts';
import type { ForkImage } from '../../history/fork/image.ts';
import { encodeFork } from '../../history/fork/saved-file.ts';
import { INTERRUPTS } from '../../io/node/signals.ts';
import { writePrivate } from '../../pki/store.ts';
import { readFork } from '../../server/backup/fork.ts';
import { Components } from '../../server/components.ts';
import { lockedDirectory } from '../../server/process/locked-directory.ts';
import { checkDirectory } from '../../server/process/preflight.ts';
import { printLine } from '../commands/output.ts';
import type { FORK_FLAGS } from '../flags/fork-flags.ts';
import { findMasterData, forOtherData } from '../flags/stored-data.ts';
import { detachedLine } from '../up/detach.ts';

/** Writes a source as a saved fork. Errors: those of `readFork`; UsageError if the file cannot be created. */
export async function saveFork(source: Given, path: string): Promise<void> {
  if (existsSync(path)) throw new UsageError(`--save: ${path} already exists`);
  const image = await readFork(source, forOtherData(findMasterData()));
  await writeFile(path, await encodeFork(image), { flag: 'wx', mode: 0o600 }).catch((error: Error) => {
    throw new UsageError(`--save: ${error.message}`);
  });
  printLine([`Saved ${describe(image)} to ${path}.`, ...image.notes].join('\n'));
}

/** Runs a fork until a signal arrives. Errors: those of `readFork` and `startCluster`. */
export async function runFork(source: Given, flags: Flags<typeof FORK_FLAGS>): Promise<void> {
  const dataDir = flags.get('data-dir');
  const members = flags.get('members');
  const release = flags.has('emulated-version') ? flags.get('emulated-version') : undefined;
  const serverFlags = parseApiServerFlags(flags.get('apiserver-flag'));
  checkForkFlags(serverFlags);
  checkDirectory('data-dir', dataDir);
  // The kubeconfig in the directory of a real cluster must not be replaced.
  if (existsSync(dataDir) && readdirSync(dataDir).length > 0 && !existsSync(join(dataDir, FORK_MARKER)))
    throw new UsageError(`--data-dir: ${dataDir} is neither empty nor the directory of a fork`);
  const image = await readFork(source, forOtherData(findMasterData()));
  // A detached fork outlives the reader of its output.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  const interrupted = new Promise((resolve) => {
    for (const signal of INTERRUPTS) process.once(signal, resolve);
  });
  const components = new Components();
  try {
    const lock = await lockedDirectory(dataDir);
    components.defer(() => lock.release());
    await writeFile(join(dataDir, FORK_MARKER), '');
    const options = { members, flags: serverFlags, faults: members > 1, logFile: join(dataDir, 'fork.log') };
    const cluster = await startCluster({ ...options, ...(release && { emulatedVersion: release }) }, {}, image);
    components.defer(() => cluster.stop());
    const control = cluster.faults instanceof Injector ? await serveControl(dataDir, cluster.faults) : undefined;
    components.defer(() => control?.close());
    const kubeconfig = join(dataDir, 'kubeconfig');
    await writePrivate(kubeconfig, await readFile(cluster.kubeconfig, 'utf8'));
    components.defer(() => rm(kubeconfig, { force: true }));
    await writeFile(join(dataDir, 'revision'), `${cluster.fork?.revision}\n`);
    const lines = [
      `Forked ${describe(image)}, as Kubernetes ${release ?? serverFlags['emulated-version'] ?? image.release}.`,
      ...image.notes,
      'No container runs, and so no operator. CronJobs start no Jobs.',
      '',
      `  ${shell`export KUBECONFIG=${kubeconfig}`}`,
      `  ${shell`keelson diff --since ${cluster.fork?.revision ?? 0}`}    # the changes from now on`,
      `  ${shell`keelson diff --since ${cluster.fork?.copyRevision ?? 0}`}    # also what the start has changed in the copy`,
      '',
    ];
    printLine(lines.join('\n'));
    process.stdout.write(flags.get('detach') ? detachedLine(dataDir) : 'Ctrl-C discards the fork.\n');
    await interrupted;
  } finally {
    await components.stop();
  }
}

const describe = ({ entries, nodes }: ForkImage): string =>
  `${counted(entries.size, 'object')} with ${counted(nodes.length, 'Node')}`;
