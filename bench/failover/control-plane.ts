import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Connections } from '../../client/kube/connections.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { client, KEELSON } from '../../test/kit/cluster.ts';
import type { PeerRelay } from '../../test/kit/etcd.ts';
import { spawnKubeApiserver, spawnKubeProgram, writeKubeconfig } from '../../test/kit/kubernetes.ts';
import { eventually, type Running, start } from '../../test/kit/process.ts';
import { type SideName, TOKEN } from '../kube/servers.ts';

interface PlaneOptions {
  readonly folder: string;
  readonly relay?: PeerRelay;
  /** Runs Kubernetes' controllers and scheduler at their best: on the same master, and without rate limits. */
  readonly isTuned?: boolean;
}

export const MASTERS = [0, 1, 2] as const;
const WAIT = { timeoutMs: 180_000, everyMs: 100 };

/**
 * Three masters behind `keelson balance`. A master is one `keelson server`, or etcd, kube-apiserver,
 * kube-controller-manager and kube-scheduler stacked as kubeadm does. Election and lease times are the defaults.
 */
export class ControlPlane {
  readonly connections = new Connections({ token: TOKEN, isInsecure: true });
  /** Sends a request without retries, so that every failure is counted. The status is 0 if there is no response. */
  readonly send = (method: string, url: string, body?: object): Promise<{ status: number; body: string }> =>
    this.connections.send({ method, url, body, timeoutMs: 10_000 }).then(
      ({ status, text }) => ({ status, body: text }),
      (error: Error) => ({ status: 0, body: error.message }),
    );
  readonly #name: SideName;
  readonly #folder: string;
  readonly #isTuned: boolean;
  #peerHost = '127.0.0.1';
  readonly #ports: readonly number[];
  /** The processes of each master, in the order of their start. */
  readonly #processes: Running[][] = [[], [], []];
  #balancer: Running | undefined;

  constructor(
    name: SideName,
    { folder, ports, isTuned = false }: PlaneOptions & { readonly ports: readonly number[] },
  ) {
    this.#name = name;
    this.#folder = folder;
    this.#isTuned = isTuned;
    this.#ports = ports;
  }

  /** Starts a control plane, calls `use` and stops it. */
  static async use<T>(name: SideName, options: PlaneOptions, use: (plane: ControlPlane) => Promise<T>): Promise<T> {
    const { folder, relay } = options;
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'tokens'), `${TOKEN},admin,admin,system:masters\n`, { mode: 0o600 });
    const plane = new ControlPlane(name, { ...options, ports: await freePorts(10) });
    if (relay !== undefined) plane.#peerHost = await relay(plane.#ports.slice(7));
    try {
      await Promise.all(MASTERS.map((i) => plane.start(i)));
      const flags = [`--listen=${new URL(plane.url).host}`, `--servers=${MASTERS.map((i) => plane.apiUrl(i)).join()}`];
      plane.#balancer = start(process.execPath, [KEELSON, 'balance', ...flags]);
      await plane.#balancer.waitFor(/(?:API server is ready[\s\S]*){3}/, WAIT.timeoutMs);
      return await use(plane);
    } finally {
      plane.connections.close();
      await Promise.all([plane.#balancer, ...plane.#processes.flat()].map((each) => each?.stop('SIGKILL')));
    }
  }

  /** The balancer's URL. */
  get url(): string {
    return this.apiUrl(3);
  }

  apiUrl(i: number): string {
    return `https://127.0.0.1:${this.#ports[i]}`;
  }

  /** Starts a master, and resolves when its API server is ready. */
  async start(i: number): Promise<void> {
    const processes: Running[] = [];
    this.#processes[i] = processes;
    const about = (): string => processes.map((each) => each.errors().slice(-2000)).join('\n');
    if (this.#name === 'keelson') {
      const flags = [...this.#storeFlags(i), ...this.#apiFlags(i), `--cert-dir=${this.#folder}`];
      const own = ['--admin-kubeconfig=none', '--controllers=*,workloads'];
      processes.push(start(process.execPath, [KEELSON, 'server', ...flags, ...own]));
    } else {
      processes.push(start(client('ETCD'), this.#storeFlags(i)));
      const isHealthy = async (): Promise<true | undefined> =>
        (await fetch(`${this.#storeUrl(i)}/health`)).ok || undefined;
      await eventually(`etcd ${i} is healthy`, isHealthy, { ...WAIT, about });
      processes.push(spawnKubeApiserver(this.#folder, [...this.#apiFlags(i), ...this.#kubeApiserverFlags(i)]));
    }
    const isReady = async (): Promise<true | undefined> =>
      (await this.send('GET', `${this.apiUrl(i)}/readyz`)).status === 200 || undefined;
    await eventually(`master ${i} is ready`, isReady, { ...WAIT, about });
    if (this.#name === 'keelson' || (this.#isTuned && i > 0)) return;
    const kubeconfig = writeKubeconfig(join(this.#folder, `kubeconfig${i}`), { server: this.apiUrl(i), token: TOKEN });
    const flags = [`--kubeconfig=${kubeconfig}`, '--secure-port=0'];
    if (this.#isTuned) flags.push('--kube-api-qps=10000', '--kube-api-burst=10000');
    processes.push(spawnKubeProgram('kube-controller-manager', flags), spawnKubeProgram('kube-scheduler', flags));
  }

  /** Kills all processes of a master at once, or stops them in the reverse order of their start. */
  async stop(i: number, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const processes = this.#processes[i] ?? [];
    if (signal === 'SIGKILL') await Promise.all(processes.map((each) => each.stop(signal)));
    else for (const each of processes.toReversed()) await each.stop(signal);
    this.#processes[i] = [];
  }

  /** Returns the master that runs the controllers, after making it the leader of the store as well. */
  async leadingMaster(): Promise<number> {
    const leader = await eventually('a master runs the controllers', () => this.#controllersLeader(), WAIT);
    const status = (i: number) =>
      this.#callStore<{ header: { member_id: string }; leader: string }>(i, 'maintenance/status', {});
    const leads = async (): Promise<true | undefined> => {
      const { header, leader: current } = await status(leader);
      if (header.member_id === current) return true;
      // Only the leader accepts the request.
      for (const i of MASTERS)
        await this.#callStore(i, 'maintenance/transfer-leadership', { targetID: header.member_id });
      return undefined;
    };
    await eventually(`master ${leader} leads the store`, leads, WAIT);
    return leader;
  }

  async #controllersLeader(): Promise<number | undefined> {
    if (this.#name === 'kubernetes')
      return MASTERS.find((i) => /successfully acquired lease/i.test(this.#processes[i]?.[2]?.errors() ?? ''));
    const key = btoa('/keelson/registry/controllers');
    const { kvs } = await this.#callStore<{ kvs?: readonly { value: string }[] }>(0, 'kv/range', { key });
    return MASTERS.find((i) => atob(kvs?.[0]?.value ?? '').endsWith(`:${this.#ports[i]}`));
  }

  async #callStore<T>(i: number, path: string, body: object): Promise<T> {
    const options = { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(10_000) };
    return (await (await fetch(`${this.#storeUrl(i)}/v3/${path}`, options)).json()) as T;
  }

  #storeUrl(i: number): string {
    return `http://127.0.0.1:${this.#ports[4 + i]}`;
  }

  #storeFlags(i: number): readonly string[] {
    const peerUrl = (m: number, host = this.#peerHost): string => `http://${host}:${this.#ports[7 + m]}`;
    return [
      ...[`--name=m${i}`, `--data-dir=${join(this.#folder, `m${i}`)}`],
      ...[`--listen-client-urls=${this.#storeUrl(i)}`, `--advertise-client-urls=${this.#storeUrl(i)}`],
      ...[`--listen-peer-urls=${peerUrl(i, '127.0.0.1')}`, `--initial-advertise-peer-urls=${peerUrl(i)}`],
      `--initial-cluster=${MASTERS.map((m) => `m${m}=${peerUrl(m)}`).join()}`,
    ];
  }

  #apiFlags(i: number): readonly string[] {
    return [
      ...['--bind-address=127.0.0.1', `--secure-port=${this.#ports[i]}`, '--authorization-mode=RBAC'],
      ...[`--token-auth-file=${join(this.#folder, 'tokens')}`, '--shutdown-delay-duration=2s'],
    ];
  }

  #kubeApiserverFlags(i: number): readonly string[] {
    return [
      ...[`--etcd-servers=${this.#storeUrl(i)}`, `--cert-dir=${join(this.#folder, `certs${i}`)}`],
      '--endpoint-reconciler-type=none',
      // Without a grace period, it waits a minute for open watches before it exits.
      '--shutdown-watch-termination-grace-period=1s',
    ];
  }
}
