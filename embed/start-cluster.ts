import { randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { DEFAULT_RELEASE } from '../apiserver/scheme/releases.ts';
import { type LogLevel, logLevelOf } from '../config/log-level.ts';
import type { Settings } from '../config/settings.ts';
import { UsageError } from '../config/usage-error.ts';
import type { InterceptorHooks } from '../fault-injection/api-interceptor.ts';
import type { Injector } from '../fault-injection/injector.ts';
import type { ForkImage } from '../history/fork/image.ts';
import { createMemoryNetwork } from '../io/memory/network.ts';
import { freePorts } from '../io/node/free-ports.ts';
import { KubeClient } from '../kube-client/client.ts';
import { writeKubeconfig } from '../kube-client/kubeconfig-writer.ts';
import { issueClient } from '../pki/certificate.ts';
import { createFrontProxy } from '../pki/front-proxy.ts';
import { createPki, type Pki } from '../pki/store.ts';
import { type ClusterKeys, keysIn } from '../server/apiserver/credentials.ts';
import { readFork } from '../server/backup/fork.ts';
import { type Balancer, startBalancer } from '../server/balance/balancer.ts';
import { Servers } from '../server/balance/servers.ts';
import type { Logger } from '../server/process/log.ts';
import { machinesWithFaults } from './faults/instances.ts';
import { foundMember, type InitialState } from './initial-state.ts';
import type {
  Cluster,
  ClusterOptions,
  ClusterUser,
  Faults,
  Fork,
  LocalServer,
  ServiceRoute,
  Webhook,
  WebhookOptions,
} from './keelson.d.ts';
import { EMBED_LIMITS } from './limits.ts';
import { checkForkFlags, defaultFlagsOf, loadImage, settledRevision } from './load-fork.ts';
import { EmbeddedMachine, type MachineOptions } from './machine.ts';
import { readManifests } from './manifest-files.ts';
import { applyManifests, parseManifests } from './manifests.ts';
import { memoryOfMember } from './member.ts';
import { checkAdvance, checkOptions, checkUser, forkFlagsOf, parseSettings } from './options.ts';
import { Webhooks } from './webhooks.ts';
import { type World, worldOf } from './world.ts';

const HOST = '127.0.0.1';

/**
 * Starts a cluster in this process; see keelson.d.ts. Errors: TypeError and UsageError for invalid options, and system
 * errors. `hooks`, `read`, a fork's source that was read earlier, and `initial` are for Keelson's commands, and are not
 * part of the package's interface.
 */
export async function startCluster(
  options: ClusterOptions = {},
  hooks: InterceptorHooks = {},
  read?: ForkImage,
  initial?: InitialState,
): Promise<Cluster> {
  checkOptions(options);
  const { fork, flags = {} } = options;
  const own = parseSettings(options);
  if (read !== undefined || fork !== undefined) checkForkFlags(flags);
  const image = fork === undefined ? read : await readFork(forkFlagsOf(fork));
  const settings = image ? parseSettings({ ...options, flags: { ...defaultFlagsOf(image), ...flags } }) : own;
  const manifests = await readManifests([options.manifests ?? []].flat());
  const directory = await workDirectory(options.dataDir);
  const cluster = new EmbeddedCluster(options, directory);
  try {
    // The initial rows are those of a new cluster, without the record of its release.
    const chosen = initial ? settings.withDefaults({ 'emulated-version': DEFAULT_RELEASE }) : settings;
    await cluster.start(options.members ?? 1, chosen, { hooks, image, initial });
    if (manifests.length > 0) await cluster.apply(manifests);
    return cluster;
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}

interface StartOptions {
  readonly hooks: InterceptorHooks;
  readonly image: ForkImage | undefined;
  readonly initial: InitialState | undefined;
}

interface WorkDirectory {
  readonly path: string;
  readonly isKept: boolean;
}

async function workDirectory(given: string | undefined): Promise<WorkDirectory> {
  if (given === undefined) return { path: await mkdtemp(join(tmpdir(), 'keelson-')), isKept: false };
  await mkdir(given, { recursive: true, mode: 0o700 });
  return { path: resolve(given), isKept: true };
}

/** Returns the store's URL in a fork, which has real data: a socket in a directory that only its owner can enter. */
function privateUrl(directory: string, member: number): string {
  if (Buffer.byteLength(directory) > EMBED_LIMITS.socketDirectoryBytes)
    throw new UsageError(`the path ${directory} is too long for the sockets of a fork: set TMPDIR to a shorter one`);
  return `unix://${directory}/s${member}`;
}

/** Returns the logger. The logging library is slow to load, so it is loaded only if there is a log file. */
async function loggerTo(file: string | undefined, level: LogLevel): Promise<Logger> {
  if (file === undefined) return NO_LOG;
  const { createLogger } = await import('../server/process/log.ts');
  return createLogger({ level, format: 'json', outputs: [{ path: resolve(file) }] }, {});
}

const nothing = (): void => undefined;
const NO_LOG: Logger = { debug: nothing, info: nothing, warn: nothing, error: nothing, fatal: nothing };

const off = (): never => {
  throw new TypeError('fault injection is off: start the cluster with { faults: true }');
};
const NO_FAULTS: Faults = {
  leader: off,
  inject: off,
  aim: off,
  kill: off,
  partition: off,
  heal: off,
  etcdEndpointsOf: off,
  ready: off,
  active: off,
  events: off,
  requests: off,
  onRequest: off,
};

function keysInMemory(): ClusterKeys {
  const frontProxy = createFrontProxy();
  return { pki: createPki(), frontProxy: () => frontProxy };
}

class EmbeddedCluster implements Cluster {
  readonly #options: ClusterOptions;
  readonly #directory: WorkDirectory;
  readonly #world: World;
  #machines: readonly EmbeddedMachine[] = [];
  readonly #servers = new Servers([]);
  #balancer: Balancer | undefined;
  #pki: Pki | undefined;
  #injector: Injector | undefined;
  #webhooks: Webhooks | undefined;
  #stopping: Promise<void> | undefined;
  #fork: Fork | undefined;

  constructor(options: ClusterOptions, directory: WorkDirectory) {
    this.#options = options;
    this.#directory = directory;
    this.#world = worldOf(options.seed, {
      connections: async () => sum(await Promise.all(this.#machines.map((machine) => machine.connections()))),
      revision: () => this.#revision(),
    });
  }

  get kubeconfig(): string {
    return join(this.#directory.path, 'kubeconfig');
  }

  get url(): string {
    return this.urls[0] ?? '';
  }

  get balancerUrl(): string {
    return this.#balancer?.url ?? this.url;
  }

  get urls(): readonly string[] {
    return this.#machines.map((machine) => machine.url);
  }

  get etcdEndpoints(): readonly string[] {
    return this.#machines.map((machine) => machine.clientUrl);
  }

  get ca(): string {
    return this.#pki?.ca.certificatePem ?? '';
  }

  get faults(): Faults {
    return this.#injector ?? NO_FAULTS;
  }

  get fork(): Fork | undefined {
    return this.#fork;
  }

  async start(count: number, settings: Settings, { hooks, image, initial }: StartOptions): Promise<void> {
    const { path, isKept } = this.#directory;
    const names = Array.from({ length: count }, (_, i) => `member-${i + 1}`);
    const network = createMemoryNetwork();
    const logger = await loggerTo(this.#options.logFile, logLevelOf(settings.get('log-level')));
    const [ports, keys] = await Promise.all([freePorts(2 * count, HOST), isKept ? keysIn(path) : keysInMemory()]);
    const { pki } = keys;
    this.#pki = pki;
    const fork = image && this.#prepareFork(image, pki);
    const firstPort = settings.given('secure-port');
    const machines = names.map(
      (name, i): MachineOptions => ({
        place: {
          name,
          dataDir: join(isKept ? path : '/', name),
          clientUrl: fork ? privateUrl(path, i + 1) : `http://${HOST}:${ports[2 * i]}`,
          memory: isKept ? undefined : memoryOfMember(),
        },
        names,
        network,
        logger,
        world: this.#world,
        apiServer: {
          port: firstPort ? firstPort + i : (ports[2 * i + 1] ?? 0),
          certDir: path,
          keys,
          nodes: this.#options.nodes ?? 1,
          settings,
          fork,
        },
      }),
    );
    if (initial !== undefined) for (const { place } of machines) await foundMember(place, names, initial);
    if (this.#options.faults === true) {
      const made = machinesWithFaults(machines, { network, servers: this.#servers, directory: path, hooks });
      [this.#machines, this.#injector] = [made.machines, made.injector];
    } else this.#machines = machines.map((machine) => new EmbeddedMachine(machine));
    this.#servers.replace(this.urls);
    if (count > 1) this.#balancer = await startBalancer(this.#servers, { host: HOST, port: 0 });
    const writing = writeKubeconfig(this.kubeconfig, this.balancerUrl, pki.ca.certificatePem, pki.admin);
    const starting = this.#world.clock.during(Promise.all(this.#machines.map((machine) => this.#start(machine))));
    // A failed start removes the directory, so wait until nothing writes to it.
    await Promise.allSettled([writing, starting]);
    await Promise.all([writing, starting]);
    if (this.#fork === undefined) return this.#untilNodesExist();
    const revision = await settledRevision(() => this.#world.activity.idle().then(() => this.#revision()));
    this.#fork = { ...this.#fork, revision };
  }

  /** The nodes register after their API server is ready. If the flags keep them from that, the cluster becomes idle. */
  async #untilNodesExist(): Promise<void> {
    const exist = async (): Promise<boolean> =>
      (await Promise.all(this.#machines.map((machine) => machine.hasFirstNodes()))).every(Boolean);
    // With a seed, the start has already waited until the cluster was idle.
    if (this.#options.seed !== undefined || (await exist())) return;
    let isIdle = false;
    void this.#world.activity.idle().then(() => {
      isIdle = true;
    });
    const { readyMs } = EMBED_LIMITS;
    for (const endMs = performance.now() + readyMs; !isIdle && !(await exist()); await turn())
      if (performance.now() > endMs) throw new Error(`the simulated nodes do not exist after ${readyMs / 1000} s`);
  }

  async #revision(): Promise<number> {
    const found = await Promise.all(this.#machines.map((machine) => machine.revision()));
    return Math.max(...found.map((one) => one ?? 0));
  }

  /** The first member that runs loads the objects, and all API servers wait for that. */
  #prepareFork(image: ForkImage, { ca }: Pki): MachineOptions['apiServer']['fork'] {
    const { nodes, held, notes } = image;
    let loading: Promise<void> | undefined;
    return {
      settings: { caPem: ca.certificatePem, nodes, held },
      fill: (kv) => {
        loading ??= loadImage(image, kv, ca.certificatePem).then((revision) => {
          this.#fork = { revision, copyRevision: revision, notes };
        });
        return loading;
      },
    };
  }

  async kubeconfigOf({ name, groups = [] }: ClusterUser): Promise<string> {
    checkUser({ name, groups });
    const pki = this.#running();
    const client = issueClient(pki.ca, { commonName: name, organizations: groups }, Date.now());
    // The name only helps a reader: a file that was handed out, even by an earlier run, keeps its identity.
    const path = join(this.#directory.path, `kubeconfig-${name.slice(0, 64).replace(/\W/g, '-')}-${randomUUID()}`);
    await writeKubeconfig(path, this.balancerUrl, pki.ca.certificatePem, client);
    return path;
  }

  async apply(manifests: string | object | readonly object[]): Promise<void> {
    this.#running();
    const given = typeof manifests === 'string' ? parseManifests(manifests) : [manifests].flat();
    // With a seed, let each object's effects settle before the next is applied, because request latency varies.
    const next = this.#options.seed === undefined ? undefined : () => this.#world.clock.advance(0);
    await this.#withServers((servers) => applyManifests(servers, given, next));
  }

  async addWebhook(options: WebhookOptions): Promise<Webhook> {
    return this.#webhooksNow().add(options);
  }

  async routeService(route: ServiceRoute): Promise<LocalServer> {
    return this.#webhooksNow().route(route);
  }

  #webhooksNow(): Webhooks {
    const { ca } = this.#running();
    const { path: directory, isKept } = this.#directory;
    this.#webhooks ??= new Webhooks({ ca, directory, isKept, withServers: (work) => this.#withServers(work) });
    return this.#webhooks;
  }

  /** Calls `work` with an administrator's client of each running API server. */
  async #withServers<T>(work: (servers: readonly KubeClient[]) => Promise<T>): Promise<T> {
    const { ca, admin } = this.#pki ?? this.#running();
    const credentials = { ca: ca.certificatePem, cert: admin.certificatePem, key: admin.keyPem };
    const servers = this.#machines
      .filter(({ isRunning }) => isRunning)
      .map(
        ({ url }) =>
          new KubeClient({ urls: [url], ca: credentials.ca }, credentials, { timeoutMs: EMBED_LIMITS.requestMs }),
      );
    try {
      return await work(servers);
    } finally {
      for (const server of servers) server.close();
    }
  }

  now(): Date {
    return new Date(this.#world.clock.wallMs());
  }

  async advance(ms: number): Promise<void> {
    checkAdvance(ms);
    this.#running();
    await this.#world.clock.advance(ms);
  }

  stopMember(index: number): Promise<void> {
    const machine = this.#machine(index);
    this.#servers.setReady(machine.url, false);
    return machine.stop();
  }

  startMember(index: number): Promise<void> {
    return this.#start(this.#machine(index));
  }

  async #start(machine: EmbeddedMachine): Promise<void> {
    await machine.start();
    this.#servers.setReady(machine.url, machine.isRunning);
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** `using` cannot wait, so the shutdown completes in the background. */
  [Symbol.dispose](): void {
    void this.stop();
  }

  async #stop(): Promise<void> {
    await this.#injector?.close();
    await this.#webhooks?.close();
    await Promise.all(this.#machines.map((machine) => machine.stop()));
    await this.#balancer?.close();
    if (!this.#directory.isKept) await rm(this.#directory.path, { recursive: true, force: true });
  }

  #running(): Pki {
    if (this.#pki === undefined || this.#stopping !== undefined) throw new TypeError('the cluster was stopped');
    return this.#pki;
  }

  #machine(index: number): EmbeddedMachine {
    const machine = this.#machines[index];
    if (machine === undefined) throw new RangeError(`there is no member ${index}: there are ${this.#machines.length}`);
    return machine;
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);
