import { statfsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { counted } from '../../base/counted.ts';
import { type Settings, settingNames } from '../../config/settings.ts';
import { APISERVER_SETTINGS } from '../../config/table/apiserver.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import type { Access } from '../../kube-client/access.ts';
import { Connections } from '../../kube-client/connections.ts';
import { writeKubeconfig } from '../../kube-client/kubeconfig-writer.ts';
import { ask, untilReady } from '../../kube-client/ready.ts';
import { ensurePki, type Pki } from '../../pki/store.ts';
import type { Components, Stop } from '../../server/components.ts';
import { renewalReconciler } from '../../server/master/keys/renewal.ts';
import { Reconcilers } from '../../server/master/reconciler/reconciler.ts';
import { readPair } from '../../server/master/state/keys/leaves.ts';
import type { SupervisedChild } from '../../server/process/supervisor.ts';
import type { Placement } from '../../server/start.ts';
import { balanceLocally } from './address.ts';
import { createChild } from './child.ts';
import { clientCaBundle, writeClientCas } from './client-ca.ts';
import { type Endpoints, writeEndpoints } from './endpoints.ts';
import type { LocalFaults } from './faults.ts';
import { UP_LIMITS } from './limits.ts';
import type { ClusterPlan, PlannedMember } from './plan.ts';
import { localLeaves, type StorePki } from './store-pki.ts';

export interface LocalClusterOptions {
  readonly dataDir: string;
  readonly plan: ClusterPlan;
  readonly storePki: StorePki;
  /** The compiled main.js. */
  readonly script: string;
  readonly settings: Settings;
  readonly environment: NodeJS.ProcessEnv;
  /** Whether the cluster is newly planned: its token is new, and none of its members has ever run. */
  readonly isNew: boolean;
  /** With --allow-faults: the port on which each member listens for peers, behind the proxy that takes its own. */
  readonly innerPeerPorts?: readonly number[] | undefined;
  /** Prints a line to the terminal. */
  readonly print: (line: string) => void;
}

/** A local cluster: one process per member and one API server beside each, kept running. */
export class LocalCluster {
  readonly #options: LocalClusterOptions;
  readonly #members: readonly SupervisedChild[];
  readonly #apiServers: readonly SupervisedChild[];
  #ids: ReadonlyMap<string, string> = new Map();
  #isReady = false;
  /** The administrator's credentials, as in the kubeconfig. */
  #access: Access = {};
  /** Rejects when a process fails to start before all are ready. */
  readonly #refused: Promise<never>;
  #refuse: (error: Error) => void = () => {};
  #writing: Promise<void> = Promise.resolve();

  constructor(options: LocalClusterOptions) {
    this.#options = options;
    this.#refused = new Promise((_, reject) => {
      this.#refuse = reject;
    });
    this.#refused.catch(() => {}); // reported by `placement`
    this.#members = options.plan.members.map((member) => this.#child(member.name, this.#memberArgs(member)));
    this.#apiServers = options.plan.members.map((member, i) =>
      this.#child(`apiserver-${i + 1}`, this.#apiServerArgs(member)),
    );
  }

  get kubeconfig(): string {
    return join(this.#options.dataDir, 'kubeconfig');
  }

  /**
   * The placement of `keelson up`. Resolves when all processes are ready and the files with their endpoints are
   * written. All API servers stop before the first member, so that the store stays available to them.
   * Errors: NotReady after a minute; UsageError if a process rejects its flags.
   */
  readonly placement: Placement<Endpoints> = (_, components) => Promise.race([this.#start(components), this.#refused]);

  async #start(components: Components): Promise<Endpoints> {
    const { dataDir, plan, print: printLine } = this.#options;
    await mkdir(join(dataDir, 'logs'), { recursive: true, mode: 0o700 });
    const faults = await this.#prepareFaults(components);
    const generating = ensurePki(join(dataDir, 'pki'));
    printLine(`starting ${counted(plan.members.length, 'member')} ...`);
    components.add(() => startAll(this.#members));
    const pki = await generating;
    const { ca, admin } = pki;
    const tls = { ca: ca.certificatePem, cert: admin.certificatePem, key: admin.keyPem };
    await writeClientCas(this.#options, ca.certificatePem);
    components.add(() => startAll(this.#apiServers));
    const signal = AbortSignal.timeout(UP_LIMITS.readyMs);
    await Promise.all(
      plan.members.map((member) => untilReady(`${this.#clientUrl(member)}/health?exclude=NOSPACE`, signal)),
    );
    printLine('the store is ready; starting API servers ...');
    const [ids] = await Promise.all([this.#memberIds(signal), this.#untilApiServersAreReady(signal, tls)]);
    this.#ids = ids;
    await this.#writeKubeconfig(pki);
    if (plan.balancerPort !== undefined) {
      const listen = { host: plan.host, port: plan.balancerPort, access: () => this.#access };
      await components.start(
        () => balanceLocally(plan.members.map(this.#apiUrl), listen),
        (balancer) => balancer.close(),
      );
    }
    if (faults !== undefined)
      await components.start(
        () => faults.serve(ids),
        () => faults.release(),
      );
    components.add(() => this.#keepRenewed(pki));
    components.defer(() => {
      this.#isReady = false;
      return this.#writing;
    });
    this.#isReady = true;
    await this.#write();
    return this.endpoints();
  }

  async #untilApiServersAreReady(signal: AbortSignal, tls: Access): Promise<void> {
    const connections = new Connections(tls);
    try {
      const urls = this.#options.plan.members.map(this.#apiUrl);
      await Promise.all(urls.map((url) => untilReady(`${url}/readyz`, signal, connections)));
      await this.#untilNodesExist(connections);
    } finally {
      connections.close();
    }
  }

  /** The workloads start after their API server is ready. A cluster is usable without nodes, so this never fails. */
  async #untilNodesExist(connections: Connections): Promise<void> {
    const { plan, settings } = this.#options;
    const signal = AbortSignal.timeout(UP_LIMITS.nodesMs);
    const [url] = plan.members.map(this.#apiUrl);
    for (let i = Math.min(settings.get('nodes'), UP_LIMITS.awaitedNodes); i > 0 && !signal.aborted; ) {
      const isMissing = /^404 .*"kind":"nodes"/.test(await ask(`${url}/api/v1/nodes/node-${i}`, connections));
      if (isMissing) await pause(UP_LIMITS.askMs);
      else i--;
    }
  }

  /**
   * Kills a member and the API server beside it, as if their machine had died; both are restarted. Reports whether
   * either was running.
   */
  kill(name: string): boolean {
    const at = this.#options.plan.members.findIndex((member) => member.name === name);
    return [this.#members[at], this.#apiServers[at]].map((child) => child?.kill() ?? false).includes(true);
  }

  /** Returns the options for connecting to the store as `root`. Errors: failures to read the certificates. */
  async storeAccess(): Promise<KvClientOptions> {
    const { plan, storePki } = this.#options;
    const [ca, cert, key] = await Promise.all(
      [storePki.ca, storePki.root.cert, storePki.root.key].map((path) => readFile(path)),
    );
    return {
      endpoints: plan.members.map((member) => this.#secureUrl(member)),
      tls: { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) },
    };
  }

  endpoints(): Endpoints {
    const { dataDir, plan } = this.#options;
    return {
      members: plan.members.map((member, i) => ({
        name: member.name,
        id: this.#ids.get(member.name) ?? '',
        pid: this.#members[i]?.pid ?? 0,
        dataDir: join(dataDir, member.name),
        client: this.#clientUrl(member),
        peer: this.#peerUrl(member),
      })),
      apiservers: plan.members.map((member, i) => ({ pid: this.#apiServers[i]?.pid ?? 0, url: this.#apiUrl(member) })),
      server: this.#serverUrl(),
      ca: join(dataDir, 'pki', 'ca.crt'),
      kubeconfig: this.kubeconfig,
    };
  }

  async #prepareFaults(components: Components): Promise<LocalFaults | undefined> {
    const { innerPeerPorts, dataDir, plan } = this.#options;
    if (innerPeerPorts === undefined) return undefined;
    const [{ LocalFaults }, storeAccess] = await Promise.all([import('./faults.ts'), this.storeAccess()]);
    const [members, apiServers] = [this.#members, this.#apiServers];
    const cluster = { dataDir, plan, innerPeerPorts, members, apiServers, storeAccess, endpoints: this.endpoints() };
    const faults = new LocalFaults({ ...cluster, apiAccess: () => this.#access });
    components.defer(() => faults.disconnect());
    await faults.connect();
    return faults;
  }

  #child(name: string, args: readonly string[]): SupervisedChild {
    const { dataDir, script, environment, isNew, print: printLine } = this.#options;
    const logPath = join(dataDir, 'logs', `${name}.log`);
    let last = '';
    return createChild({
      takesFaults: this.#options.innerPeerPorts !== undefined,
      script,
      args,
      environment,
      isNew,
      logPath,
      onStarted: () => {
        if (this.#isReady) void this.#write();
      },
      onRefused: (why) => {
        if (!this.#isReady) this.#refuse(new UsageError(`${name} failed to start: ${why}`));
      },
      onDied: (how, againMs, code) => {
        if (!this.#isReady && (code === EXIT.diskFull || isFull(dataDir))) {
          this.#refuse(new ExitError(EXIT.diskFull, `the disk is full: ${name} cannot write to ${dataDir}`));
          return;
        }
        const next = againMs === undefined ? 'it will not be restarted' : `restarting it in ${againMs} ms`;
        printLine(
          how === last
            ? `${name} exited for the same reason; ${next}`
            : `${name} exited (${how}); ${next}; its log is ${logPath}`,
        );
        last = how;
      },
    });
  }

  #memberArgs(member: PlannedMember): readonly string[] {
    const { dataDir, plan, settings, storePki } = this.#options;
    const client = this.#clientUrl(member);
    const passed = settings.names().filter((name) => name === 'grpc-transport' || name.startsWith('backup-'));
    const peer = this.#peerUrl(member);
    const innerPort = this.#options.innerPeerPorts?.[plan.members.indexOf(member)];
    const cluster = plan.members.map((each) => `${each.name}=${this.#peerUrl(each)}`).join(',');
    return [
      ...['member', '--name', member.name, '--data-dir', join(dataDir, member.name)],
      ...['--listen-client-urls', `${client},${this.#secureUrl(member)}`, '--advertise-client-urls', client],
      ...['--cert-file', storePki.server.cert, '--key-file', storePki.server.key],
      ...['--client-cert-auth', '--trusted-ca-file', storePki.ca],
      ...[
        '--listen-peer-urls',
        innerPort === undefined ? peer : `http://127.0.0.1:${innerPort}`,
        '--initial-advertise-peer-urls',
        peer,
      ],
      ...['--initial-cluster', cluster, '--initial-cluster-token', plan.token],
      ...settings.toArguments(['log-level', ...passed]),
    ];
  }

  /** Returns an API server's arguments. Its own member is the first store endpoint; the others are fallbacks. */
  #apiServerArgs(member: PlannedMember): readonly string[] {
    const { dataDir, plan, settings, storePki } = this.#options;
    const others = plan.members.filter((other) => other !== member);
    const own = settings.with({
      'etcd-servers': [member, ...others].map(this.#secureUrl),
      'etcd-prefer-first': true,
      // A restored snapshot may have the recent Lease of a kube-apiserver.
      'beside-kube-apiserver': false,
      'etcd-cafile': storePki.ca,
      'etcd-certfile': storePki.root.cert,
      'etcd-keyfile': storePki.root.key,
      'bind-address': plan.host,
      'secure-port': member.apiPort,
      'cert-dir': dataDir,
      'simulated-nodes': settings.get('nodes'),
      'client-ca-file': clientCaBundle(this.#options),
    });
    const names = new Set([...own.names(), ...settingNames(({ defaults }) => defaults?.up !== undefined)]);
    return ['apiserver', ...own.toArguments([...names].filter((name) => name in APISERVER_SETTINGS))];
  }

  /**
   * Returns the member IDs by name. A member publishes its name shortly after it is ready. Errors: store errors, and
   * `signal`'s reason.
   */
  async #memberIds(signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
    const { plan } = this.#options;
    const { connectKvClient } = await import('../../etcd-client/grpc-client.ts');
    const kv = connectKvClient(await this.storeAccess());
    try {
      for (;;) {
        const { members } = await kv.memberList({ linearizable: true }, { timeoutMs: 5_000 });
        const ids = new Map(members.map((member) => [member.name, member.ID.toString(16)]));
        if (plan.members.every(({ name }) => ids.has(name))) return ids;
        await pause(UP_LIMITS.askMs, undefined, { signal });
      }
    } finally {
      await kv.close();
    }
  }

  /** Members and API servers read the renewed files by themselves. */
  #keepRenewed(pki: Pki): () => void {
    const { dataDir, plan, print: printLine } = this.#options;
    const warn = ({ err }: { err?: unknown }): void => printLine(`cannot renew certificates: ${String(err)}`);
    const reconcilers = new Reconcilers({ clock: nodeClock, logger: { info: () => undefined, warn } });
    const renewal = renewalReconciler({
      clock: nodeClock,
      disk: nodeDisk,
      leaves: () => localLeaves(dataDir, plan.host),
      onRenewed: async (leaves) => {
        await this.#writeKubeconfig({ ...pki, admin: await readPair(join(dataDir, 'pki', 'admin'), nodeDisk) });
        printLine(`renewed ${leaves.map(({ path }) => `${path}.crt`).join(', ')}`);
      },
    });
    void reconcilers.start(renewal);
    return () => reconcilers.stop();
  }

  async #writeKubeconfig({ ca, admin }: Pki): Promise<void> {
    this.#access = { ca: ca.certificatePem, cert: admin.certificatePem, key: admin.keyPem };
    await writeKubeconfig(this.kubeconfig, this.#serverUrl(), ca.certificatePem, admin);
  }

  #serverUrl(): string {
    const { balancerPort, members } = this.#options.plan;
    return this.#url('https', balancerPort ?? members[0]?.apiPort ?? 0);
  }

  /** Writes the current state to the endpoints file. Writes are serialized. */
  #write(): Promise<void> {
    const path = join(this.#options.dataDir, 'endpoints.json');
    this.#writing = this.#writing
      .then(() => writeEndpoints(path, this.endpoints()))
      .catch((error: unknown) => this.#options.print(`cannot write ${path}: ${String(error)}`));
    return this.#writing;
  }

  #url(scheme: string, port: number): string {
    const { host } = this.#options.plan;
    return `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}`;
  }
  #clientUrl = (member: PlannedMember): string => this.#url('http', member.clientPort);
  /** API servers connect as `root` with a certificate, so that enabling authentication does not lock them out. */
  #secureUrl = (member: PlannedMember): string => this.#url('https', member.securePort);
  #peerUrl = (member: PlannedMember): string => this.#url('http', member.peerPort);
  #apiUrl = (member: PlannedMember): string => this.#url('https', member.apiPort);
}

function startAll(children: readonly SupervisedChild[]): Stop {
  for (const child of children) child.start();
  return () => Promise.all(children.map((child) => child.stop()));
}

/** A process on a full disk may be unable to log why it exits. */
function isFull(directory: string): boolean {
  try {
    const { bavail, bsize } = statfsSync(directory);
    return bavail * bsize < UP_LIMITS.minFreeBytes;
  } catch {
    return false;
  }
}
