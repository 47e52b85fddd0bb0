/** Plays random steps of Helm and kubectl on declared members, during faults, and checks the cluster after each. */

import type { DeclaredRestore } from '../../../config/member/declared-options.ts';
import { pending, waitFor } from '../../../server/host/wait.ts';
import { Site } from '../life/site.ts';
import type { World } from '../world.ts';
import type { Pod } from './pod.ts';
import { Release } from './release.ts';
import { Writes } from './writes.ts';

const CHART = { pods: 5, hasArchive: true, syncMs: 20_000 };
const STEPS_PER_RUN = 6;
/** Longer than the time for which a removed member stays out. */
const SETTLE_MS = 420_000;
const LONGEST_RUN_MS = 3_600_000;
/** The time in which the archive gets an acknowledged write, and a wrong founding would happen. */
const QUIET_MS = 15_000;

/** Runs the steps of the world's seed. */
export async function simulateChart(world: World): Promise<void> {
  let isDone = false;
  new Scenario(new Site(world)).run().then(
    () => {
      isDone = true;
    },
    (error: Error) => world.violations.push(`the run broke: ${error.stack}`),
  );
  if (!(await world.until(() => isDone, LONGEST_RUN_MS))) world.violations.push('the steps did not end');
}

class Scenario {
  readonly #site: Site;
  readonly #release: Release;
  readonly #writes: Writes;
  readonly #hasPassword: boolean;
  #restore: DeclaredRestore | undefined;

  /** Each step begins and ends with a settled cluster. */
  readonly #steps: Readonly<Record<string, () => Promise<void>>> = {
    'scale the chart': () => this.#release.upgrade(this.#site.prng.pick([1, 2, 3, 3, 4, 5, 5])),
    'scale down and up at once': async () => {
      await this.#release.upgrade(3);
      await this.#release.upgrade(5);
    },
    'scale to 0 and back': () =>
      this.#keepingMembers(async ({ length }) => {
        await this.#release.upgrade(0);
        await this.#release.upgrade(length);
      }),
    'scale with kubectl': () =>
      this.#keepingMembers(async ({ length }) => {
        await this.#release.scale(this.#site.prng.between(0, 5));
        await this.#sleep(QUIET_MS);
        await this.#release.scale(length);
      }),
    'delete Pods': () =>
      this.#keepingMembers(async (pods) => {
        const some = pods.filter(() => this.#site.prng.chance(0.6));
        await Promise.all(some.map((pod) => pod.delete().then(() => pod.create())));
      }),
    'lose volumes': () => this.#loseMinority(),
    'lose all volumes but one': () => this.#recover(),
    'lose the cluster': () => this.#loseCluster(),
  };

  constructor(site: Site) {
    this.#site = site;
    this.#hasPassword = site.prng.chance(0.5);
    this.#release = new Release(site, { ...CHART, rootPassword: this.#hasPassword ? 'secret' : undefined });
    this.#writes = new Writes(site);
  }

  async run(): Promise<void> {
    const { prng, world } = this.#site;
    for (const work of [this.#writes.run(this.#release.pods), this.#watchAuthentication()])
      work.catch((error: Error) => world.violations.push(`a client broke: ${error.stack}`));
    await this.#play('install', () => this.#release.upgrade(prng.pick([1, 3, 3, 5])));
    for (let count = 0; count < STEPS_PER_RUN; count++) await this.#play(...prng.pick(Object.entries(this.#steps)));
  }

  async #play(name: string, step: () => Promise<void>): Promise<void> {
    this.#site.note(() => `! ${name}`);
    await Promise.all([step(), this.#disturb()]);
    await this.#settle(name);
  }

  /** Cuts power, also in the middle of a disk operation, isolates Pods and fails the archive, and then heals all. */
  async #disturb(): Promise<void> {
    const { prng, world, buckets } = this.#site;
    const { pods } = this.#release;
    for (let count = prng.pick([0, 2, 6]); count > 0; count--) {
      await this.#sleep(1);
      const pod = prng.pick(pods);
      const others = pods.flatMap(({ name }) => (name === pod.name ? [] : name));
      prng.pick([
        () => pod.cutPower(),
        () => pod.volume.disk.tripIn(prng.between(1, 120), () => pod.cutPower()),
        () => pod.volume.disk.tripIn(prng.between(1, 120), () => pod.cutPower()),
        () => world.network.partition([pod.name], others),
        () => Object.assign(buckets.faults, { failed: 0.2 }),
      ])();
      await this.#sleep(6000 * prng.unit());
    }
    world.network.heal();
    buckets.faults.failed = 0;
    for (const { volume } of pods) volume.disk.heal();
  }

  /** Waits until exactly the declared members vote, and checks that each has all acknowledged writes. */
  async #settle(step: string): Promise<void> {
    const { declared } = this.#release;
    const names = declared.map(({ name }) => name).join();
    const isSettled = ({ serving }: Pod): boolean => {
      const members = serving?.member.machine.members() ?? [];
      const voters = members.flatMap(({ name, isLearner }) => (isLearner ? 'a learner' : name));
      return voters.sort().join() === names;
    };
    for (const pod of declared) {
      const revision = await this.#await(`${pod.name} did not settle after "${step}"`, async () =>
        declared.every(isSettled) ? this.#writes.write(pod) : undefined,
      );
      const missing = this.#writes.missingOn(pod, revision);
      if (missing.length > 0) this.#fail(`after "${step}", ${pod.name} lacks ${missing.join()}`);
    }
  }

  async #keepingMembers(step: (pods: readonly Pod[]) => Promise<void>): Promise<void> {
    const { declared } = this.#release;
    const ids = (): string => declared.map(({ serving }) => serving?.id).join();
    const before = ids();
    await step(declared);
    await this.#await('the members have changed', () => ids() === before || undefined);
  }

  /** Loses the volumes of a minority, and sometimes once more while they rejoin. */
  async #loseMinority(): Promise<void> {
    const { prng } = this.#site;
    const { declared } = this.#release;
    const first = prng.between(0, declared.length - 1);
    const lost = [...declared, ...declared].slice(first, first + Math.floor((declared.length - 1) / 2));
    for (let count = prng.between(1, 2); count > 0; count--) {
      await this.#release.replaceVolumes(lost);
      await this.#sleep(3000 * prng.unit());
    }
  }

  /** Loses a majority and then the rest. The members must wait both times, and until a new restore is declared. */
  async #loseCluster(): Promise<void> {
    const { prng } = this.#site;
    const { declared, pods } = this.#release;
    // The archive can have a gap from the time of the faults.
    await this.#sleep(3 * QUIET_MS);
    const point = Math.max(...this.#writes.acknowledged.keys());
    await this.#sleep(QUIET_MS);
    await this.#await('the archive has not caught up', () => declared.some(hasArchived(point)) || undefined);
    const majority = declared.slice(0, Math.floor(declared.length / 2) + 1);
    if (majority.length < declared.length) {
      await this.#release.replaceVolumes(majority);
      await this.#expectWaiting(majority, /has no quorum without this member/);
    }
    await this.#release.replaceVolumes(pods);
    await this.#expectWaiting(declared, this.#restore === undefined ? /the archive has data/ : /was done before/);
    this.#writes.forgetAfter(point);
    const isLatest = this.#restore === undefined && prng.chance(0.5);
    this.#restore = {
      target: isLatest ? { type: 'latest' } : { type: 'revision', revision: point },
      timeline: undefined,
    };
    await this.#release.upgrade(declared.length, { restore: this.#restore });
  }

  /** The others must wait until a recovery is declared, whatever an earlier one has left in the values. */
  async #recover(): Promise<void> {
    const { declared } = this.#release;
    if (declared.length === 1) return;
    const survivor = this.#site.prng.pick(declared);
    const lost = declared.filter((pod) => pod !== survivor);
    await this.#release.replaceVolumes(lost);
    await this.#expectWaiting(lost, /has no quorum without this member/);
    const recoverAt = await this.#await('the survivor does not run', () => survivor.serving?.member.machine.revision);
    this.#writes.forgetAfter(recoverAt);
    await this.#release.upgrade(declared.length, { recoverAt });
  }

  async #expectWaiting(pods: readonly Pod[], reason: RegExp): Promise<void> {
    const isWaiting = (): true | undefined => pods.every((pod) => reason.test(pod.reason)) || undefined;
    await this.#await(`the members do not report ${reason}`, isWaiting);
    await this.#sleep(QUIET_MS);
    const started = pods.find(({ serving }) => serving !== undefined);
    if (started !== undefined) this.#fail(`${started.name} has started although ${reason}`);
  }

  async #watchAuthentication(): Promise<void> {
    while (this.#hasPassword && !this.#site.world.isStopped) {
      const open = this.#release.pods.find(({ serving }) => serving?.member.machine.auth.enabled === false);
      if (open !== undefined) this.#fail(`${open.name} serves clients without authentication`);
      await this.#sleep(100);
    }
  }

  async #await<T>(failure: string, attempt: () => T | undefined | Promise<T | undefined>): Promise<T> {
    const wait = { clock: this.#site.clock, timeoutMs: SETTLE_MS, onTimeout: () => undefined };
    const result = await waitFor(wait, async () => (await attempt()) ?? pending());
    if (result !== undefined) return result;
    const states = this.#release.pods.map(({ name, serving, reason }) => `${name}: ${serving ? 'serves' : reason}`);
    throw new Error(`${failure}; ${states.join('; ')}`);
  }

  #fail(text: string): void {
    this.#site.world.violations.push(text);
  }

  #sleep(durationMs: number): Promise<void> {
    return this.#site.world.clock.sleep(durationMs);
  }
}

const hasArchived =
  (revision: number) =>
  ({ serving }: Pod): boolean =>
    (serving?.backup.status()?.revision ?? 0) >= revision;
