import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { freePorts } from '../../io/node/free-ports.ts';
import { sendOnce } from '../../kube-client/connections.ts';
import { client, KEELSON } from './cluster.ts';
import { type Host, LOOPBACK } from './hosts.ts';
import type { Running, RunResult } from './process.ts';
import { eventually } from './wait.ts';

/** The deadline of anything that a master does, which allows for a busy machine. */
export const WAIT = { timeoutMs: 120_000, everyMs: 250, maxEveryMs: 2000 };
const READY = /The master (\S+) is ready at (\S+)\.\n/;
const DEFAULT_PORTS = { api: 6443, client: 2379, peer: 2380 };

/** How a machine runs `keelson`. */
export interface MachineOptions {
  /** A temporary folder, which the machines of a cluster may share. */
  readonly folder: string;
  /** The host on which kubectl runs. Default: the machine's own. */
  readonly clients?: Host;
  /** Default: that of `keelson server`, in a working directory that is named after the host. */
  readonly dataDir?: string;
  readonly ports?: typeof DEFAULT_PORTS;
  /** Flags of every start. The arguments of a start override them. */
  readonly flags?: readonly string[];
  /** The `cli/main.js` of another build. */
  readonly program?: string | undefined;
  readonly nodeArgs?: readonly string[];
  readonly env?: Readonly<NodeJS.ProcessEnv>;
}

/** The machine of one master. Tests, chaos runs and benchmarks start all their masters with it. */
export class Machine {
  readonly host: Host;
  /** The working directory. */
  readonly home: string;
  readonly dataDir: string;
  readonly ports: typeof DEFAULT_PORTS;
  /** The variables of every start. */
  readonly env: Readonly<NodeJS.ProcessEnv>;
  /** The URL of the member. */
  readonly clientUrl: string;
  /** The URL of the API server. */
  url: string;
  /** The arguments of the last start. */
  args: readonly string[] = [];
  name = '';
  /** The `cli/main.js` of the next start. */
  program: string;
  server: Running | undefined;
  readonly #options: MachineOptions;

  /** Returns a machine on free ports of the loopback address, which needs no root. */
  static async onLoopback(
    dataDir: string,
    { host = LOOPBACK, flags = [], ...options }: Partial<MachineOptions & { readonly host: Host }> = {},
  ): Promise<Machine> {
    const [api = 0, client = 0, peer = 0] = await freePorts(3);
    const addresses = [
      ...['--advertise-address=127.0.0.1', `--secure-port=${api}`],
      ...[`--listen-client-urls=https://127.0.0.1:${client}`, `--listen-peer-urls=https://127.0.0.1:${peer}`],
    ];
    const ports = { api, client, peer };
    return new Machine(host, { ...options, folder: dirname(dataDir), dataDir, ports, flags: [...addresses, ...flags] });
  }

  constructor(host: Host, options: MachineOptions) {
    const { folder, dataDir, ports = DEFAULT_PORTS } = options;
    this.host = host;
    this.home = dataDir === undefined ? join(folder, host.address) : folder;
    this.dataDir = dataDir ?? join(this.home, 'keelson-server');
    this.ports = ports;
    this.env = options.env ?? {};
    this.url = `https://${host.address}:${ports.api}`;
    this.clientUrl = `https://${host.address}:${ports.client}`;
    this.program = options.program ?? KEELSON;
    this.#options = options;
  }

  /** Returns the arguments with which this master founds a cluster, if it is `founder`, or joins that of `founder`. */
  argsWith(founder: Machine): readonly string[] {
    if (founder === this) return ['server', '--init'];
    return ['server', `--join=${founder.url}`, `--token-file=${join(founder.dataDir, 'token')}`];
  }

  /** Starts the process without waiting for it. `args` begins with the command. */
  launch(args = this.args): Running {
    const { dataDir, flags = [], nodeArgs = [] } = this.#options;
    const own = dataDir === undefined ? flags : [`--data-dir=${dataDir}`, ...flags];
    mkdirSync(this.home, { recursive: true });
    this.args = args;
    const line = [...nodeArgs, this.program, ...args.toSpliced(1, 0, ...own)];
    this.server = this.host.start(process.execPath, line, { cwd: this.home, env: this.env });
    return this.server;
  }

  /** Starts the master and returns its output. */
  start(args = this.args): Promise<string> {
    this.launch(args);
    return this.untilReady();
  }

  /** Waits until the started master reports that it is ready, and returns its output. */
  async untilReady(timeoutMs = WAIT.timeoutMs): Promise<string> {
    const { server } = this;
    assert.ok(server);
    await server.waitFor(READY, timeoutMs);
    const [, name = '', url = ''] = READY.exec(server.output()) ?? [];
    this.name = name;
    // With --secure-port=0, only the master knows its port.
    if (this.host.address === LOOPBACK.address) this.url = url;
    return server.output();
  }

  keelson(...args: readonly string[]): Promise<RunResult> {
    return this.host.run(process.execPath, [KEELSON, ...args], { cwd: this.home, timeoutMs: WAIT.timeoutMs });
  }

  /** Runs kubectl. The words of `args` are separated by spaces. */
  kubectl(args: string, { kubeconfig = '', input = '' } = {}): Promise<RunResult> {
    const { clients = this.host } = this.#options;
    return clients.run(client('KUBECTL'), this.#kubectlArgs(args, kubeconfig), { input, ...WAIT });
  }

  startKubectl(args: string): Running {
    const { clients = this.host } = this.#options;
    return clients.start(client('KUBECTL'), this.#kubectlArgs(args, ''));
  }

  /** Returns the TLS options for one of the master's certificates. */
  credentials(name = 'admin', ca = 'ca'): Record<'ca' | 'cert' | 'key', string> {
    const read = (file: string): string => readFileSync(join(this.dataDir, 'pki', file), 'utf8');
    return { ca: read(`${ca}.crt`), cert: read(`${name}.crt`), key: read(`${name}.key`) };
  }

  /** Sends one request from this process as the administrator, and parses a JSON response. */
  async send(method: string, path: string, body?: unknown) {
    const request = { url: this.url + path, method, body, timeoutMs: 30_000 };
    const { status, text } = await sendOnce(this.credentials(), request);
    return { code: status, body: text.startsWith('{') ? JSON.parse(text) : text };
  }

  /** Waits until the API server passes its readiness check. */
  async untilServing(): Promise<void> {
    const isReady = async (): Promise<boolean> => (await this.send('GET', '/readyz')).code === 200;
    await eventually('the API server is ready', isReady, { ...WAIT, about: () => this.server?.errors() ?? '' });
  }

  /** Returns one series of the member's metrics, or NaN. */
  async metric(series: string): Promise<number> {
    const request = { url: `${this.clientUrl}/metrics`, accept: '*/*', timeoutMs: WAIT.timeoutMs };
    const { text } = await sendOnce(this.credentials('store-client', 'store-ca'), request);
    const line = text.split('\n').find((each) => each.startsWith(`${series} `));
    return Number(line?.slice(series.length));
  }

  #kubectlArgs(args: string, kubeconfig: string): readonly string[] {
    const file = kubeconfig || join(this.dataDir, 'kubeconfig');
    return [`--kubeconfig=${file}`, `--cache-dir=${join(this.#options.folder, 'cache')}`, ...args.split(' ')];
  }
}

/** Founds a cluster on the first machine, and joins the others in turn. The caller must stop their servers. */
export async function startMasters(machines: readonly Machine[], flags: readonly string[] = []): Promise<void> {
  for (const machine of machines) await machine.start([...machine.argsWith(machines[0] ?? machine), ...flags]);
}

/** Returns the arguments of the join command in a text. */
export const joinArgs = (text: string): readonly string[] =>
  /keelson (server --join .*)/.exec(text)?.[1]?.split(' ') ?? [];

/** Starts `keelson balance` on a free loopback port of `host`, and waits until it has found every server ready. */
export async function startBalancer(
  host: Host,
  urls: readonly string[],
  program = KEELSON,
): Promise<Running & { readonly url: string }> {
  const balancer = host.start(process.execPath, [program, 'balance', '--listen=127.0.0.1:0', `--servers=${urls}`]);
  try {
    await balancer.waitFor(new RegExp(`(?:API server is ready[^]*){${urls.length}}`), WAIT.timeoutMs);
  } catch (error) {
    await balancer.stop('SIGKILL');
    throw error;
  }
  return { ...balancer, url: /"url":"([^"]+)"/.exec(balancer.output() + balancer.errors())?.[1] ?? '' };
}
