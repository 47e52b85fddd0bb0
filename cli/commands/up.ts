import { appendFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join, resolve } from 'node:path';
import { isatty } from 'node:tty';
import { fileURLToPath } from 'node:url';
import { Command } from 'commander';
import { APISERVER_FLAGS } from '../../config/apiserver/flags.ts';
import { grouped } from '../../config/apiserver/groups.ts';
import { ARCHIVE_FLAGS } from '../../config/backup-flags.ts';
import { archiveSettings } from '../../config/backup-options.ts';
import { type Flag, FlagReader, type Given } from '../../config/flag.ts';
import { logLevelOf } from '../../config/log-level.ts';
import { isLoopback } from '../../config/member/exposure.ts';
import { GRPC_TRANSPORT_FLAG, grpcTransportOf } from '../../config/member/grpc-transport.ts';
import { UsageError } from '../../config/usage-error.ts';
import { assertCanListen, checkDirectory } from '../../master/process/preflight.ts';
import { WORKLOADS } from '../../workloads/names.ts';
import { MAX_NODES } from '../../workloads/nodes/limits.ts';
import { addFlags } from '../flags/add-flags.ts';
import type { LocalCluster } from '../up/cluster.ts';
import { DETACHED, detach, detachedLine } from '../up/detach.ts';
import { environmentOfChildren } from '../up/environment.ts';
import { SERVICE_RANGE } from '../up/limits.ts';
import { welcome } from '../up/welcome.ts';
import { CONSOLE_PORT } from './console.ts';

const UP_FLAGS: readonly Flag[] = [
  { name: 'members', value: 'N', help: 'number of members in a new cluster, each with an API server (default: 3)' },
  { name: 'data-dir', value: 'DIR', help: 'directory for data, certificates and logs', default: './keelson-data' },
  {
    name: 'client-port',
    value: 'PORT',
    help: 'client port of the first member; further members add 10, 20 ...; the peer port is the client port + 1, the TLS client port + 2',
    default: '2379',
  },
  {
    name: 'api-port',
    value: 'PORT',
    help: 'port of the first API server; further servers add 1, 2 ...',
    default: '6443',
  },
  {
    name: 'port',
    value: '0',
    help: 'set to 0 to pick free ports for all servers',
    only: ['0'],
    why: 'use --client-port and --api-port to choose ports',
  },
  {
    name: 'nodes',
    value: 'N',
    help: 'number of simulated nodes; their Pods change status, but no containers run',
    default: '3',
  },
  {
    name: 'detach',
    help: 'return when the cluster is ready, and leave it running until `keelson down`',
    default: 'false',
  },
  { name: 'host', value: 'ADDRESS', help: 'address to listen on', default: '127.0.0.1' },
  { name: 'console', help: 'serve the console, a web page on 127.0.0.1', default: 'true' },
  {
    name: 'console-port',
    value: 'PORT',
    help: `console port; 0 picks a free one (default: ${CONSOLE_PORT}, a free one with --port 0)`,
  },
  {
    name: 'allow-faults',
    help: 'accept `keelson chaos inject` from the owner of the data directory; for tests only',
    default: 'false',
  },
  GRPC_TRANSPORT_FLAG,
  ...ARCHIVE_FLAGS,
  { name: 'log-level', value: 'LEVEL', help: 'minimum level of the logs in DIR/logs', default: 'info' },
];

/** Flags of the API servers that `up` sets itself. */
const OWN = ['bind-address', 'secure-port', 'cert-dir', 'admin-kubeconfig', 'log-level', 'simulated-nodes'];
const CONTROLLERS = `*,${WORKLOADS}`;
const DEFAULTS: Readonly<Record<string, string>> = {
  controllers: CONTROLLERS,
  'service-cluster-ip-range': SERVICE_RANGE,
};
const withDefault = (flag: Flag): Flag => {
  const usual = DEFAULTS[flag.name];
  return usual === undefined ? flag : { ...flag, default: usual };
};
const PASSED: readonly Flag[] = grouped(APISERVER_FLAGS.filter(({ name }) => !OWN.includes(name)).map(withDefault)).map(
  ({ group, ...flag }) => (group === undefined ? flag : { ...flag, group: `Passed to the API servers: ${group}` }),
);

const MAIN = fileURLToPath(new URL('../main.js', import.meta.url));
const isDetached = process.env[DETACHED] !== undefined;
/** The file to which a detached cluster logs once its terminal is gone. */
let logPath: string | undefined;

/** `keelson up`: a local cluster. */
export function upCommand(exit: (code: number) => void): Command {
  const command = new Command('up')
    .summary('run a local highly available cluster')
    .description(
      'Starts a local cluster with one process per member and one API server for each, and keeps it running.\nCtrl-C stops it. A restart on the same directory keeps the data and the ports.',
    );
  const given = addFlags(command, [...UP_FLAGS, ...PASSED]);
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
    if (new FlagReader(UP_FLAGS, given).bool('detach') && !isDetached) return exit(await detach(MAIN));
    const isOnTerminal = [0, 1, 2].some((fd) => isatty(fd));
    const signal = await up(given);
    // Node crashes on a normal exit after the terminal has closed, because it cannot restore the terminal's modes.
    if (signal === 'SIGHUP' && isOnTerminal) process.kill(process.pid, signal);
  });
}

/** Runs the cluster and returns the signal that stopped it. */
async function up(given: Given): Promise<NodeJS.Signals> {
  const flags = new FlagReader([...UP_FLAGS.map((flag) => ({ ...flag })), ...PASSED], given);
  await checkPassed(given);
  logLevelOf(flags.text('log-level'));
  const memberArgs = flags.has('grpc-transport') ? [`--grpc-transport=${grpcTransportOf(flags)}`] : [];
  archiveSettings(flags, process.env); // a mistake is reported once, before anything is written
  const archiveArgs = ARCHIVE_FLAGS.flatMap(({ name }) => (flags.has(name) ? [`--${name}=${flags.text(name)}`] : []));
  memberArgs.push(...archiveArgs);
  const dataDir = flags.directory('data-dir');
  const { planCluster, checkMembers, savePlan, assertPortsFree, keptSettings, portsBeside } = await import(
    '../up/plan.ts'
  );
  const members = flags.has('members') ? flags.integer('members', 1) : undefined;
  checkMembers(members);
  const nodes = flags.integer('nodes', 0, MAX_NODES);
  const consolePort = consolePortOf(flags);
  const host = hostOf(flags);
  await assertCanListen([{ flag: 'host', host, port: 0 }]);
  const request = {
    dataDir,
    host,
    members,
    clientPort: flags.integer('client-port', 1, 65_000),
    apiPort: flags.integer('api-port', 1, 65_500),
    freePorts: flags.has('port'),
  };
  const { plan, isNew } = await planCluster(request);
  if (isNew) await assertPortsFree(plan, isNew);
  checkDirectory('data-dir', dataDir);
  const { lockedDirectory } = await import('../../master/process/locked-directory.ts');
  const lock = await lockedDirectory(dataDir);
  try {
    if (!isNew) await assertPortsFree(plan, isNew);
    const { environment, ignored } = environmentOfChildren(process.env);
    if (ignored.length > 0) say(`ignoring flags that this command sets itself: ${ignored.join(', ')}`);
    if (!isLoopback(plan.host))
      say(
        `warning: the store's client and peer ports on ${plan.host} have no authentication: anyone who can reach them can read and change everything, including Secrets`,
      );
    const kept = isNew ? [] : keptSettings(plan, request).filter((name) => flags.has(name));
    if (kept.length > 0)
      say(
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
      nodes,
      memberArgs,
      apiServerArgs: [
        `--simulated-nodes=${nodes}`,
        ...archiveArgs,
        ...(given.has('controllers') ? [] : [`--controllers=${CONTROLLERS}`]),
        ...PASSED.flatMap(({ name }) =>
          given.has(name) ? [`--${name}=${absolute(name, given.get(name) ?? '')}`] : [],
        ),
      ],
      environment,
      logLevel: flags.text('log-level'),
      isNew,
      innerPeerPorts: flags.bool('allow-faults') ? await portsBeside(plan) : undefined,
      say,
    });
    return await run(cluster, dataDir, consolePort);
  } finally {
    await lock.release();
  }
}

/** Validates the API servers' flags, so that an error is reported once and not by every process. Errors: UsageError. */
async function checkPassed(given: Given): Promise<void> {
  const passed = new Map([...given].filter(([name]) => PASSED.some((flag) => flag.name === name)));
  if (passed.size === 0) return;
  const { apiServerSettings } = await import('../../config/apiserver/options.ts');
  apiServerSettings(passed);
}

function say(line: string): void {
  process.stderr.write(`keelson: ${line}\n`);
  try {
    if (logPath !== undefined) appendFileSync(logPath, `${new Date().toISOString()} ${line}\n`, { mode: 0o600 });
  } catch {
    // A full disk must not stop the supervisor.
  }
}

/** Returns the console's port, or undefined if the console is disabled. */
function consolePortOf(flags: FlagReader): number | undefined {
  const port = flags.has('console-port') ? flags.port('console-port') : flags.has('port') ? 0 : Number(CONSOLE_PORT);
  return flags.bool('console') ? port : undefined;
}

function hostOf(flags: FlagReader): string {
  const host = flags.text('host');
  if (isIP(host) === 0) throw new UsageError(`invalid value "${host}" for --host: must be an IP address`);
  return host;
}

/** Make paths absolute, so that they do not depend on the child's working directory. */
const absolute = (name: string, value: string): string =>
  name.endsWith('-file')
    ? value
        .split(',')
        .map((path) => resolve(path))
        .join(',')
    : value;

async function run(cluster: LocalCluster, dataDir: string, consolePort: number | undefined): Promise<NodeJS.Signals> {
  // Writes to a closed terminal fail; the cluster must still shut down in order.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  const asked = new Promise<NodeJS.Signals>((done) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => done(signal));
  });
  let opening: Promise<{ close(): Promise<void> } | undefined> | undefined;
  try {
    const startedMs = Date.now();
    const outcome = await Promise.race([asked, cluster.start()]);
    if (outcome === undefined) {
      process.stdout.write(welcome(cluster.endpoints(), dataDir, (Date.now() - startedMs) / 1000, { isDetached }));
      // Start the console last, so that it does not delay the cluster.
      if (consolePort !== undefined)
        opening = import('../up/console.ts').then(({ openConsole }) =>
          openConsole({ port: consolePort, cluster, dataDir, say }),
        );
      if (isDetached) {
        await opening;
        logPath = join(dataDir, 'logs', 'up.log');
        process.stdout.write(detachedLine(dataDir));
      }
      await asked;
    }
    say('stopping ...');
    return await asked;
  } finally {
    await (await opening)?.close();
    await cluster.stop();
  }
}
