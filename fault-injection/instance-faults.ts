import { rename, writeFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { StoreError } from '../base/store-error.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import { findShortage } from '../etcd-client/shortage.ts';
import { AlarmAction, AlarmType, EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../proto/gen/etcd.ts';
import type { ControlPlane, Instance } from './control-plane.ts';
import { INJECT_LIMITS } from './limits.ts';
import type { ControlPlaneFault, Target } from './types.d.ts';

/** A state that faults put instances in. An instance is in it as long as any fault says so. */
interface Condition {
  readonly type: 'down' | 'frozen' | 'full';
  readonly instances: readonly number[];
}

type Heal = () => Promise<void>;

const CALL = { timeoutMs: INJECT_LIMITS.statusMs };

/** Applies control-plane faults to the instances of a cluster. */
export class InstanceFaults {
  readonly #plane: ControlPlane;
  readonly #signal: AbortSignal;
  readonly #conditions = new Set<Condition>();
  /** Serializes starts and stops. */
  #last: Promise<unknown> = Promise.resolve();
  #hasBackup = false;
  /** Whether a full disk may have left an alarm. */
  #wasFull = false;

  /** `signal` is aborted when the cluster stops. */
  constructor(plane: ControlPlane, signal: AbortSignal) {
    this.#plane = plane;
    this.#signal = signal;
  }

  /** Returns the index of the member that a majority follows. Errors: a timeout. */
  leader(): Promise<number> {
    const { instances } = this.#plane;
    return this.#until('the store has no leader', INJECT_LIMITS.electionMs, async () => {
      const statuses = await Promise.all(
        instances.map((_, i) =>
          this.#storeOf(i)
            ?.status(CALL)
            .catch(() => undefined),
        ),
      );
      const followers = (id: bigint | undefined): number => statuses.filter((one) => one && one.leader === id).length;
      const found = statuses.findIndex(
        (status) => status?.leader === status?.header?.memberId && followers(status?.leader) > instances.length / 2,
      );
      return found < 0 ? undefined : found;
    });
  }

  /** Returns the store's current revision. Errors: a timeout. */
  revision(): Promise<number> {
    return this.#atLeader('the store does not respond', async (kv) => {
      return (await kv.range({ ...EMPTY_RANGE_REQUEST, key: '\0', countOnly: true }, CALL)).header?.revision;
    });
  }

  /** Returns a client of the first member that runs, if any does. */
  anyStore(): KvClient | undefined {
    return this.#all.map((i) => this.#storeOf(i)).find((kv) => kv !== undefined);
  }

  /** Returns the instances that a fault hits now. Errors: RangeError, or a timeout if it needs a leader. */
  async targetsOf(fault: ControlPlaneFault): Promise<readonly number[]> {
    switch (fault.kind) {
      case 'compact':
      case 'backup':
        return [];
      case 'restore':
        return this.#all;
      case 'lose-quorum': {
        const leader = await this.leader();
        const running = this.#all.filter((i) => !this.#is('down', i));
        const victims = [...running.filter((i) => i !== leader), leader];
        return victims.slice(0, running.length - Math.floor(this.#all.length / 2));
      }
      case 'fill-disk': {
        // The fault promises rejected writes, which needs so many full disks that the others are no majority.
        const targets = await this.#resolve(fault.target);
        const others = this.#all.filter((i) => !targets.includes(i));
        return [...targets, ...others.slice(Math.floor(this.#all.length / 2))];
      }
      case 'partition': {
        const group = await this.#resolve(fault.target);
        if (this.#all.length === 1) throw new RangeError('a partition needs more than one member');
        return group;
      }
      default:
        return this.#resolve(fault.target);
    }
  }

  /** Applies a fault. `onLasting` is called as soon as a lasting fault has begun, with the function that heals it. */
  async apply(fault: ControlPlaneFault, instances: readonly number[], onLasting: (heal: Heal) => void): Promise<void> {
    switch (fault.kind) {
      case 'kill':
      case 'lose-quorum':
        return this.#impose({ type: 'down', instances }, onLasting);
      case 'freeze':
        return this.#impose({ type: 'frozen', instances }, onLasting);
      case 'fill-disk':
        this.#wasFull = true;
        await this.#impose({ type: 'full', instances }, onLasting);
        return this.#untilAlarm(true);
      case 'partition':
        return onLasting(this.#partition(instances));
      case 'restart':
        return this.#restart(instances);
      case 'compact':
        return this.#compact();
      case 'backup':
        return this.#backup();
      case 'restore':
        return this.#restore(fault.bumpRevision ?? INJECT_LIMITS.bumpRevision);
    }
  }

  /** Writes a key again with the same value, as a storage migration does, if it exists. Errors: a timeout. */
  async rewrite(key: string): Promise<void> {
    const request = { ...EMPTY_PUT_REQUEST, key, ignoreValue: true, ignoreLease: true };
    await this.#atLeader('the store cannot be written', (kv) =>
      kv.put(request, { timeoutMs: INJECT_LIMITS.callMs }).catch((error: unknown) => {
        // Nobody else can write to a full store either.
        if (error instanceof StoreError && ['KEY_NOT_FOUND', 'NO_SPACE'].includes(error.code)) return true;
        throw error;
      }),
    );
  }

  /** Resolves when every running member has caught up and every API server is ready. Errors: a timeout. */
  async untilServing(): Promise<void> {
    await this.#last;
    const stopped = this.#all.filter((i) => this.#is('down', i) || this.#is('frozen', i)).length;
    const cause = 2 * stopped >= this.#all.length ? 'too many members are killed or frozen for a quorum, so ' : '';
    for (const [i, instance] of this.#plane.instances.entries()) {
      if (this.#is('down', i) || this.#is('frozen', i)) continue;
      await instance.ready();
      await this.#until(`${cause}${instance.name} does not serve`, INJECT_LIMITS.servingMs, async () => {
        return (await this.#storeOf(i)?.range({ ...EMPTY_RANGE_REQUEST, key: '\0', countOnly: true }, CALL)) ?? true;
      });
    }
    if (!this.#wasFull || this.#all.some((i) => this.#is('full', i))) return;
    await this.#until('a disk is still full', INJECT_LIMITS.servingMs, async () => {
      const statuses = await Promise.all(this.#all.map((i) => this.#storeOf(i)?.status(CALL)));
      return statuses.some((status) => status && findShortage(status)) ? undefined : true;
    });
    await this.#untilAlarm(false);
    this.#wasFull = false;
  }

  /** Resolves when no instance is being started or stopped. */
  async idle(): Promise<void> {
    await this.#last;
  }

  async #resolve(target: Target = 'leader'): Promise<readonly number[]> {
    if (target === 'all') return this.#all;
    if (typeof target !== 'string') {
      const indexes = [...new Set([target].flat())];
      const unknown = indexes.find((i) => i >= this.#all.length);
      if (unknown !== undefined) throw new RangeError(`there is no such instance: the cluster has ${this.#all.length}`);
      return indexes;
    }
    const leader = await this.leader();
    if (target === 'leader') return [leader];
    const follower = this.#all.find((i) => i !== leader && this.#storeOf(i) !== undefined);
    if (follower === undefined) throw new RangeError('no follower is running');
    return [follower];
  }

  #impose(condition: Condition, onLasting: (heal: Heal) => void): Promise<void> {
    const reconcile = (): Promise<void> =>
      this.#next(() => Promise.all(condition.instances.map((i) => this.#reconcile(i, condition.type === 'down'))));
    this.#conditions.add(condition);
    onLasting(() => {
      this.#conditions.delete(condition);
      return reconcile();
    });
    return reconcile();
  }

  async #reconcile(index: number, changesPower: boolean): Promise<void> {
    const instance = this.#instance(index);
    instance.setDiskFull(this.#is('full', index));
    if (changesPower) await (this.#is('down', index) ? instance.kill() : instance.start());
    instance.setFrozen(this.#is('frozen', index));
  }

  #partition(instances: readonly number[]): Heal {
    const groups = instances.length === this.#all.length ? instances.map((i) => [i]) : [instances];
    const names = (indexes: readonly number[]): readonly string[] => indexes.map((i) => this.#instance(i).name);
    const undo = groups.map((group) =>
      this.#plane.part(names(group), names(this.#all.filter((i) => !group.includes(i)))),
    );
    return async () => {
      for (const each of undo) each();
    };
  }

  async #restart(instances: readonly number[]): Promise<void> {
    for (const index of instances) {
      const instance = this.#instance(index);
      if (this.#is('down', index) || this.#is('frozen', index))
        throw new RangeError(`${instance.name} is killed or frozen: heal that fault instead`);
      await this.#next(async () => {
        await instance.stop();
        await this.#reconcile(index, true);
      });
      await instance.ready();
    }
  }

  async #compact(): Promise<void> {
    const revision = await this.revision();
    await this.#atLeader('the store cannot be compacted', (kv) =>
      kv.compact({ revision, physical: false }, { timeoutMs: INJECT_LIMITS.callMs }).catch((error: unknown) => {
        if (error instanceof StoreError && error.code === 'COMPACTED') return true;
        throw error;
      }),
    );
  }

  async #backup(): Promise<void> {
    const path = this.#plane.backupPath;
    await this.revision(); // The leader has then applied every acknowledged write.
    await this.#atLeader('the store cannot be backed up', async (kv) => {
      await this.#next(async () => {
        await writeFile(`${path}.part`, blobsOf(kv), { mode: 0o600 });
        await rename(`${path}.part`, path);
      });
      return true;
    });
    this.#hasBackup = true;
  }

  async #restore(bumpRevision: number): Promise<void> {
    if (!this.#hasBackup) throw new RangeError('there is no backup to restore: inject backup first');
    const { instances, backupPath } = this.#plane;
    await this.#next(async () => {
      await Promise.all(instances.map((instance) => instance.kill()));
      for (const instance of instances) await instance.restore(backupPath, bumpRevision);
      await Promise.all(this.#all.map((i) => this.#reconcile(i, true)));
    });
    if (this.#conditions.size === 0) await this.untilServing();
  }

  async #untilAlarm(isRaised: boolean): Promise<void> {
    await this.#atLeader(`the NOSPACE alarm is ${isRaised ? 'not' : 'still'} raised`, async (kv) => {
      const { alarms } = await kv.alarm({ action: AlarmAction.GET, memberID: 0n, alarm: AlarmType.NOSPACE }, CALL);
      // Do what an operator does after freeing space. Members would clear their alarms only after a calm period.
      for (const { memberID, alarm } of isRaised ? [] : alarms)
        await kv.alarm({ action: AlarmAction.DEACTIVATE, memberID, alarm }, CALL);
      return alarms.length > 0 === isRaised ? true : undefined;
    });
  }

  #atLeader<T>(problem: string, attempt: (kv: KvClient) => Promise<T | undefined>): Promise<T> {
    return this.#until(problem, INJECT_LIMITS.electionMs, async () => {
      const kv = this.#storeOf(await this.leader());
      return kv === undefined ? undefined : attempt(kv);
    });
  }

  /** Repeats an attempt until it has a result. Errors of the store are expected while it recovers. */
  async #until<T>(problem: string, withinMs: number, attempt: () => Promise<T | undefined>): Promise<T> {
    const endMs = performance.now() + withinMs;
    for (let cause: StoreError | undefined; ; await pause(INJECT_LIMITS.pollMs)) {
      this.#signal.throwIfAborted();
      try {
        const result = await attempt();
        if (result !== undefined) return result;
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        cause = error;
      }
      if (performance.now() > endMs) throw new Error(`${problem} after ${withinMs / 1000} s`, { cause });
    }
  }

  #next(work: () => Promise<unknown>): Promise<void> {
    const next = this.#last.then(async () => void (this.#signal.aborted || (await work())));
    this.#last = next.catch(() => undefined);
    return next;
  }

  get #all(): readonly number[] {
    return this.#plane.instances.map((_, i) => i);
  }

  #is(type: Condition['type'], index: number): boolean {
    return [...this.#conditions].some((one) => one.type === type && one.instances.includes(index));
  }

  #storeOf(index: number): KvClient | undefined {
    return this.#is('down', index) || this.#is('frozen', index) ? undefined : this.#instance(index).store();
  }

  #instance(index: number): Instance {
    const instance = this.#plane.instances[index];
    if (instance === undefined) throw new RangeError(`there is no instance ${index}`);
    return instance;
  }
}

async function* blobsOf(kv: KvClient): AsyncIterable<Uint8Array> {
  for await (const { blob } of kv.snapshot({ timeoutMs: INJECT_LIMITS.servingMs })) yield blob;
}
