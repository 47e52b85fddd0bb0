import { appendFileSync, existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { isatty } from 'node:tty';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import type { Release } from '../../apiserver/scheme/releases.ts';
import { backupSettings } from '../../config/backup-options.ts';
import { logLevelOf } from '../../config/log-level.ts';
import { isLoopback } from '../../config/member/exposure.ts';
import { Settings, tableOf } from '../../config/settings.ts';
import { APISERVER_SETTINGS } from '../../config/table/apiserver.ts';
import { ARCHIVE_SETTINGS } from '../../config/table/backup.ts';
import { CONSOLE_PORT } from '../../config/table/up.ts';
import { UsageError } from '../../config/usage-error.ts';
import { assertCanListen, checkDirectory } from '../../server/process/preflight.ts';
import { noteStarted } from '../../server/process/started.ts';
import { startComponents } from '../../server/start.ts';
import { addSettings } from '../flags/add-flags.ts';
import type { LocalCluster } from '../up/cluster.ts';
import { DETACHED, detach, detachedLine } from '../up/detach.ts';
import { environmentOfChildren } from '../up/environment.ts';
import { welcome } from '../up/welcome.ts';
import { leafCommand } from './leaf.ts';

const RELEASE_FLAG = 'emulated-version';
const MAIN = fileURLToPath(new URL('../main.js', import.meta.url));
const isDetached = process.env[DETACHED] !== undefined;
/** The file to which a detached cluster logs once its terminal is gone. */
let logPath: string | undefined;

/** `keelson up`: a local cluster. */
export function upCommand(exit: (code: number) => void): Command {
  const command = leafCommand('up')
    .summary('run a local highly available cluster')
    .description(
      'Starts a local cluster with one process per member and one API server for each, and keeps it running.\nCtrl-C stops it. A restart on the same directory keeps the data and the ports.',
    );
  const given = addSettings(command, tableOf('up'), 'up');
  command.addHelpText(
    'after',
    `
Examples:
  keelson up
  keelson up --detach
  keelson up --members 1 --port 0 --data-dir /tmp/demo
  kubectl --kubeconfig keelson-data/kubeconfig get namespaces
  etcdctl --endpoints 127.0.0.1:2379,127.0.0.1:2389,127.0.0.1:2399 endpoint status`,
  );
  return command.allowExcessArguments(false).action(async () => {
    const settings = Settings.of('up', given);
    if (settings.get('detach') && !isDetached) return exit(await detach(MAIN));
    const isOnTerminal = [0, 1, 2].some((fd) => isatty(fd));
    const signal = await up(settings);
    // Node crashes on a normal exit after the terminal has closed, because it cannot restore the terminal's modes.
    if (signal === 'SIGHUP' && isOnTerminal) process.kill(process.pid, signal);
  });
}

/** Runs the cluster and returns the signal that stopped it. */
async function up(settings: Settings): Promise<NodeJS.Signals> {
  await checkPassed(settings);
  const dataDir = settings.get('data-dir');
  const { planCluster, checkMembers, savePlan, assertPortsFree, keptSettings, portsBeside, withRelease } = await import(
    '../up/plan.ts'
  );
  const members = settings.get('members');
  checkMembers(members);
  const consolePort = consolePortOf(settings);
  const host = hostOf(settings);
  await assertCanListen([{ flag: 'host', host, port: 0 }]);
  const request = {
    dataDir,
    host,
    members,
    clientPort: settings.get('client-port'),
    apiPort: settings.get('api-port'),
    freePorts: settings.has('port'),
  };
  const { plan: found, isNew } = await planCluster(request);
  const plan = isNew || settings.has(RELEASE_FLAG) ? withRelease(found, settings.get(RELEASE_FLAG), { isNew }) : found;
  if (isNew) await assertPortsFree(plan, isNew);
  checkDirectory('data-dir', dataDir);
  const { lockedDirectory } = await import('../../server/process/locked-directory.ts');
  const lock = await lockedDirectory(dataDir);
  try {
    if (!isNew) await assertPortsFree(plan, isNew);
    const { environment, ignored } = environmentOfChildren(process.env);
    if (ignored.length > 0) printLine(`ignoring flags that this command sets itself: ${ignored.join(', ')}`);
    if (!isLoopback(plan.host))
      printLine(
        `warning: the store's client and peer ports on ${plan.host} have no authentication: anyone who can reach them can read and change everything, including Secrets`,
      );
    const kept = isNew
      ? []
      : keptSettings(plan, request).filter((name) => settings.names().some((given) => given === name));
    if (kept.length > 0)
      printLine(
        `${dataDir} holds a cluster, which keeps its addresses: ${kept.map((name) => `--${name}`).join(', ')} not used`,
      );
    const [{ LocalCluster }, storePki] = await Promise.all([
      import('../up/cluster.ts'),
      import('../up/store-pki.ts').then((pki) => pki.ensureStorePki(join(dataDir, 'store-pki'), plan.host)),
      savePlan(dataDir, plan),
    ]);
    const cluster = new LocalCluster({
      dataDir,
      plan,
      storePki,
      script: MAIN,
      settings,
      environment,
      isNew,
      innerPeerPorts: settings.get('allow-faults') ? await portsBeside(plan) : undefined,
      print: printLine,
    });
    return await run(cluster, { settings, dataDir, consolePort, newest: isNew ? undefined : plan.newestRelease });
  } finally {
    await lock.release();
  }
}

/** Validates the children's flags, so that an error is reported once and not by every process. Errors: UsageError. */
async function checkPassed(settings: Settings): Promise<void> {
  logLevelOf(settings.get('log-level'));
  const archive = backupSettings(settings, process.env);
  if (archive !== undefined) await (await import('../../server/archive/new-archive.ts')).checkNewArchive(archive);
  // The API server's modules take long to load.
  if (
    !settings.names().some((name) => name in APISERVER_SETTINGS && !(name in ARCHIVE_SETTINGS) && name !== 'log-level')
  )
    return;
  const { apiServerSettings, readInAnyRelease } = await import('../../config/apiserver/options.ts');
  const { planPath } = await import('../up/plan.ts');
  // The release of an existing cluster is in its store.
  if (settings.has(RELEASE_FLAG) || !existsSync(planPath(settings.get('data-dir')))) apiServerSettings(settings);
  else readInAnyRelease(settings);
}

function printLine(line: string): void {
  process.stderr.write(`keelson: ${line}\n`);
  try {
    if (logPath !== undefined) appendFileSync(logPath, `${new Date().toISOString()} ${line}\n`, { mode: 0o600 });
  } catch {
    // A full disk must not stop the supervisor.
  }
}

/** Returns the console's port, or undefined if the console is disabled. */
function consolePortOf(settings: Settings): number | undefined {
  const port = settings.get('console-port') ?? (settings.has('port') ? 0 : Number(CONSOLE_PORT));
  return settings.get('console') ? port : undefined;
}

function hostOf(settings: Settings): string {
  const host = settings.get('host');
  if (isIP(host) === 0) throw new UsageError(`invalid value "${host}" for --host: must be an IP address`);
  return host;
}

interface RunOptions {
  readonly settings: Settings;
  readonly dataDir: string;
  readonly consolePort: number | undefined;
  /** The newest Kubernetes release that an existing cluster has served. */
  readonly newest: Release | undefined;
}

async function run(
  cluster: LocalCluster,
  { settings, dataDir, consolePort, newest }: RunOptions,
): Promise<NodeJS.Signals> {
  // Writes to a closed terminal fail; the cluster must still shut down in order.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  const asked = new Promise<NodeJS.Signals>((done) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => done(signal));
  });
  const interruption = new AbortController();
  const { signal } = interruption;
  void asked.then(() => {
    printLine('stopping ...');
    interruption.abort();
  });
  const startedMs = Date.now();
  const running = await startComponents(settings, { placement: cluster.placement, signal }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  if (running === undefined) return asked;
  let opening: Promise<{ close(): Promise<void> } | undefined> | undefined;
  try {
    if (newest !== undefined && newest !== settings.given(RELEASE_FLAG)) {
      const { describeNewerObjects } = await import('../up/newer-objects.ts');
      const failed = (error: unknown): string[] => [`cannot check for objects of Kubernetes ${newest}: ${error}`];
      for (const line of await describeNewerObjects(cluster, { settings, newest }).catch(failed))
        printLine(`warning: ${line}`);
    }
    process.stdout.write(welcome(running, dataDir, (Date.now() - startedMs) / 1000, { isDetached }));
    noteStarted();
    // Start the console last, so that it does not delay the cluster.
    if (consolePort !== undefined)
      opening = import('../up/console.ts').then(({ openConsole }) =>
        openConsole({ port: consolePort, cluster, dataDir, print: printLine }),
      );
    if (isDetached) {
      await opening;
      logPath = join(dataDir, 'logs', 'up.log');
      process.stdout.write(detachedLine(dataDir));
    }
    return await asked;
  } finally {
    await (await opening)?.close();
    await running.stop();
  }
}
