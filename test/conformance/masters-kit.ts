import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { clientAt } from '../kit/cluster.ts';
import type { Host } from '../kit/hosts.ts';
import { type Machine, WAIT } from '../kit/masters.ts';
import { output, type Running } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';
import { librariesIn } from './trial-node.ts';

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
    await eventually('more writes', () => this.acknowledged().length >= count + 10, WAIT);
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

/** Starts haproxy with the configuration in the manual, whose addresses `adapt` replaces. */
export async function startHaproxy(host: Host, folder: string, adapt: (text: string) => string): Promise<Running> {
  const page = await readFile(join(import.meta.dirname, '../../../docs/operating/masters.md'), 'utf8');
  const file = join(folder, 'haproxy.cfg');
  const text = adapt(/```\n(defaults\n[^`]+)/.exec(page)?.[1] ?? '');
  await writeFile(file, text);
  const tree = clientAt('haproxy');
  const env = { LD_LIBRARY_PATH: librariesIn(tree).join(':') };
  const haproxy = host.start(join(tree, 'usr/sbin/haproxy'), ['-db', '-n', '200', '-f', file], { env });
  const url = `https://${/bind (\S+)/.exec(text)?.[1]}/readyz`;
  const isReady = async (): Promise<boolean> =>
    (await host.run('curl', ['-sk', '--noproxy', '*', url])).stdout === 'ok';
  await eventually('haproxy', isReady, { ...WAIT, about: haproxy.errors });
  return haproxy;
}
