import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { KEELSON } from '../../test/kit/cluster.ts';
import { spawnKubeApiserver, spawnKubeProgram, writeKubeconfig } from '../../test/kit/kubernetes.ts';
import { type Running, start } from '../../test/kit/process.ts';
import { profileArgs } from '../servers.ts';
import { ADMIN_TOKEN, Client, nodeName, tokenOf, until } from './client.ts';
import type { Options, Side } from './options.ts';

export interface MasterOptions extends Pick<Options, 'nodes' | 'soakMs' | 'profileFolder' | 'limitMs'> {
  readonly side: Side;
  /** Shared by all masters, and prepared by `writeCredentials`. */
  readonly folder: string;
  readonly storeUrls: readonly string[];
  readonly port: number;
}

/** The delay before a program that has exited is restarted. */
const RESTART_MS = 200;

/** The programs of one master, without the store. Each is restarted when it exits, as by a service manager. */
export class Master {
  readonly #options: MasterOptions;
  /** The API server is the first. */
  #programs: Running[] = [];
  #exits = 0;

  constructor(options: MasterOptions) {
    this.#options = options;
  }

  get pids(): readonly number[] {
    return this.#programs.map(({ pid }) => pid);
  }

  /** Number of times that a program has exited without being killed by the benchmark. */
  get exits(): number {
    return this.#exits;
  }

  /** Resolves when the API server is ready. */
  async start(): Promise<void> {
    const { side, port, limitMs } = this.#options;
    this.#programs = [];
    this.#supervise(side === 'kubernetes' ? kubeApiserver(this.#options) : keelson(this.#options));
    const client = new Client([port]);
    const isReady = async (): Promise<boolean> => (await client.send('GET', '/readyz')).status === 200;
    const readyMs = await until(async () => this.#programs[0]?.child.exitCode !== null || isReady(), limitMs);
    await client.close();
    if (readyMs === undefined || this.#programs[0]?.child.exitCode !== null)
      throw new Error(`an API server did not become ready\n${this.#programs[0]?.errors().slice(-3000)}`);
    if (side === 'kubernetes') for (const program of kubeComponents(this.#options)) this.#supervise(program);
  }

  /** Kills the API server, which is then restarted. */
  killApiServer(): void {
    this.#programs[0]?.child.kill('SIGKILL');
  }

  /** Ends all programs until the next `start`. */
  async stop(signal: NodeJS.Signals): Promise<void> {
    await Promise.all(this.#programs.splice(0).map((program) => program.stop(signal)));
  }

  #supervise(spawn: () => Running, index = this.#programs.length): void {
    const program = spawn();
    this.#programs[index] = program;
    program.child.once('exit', () => {
      if (!program.child.killed) this.#exits++;
      setTimeout(() => this.#programs[index] === program && this.#supervise(spawn, index), RESTART_MS);
    });
  }
}

/** Writes the tokens of the administrator and of each node. */
export async function writeCredentials(folder: string, nodes: number): Promise<void> {
  const names = Array.from({ length: nodes }, (_, i) => nodeName(i));
  const lines = names.map((name) => `${tokenOf(name)},system:node:${name},${name},system:nodes\n`);
  await writeFile(join(folder, 'tokens'), `${ADMIN_TOKEN},admin,admin,system:masters\n${lines.join('')}`);
}

const apiServerFlags = ({ storeUrls, folder, port, soakMs }: MasterOptions): readonly string[] => [
  ...[`--etcd-servers=${storeUrls.join(',')}`, `--token-auth-file=${join(folder, 'tokens')}`],
  ...['--bind-address=127.0.0.1', `--secure-port=${port}`, `--cert-dir=${join(folder, 'certs')}`],
  '--authorization-mode=Node,RBAC',
  // With the default of an hour, the number of events would grow during the whole soak.
  ...(soakMs > 0 ? ['--event-ttl=10m'] : []),
];

function keelson(options: MasterOptions): () => Running {
  const { side, nodes, profileFolder } = options;
  const args = [
    ...profileArgs(profileFolder),
    ...[KEELSON, 'apiserver', ...apiServerFlags(options), '--controllers=*,workloads'],
    `--simulated-nodes=${side === 'simulated' ? nodes : 0}`,
  ];
  return () => start(process.execPath, args, { env: PROCESS_SETTINGS });
}

function kubeApiserver(options: MasterOptions): () => Running {
  return () => spawnKubeApiserver(options.folder, apiServerFlags(options));
}

function kubeComponents({ folder, port }: MasterOptions): readonly (() => Running)[] {
  const server = `https://127.0.0.1:${port}`;
  const path = writeKubeconfig(join(folder, `kubeconfig-${port}`), { server, token: ADMIN_TOKEN });
  const common = [`--kubeconfig=${path}`, '--secure-port=0', '--kube-api-qps=5000', '--kube-api-burst=5000'];
  const workers = ['--concurrent-deployment-syncs=20', '--concurrent-replicaset-syncs=20'];
  return [
    () => spawnKubeProgram('kube-controller-manager', [...common, ...workers]),
    () => spawnKubeProgram('kube-scheduler', common),
  ];
}
