import assert from 'node:assert/strict';
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Machine } from '../../kit/masters.ts';
import { variants } from '../../kit/variants.ts';
import type { Cluster, Observer } from '../recovery-pairs/observer.ts';
import { createTenant, defineKinds } from './access.ts';
import { CLIENTS } from './clients.ts';
import { Deployment } from './deployment.ts';
import { type Client, Subject } from './subject.ts';

/** Runs all clients at once on three masters. Each check continues from the one before. */
export class Libraries {
  readonly #cluster: Cluster;
  readonly #subjects: Subject[] = [];
  /** The last check. After a failure, later ones repeat its error instead of waiting for the same client again. */
  #checked: Promise<unknown> = Promise.resolve();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Builds the programs. Call it before the masters start, which a build would delay. */
  async build(): Promise<void> {
    for (const client of CLIENTS) await client.command();
  }

  async start(): Promise<void> {
    const [first] = this.#cluster.machines;
    await defineKinds(first);
    await cp(join(first.dataDir, 'pki'), this.#cluster.at('clients-pki'), { recursive: true });
    for (const client of CLIENTS) this.#subjects.push(new Subject(client, await deploy(client, this.#cluster)));
    await this.#work(first);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#subjects.map(({ deployment }) => deployment.stop()));
  }

  /** Checks that caches and leaders follow the writes while a master is killed and restarted; before a release, each. */
  async killMasters(): Promise<void> {
    const { machines } = this.#cluster;
    for (const master of variants(machines)) {
      const other = machines.find((each) => each !== master) ?? master;
      await Promise.all([this.#work(other), master.server?.stop('SIGKILL')]).finally(() => master.start());
    }
    for (const subject of this.#subjects) subject.assertCacheNeverWentBack();
    this.#assertOneLeaderAtATime();
  }

  /** Checks that another replica of each client takes over. */
  async killLeaders(): Promise<void> {
    for (const { client, deployment } of this.#subjects)
      await (deployment.terms().at(-1) ?? assert.fail(`${client.name} has had no leader`)).process.stop('SIGKILL');
    await this.#work(this.#cluster.machines[0]);
    this.#assertOneLeaderAtATime();
  }

  /** Checks that the caches drop the writes that a recovery or a restore has lost. */
  observeRecovery(): Observer {
    const [first, second] = this.#cluster.machines;
    const saved = this.#subjects.map((subject) => ({ subject, values: subject.expected }));
    return {
      name: 'client libraries',
      withoutFirst: () => this.#work(second),
      afterRecovery: async () => {
        for (const { subject, values } of saved) subject.expected = values;
        await this.#untilCurrent(first);
        await this.#work(first);
        this.#assertOneLeaderAtATime();
      },
    };
  }

  /** Returns the number of leaders that each client has had. */
  describeLeaders(): string {
    return this.#subjects.map(({ client, deployment }) => `${client.name} ${deployment.terms().length}`).join(', ');
  }

  async #work(master: Machine): Promise<void> {
    await Promise.all(this.#subjects.map((each) => each.change(master)));
    await this.#untilCurrent(master);
  }

  async #untilCurrent(master: Machine): Promise<void> {
    this.#checked = this.#checked.then(() => Promise.all(this.#subjects.map((each) => each.untilCurrent(master))));
    await this.#checked;
  }

  #assertOneLeaderAtATime(): void {
    for (const subject of this.#subjects) if (!subject.client.mayOverlap) subject.assertOneLeaderAtATime();
  }
}

async function deploy(client: Client, cluster: Cluster): Promise<Deployment> {
  const { url } = await cluster.balancerOf(cluster.machines);
  const kubeconfig = cluster.at(`${client.name}.kubeconfig`);
  await writeFile(kubeconfig, JSON.stringify(await createTenant(cluster.machines[0], client.name, url)));
  return new Deployment(await client.command(), {
    NAMESPACE: client.name,
    KUBECONFIG: kubeconfig,
    ENDPOINTS: cluster.machines.map(({ clientUrl }) => clientUrl).join(),
    PKI: cluster.at('clients-pki'),
    NO_PROXY: '*',
    no_proxy: '*',
  });
}
