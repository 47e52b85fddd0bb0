import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { client, clientAt, KEELSON } from '../kit/cluster.ts';
import type { Host } from '../kit/hosts.ts';
import { eventually, type Running, type RunResult } from '../kit/process.ts';
import { librariesIn } from './trial-node.ts';

export const WAIT = { timeoutMs: 120_000, everyMs: 500 };
const READY = /The master (\S+) is ready/;

/** A host with its working directory, in which `keelson` uses its default data directory. */
export class Machine {
  readonly host: Host;
  readonly home: string;
  readonly dataDir: string;
  readonly url: string;
  readonly #clients: Host;
  /** The arguments of the last start. */
  args: readonly string[] = [];
  name = '';
  server: Running | undefined;

  /** kubectl runs on the host `clients`. */
  constructor(host: Host, { folder, clients }: { readonly folder: string; readonly clients: Host }) {
    this.host = host;
    this.home = join(folder, host.address);
    this.dataDir = join(this.home, 'keelson-server');
    this.url = `https://${host.address}:6443`;
    this.#clients = clients;
  }

  /** Starts the master and returns its output. */
  start(args = this.args): Promise<string> {
    this.args = args;
    this.server = this.host.start(process.execPath, [KEELSON, ...args], { cwd: this.home });
    return this.untilReady();
  }

  /** Waits until the started master is ready, and returns its output. */
  async untilReady(): Promise<string> {
    assert.ok(this.server);
    await this.server.waitFor(READY, WAIT.timeoutMs);
    this.name = READY.exec(this.server.output())?.[1] ?? '';
    return this.server.output();
  }

  keelson(...args: readonly string[]): Promise<RunResult> {
    return this.host.run(process.execPath, [KEELSON, ...args], { cwd: this.home, timeoutMs: WAIT.timeoutMs });
  }

  /** Runs kubectl. The words of `args` are separated by spaces. */
  kubectl(args: string, { kubeconfig = '', input = '' } = {}): Promise<RunResult> {
    return this.#clients.run(client('KUBECTL'), this.#kubectlArgs(args, kubeconfig), { input, ...WAIT });
  }

  startKubectl(args: string): Running {
    return this.#clients.start(client('KUBECTL'), this.#kubectlArgs(args, ''));
  }

  #kubectlArgs(args: string, kubeconfig: string): readonly string[] {
    const file = kubeconfig || join(this.dataDir, 'kubeconfig');
    return [`--kubeconfig=${file}`, `--cache-dir=${join(this.home, '..', 'cache')}`, ...args.split(' ')];
  }
}

/** Returns the output of a program that must succeed. */
export async function output(running: Promise<RunResult>): Promise<string> {
  const { code, stdout, stderr } = await running;
  assert.equal(code, 0, stderr);
  return stdout;
}

/** Returns the arguments of the join command in a text. */
export const joinArgs = (text: string): readonly string[] =>
  /keelson (server --join .*)/.exec(text)?.[1]?.split(' ') ?? [];

/** Creates ConfigMaps through every master, and records those that were acknowledged. */
export class Load {
  readonly #host: Host;
  readonly #machines: readonly Machine[];
  readonly #runs: Running[] = [];

  constructor(host: Host, machines: readonly Machine[]) {
    this.#host = host;
    this.#machines = machines;
  }

  /** Starts or continues with the current credentials of a master. */
  async startWith({ dataDir, home }: Machine): Promise<void> {
    await this.stop();
    const prefix = `load-${this.#runs.length}`;
    await cp(join(dataDir, 'pki'), join(home, prefix), { recursive: true });
    const args = [join(home, prefix), prefix, ...this.#machines.map(({ url }) => url)];
    this.#runs.push(this.#host.start(process.execPath, [join(import.meta.dirname, 'masters-load.js'), ...args]));
    await this.continues();
  }

  async stop(): Promise<void> {
    await this.#runs.at(-1)?.stop();
  }

  acknowledged(): readonly string[] {
    return this.#runs.flatMap((run) => run.output().split('\n').slice(0, -1));
  }

  /** Waits for more acknowledged writes. */
  async continues(): Promise<void> {
    const count = this.acknowledged().length;
    await eventually('more writes', () => this.acknowledged().length >= count + 10 || undefined, WAIT);
  }

  /** Asserts that a master has every write that was acknowledged so far. */
  async assertStoredOn(machine: Machine): Promise<void> {
    const names = this.acknowledged();
    const stored = new Set((await output(machine.kubectl('get configmaps -o name'))).split('\n'));
    assert.deepEqual(
      names.filter((name) => !stored.has(`configmap/${name}`)),
      [],
    );
  }
}

/** Starts haproxy with the configuration in the manual, and returns its URL on `host`. */
export async function startHaproxy(host: Host, folder: string): Promise<string> {
  const page = await readFile(join(import.meta.dirname, '../../../docs/operating/one-address.md'), 'utf8');
  const file = join(folder, 'haproxy.cfg');
  await writeFile(file, /```\n(defaults\n[^`]+)/.exec(page)?.[1]?.replaceAll('10.0.0.', '192.0.2.') ?? '');
  const tree = clientAt('haproxy');
  const env = { LD_LIBRARY_PATH: librariesIn(tree).join(':') };
  const haproxy = host.start(join(tree, 'usr/sbin/haproxy'), ['-db', '-n', '200', '-f', file], { env });
  const url = 'https://127.0.0.1:7443';
  const isReady = async (): Promise<true | undefined> =>
    (await host.run('curl', ['-sk', '--noproxy', '*', `${url}/readyz`])).stdout === 'ok' || undefined;
  await eventually('haproxy', isReady, { ...WAIT, about: haproxy.errors });
  return url;
}
