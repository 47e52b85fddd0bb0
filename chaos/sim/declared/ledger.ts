import type { MemberId } from '../../../base/brand.ts';
import { StoreError } from '../../../base/store-error.ts';
import { generationIdOf, observationOf } from '../../../member/generation/relation.ts';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import type { Pod } from './pod.ts';

/** The member on a volume, as it was last seen running. */
export interface Held {
  readonly generation: bigint;
  readonly forks: number;
  readonly id: bigint;
  readonly voters: readonly bigint[];
  readonly revision: number;
  readonly keys: ReadonlySet<string>;
}

/** Records the acknowledged writes, which volumes have them, and whose loss a step has announced. */
export class Ledger {
  /** The Pods that have replaced their data by themselves, although their own cluster had not removed them. */
  readonly discarders: string[] = [];
  readonly #pods: readonly Pod[];
  readonly #hasArchive: boolean;
  readonly #writes = new Map<string, { readonly revision: number; readonly generation: bigint | undefined }>();
  readonly #announced = new Set<string>();
  /** By generation and ID. */
  readonly #removed = new Set<string>();
  readonly #held = new Map<Pod, Held & { readonly volume: number }>();

  constructor(pods: readonly Pod[], { hasArchive }: { readonly hasArchive: boolean }) {
    this.#pods = pods;
    this.#hasArchive = hasArchive;
  }

  /** The writes that must not be lost. */
  get promised(): readonly string[] {
    return [...this.#writes.keys()].filter((key) => !this.#announced.has(key));
  }

  /** Returns undefined if the volume is empty, or its member was removed. */
  heldBy(pod: Pod): Held | undefined {
    const held = this.#held.get(pod);
    return this.hasData(pod) && !this.#removed.has(`${held?.generation} ${held?.id}`) ? held : undefined;
  }

  /** Reports whether a volume has data, even if that of a removed member. */
  hasData(pod: Pod): boolean {
    return this.#held.get(pod)?.volume === pod.volumesLost;
  }

  /** Reads the state of the running members. */
  observe(): void {
    for (const pod of this.#pods) {
      const member = pod.serving?.member;
      const observation = member && observationOf(member.keeper.status, 0);
      if (member === undefined || observation === undefined) continue;
      const has = (key: string): boolean => {
        const plan = member.machine.range({ ...EMPTY_RANGE_REQUEST, key, keysOnly: true });
        return plan.type === 'ready' && plan.kvs.length === 1;
      };
      if ((this.heldBy(pod)?.id ?? member.id) !== member.id) this.discarders.push(pod.name);
      this.#held.set(pod, {
        generation: generationIdOf(observation),
        forks: observation.generation.forks.length,
        id: member.id,
        voters: member.machine.conf().voters,
        revision: member.machine.revision,
        keys: new Set([...this.#writes.keys()].filter(has)),
        volume: pod.volumesLost,
      });
      for (const { generation, id } of this.#held.values())
        if (generation === generationIdOf(observation) && member.machine.isMemberRemoved(id as MemberId))
          this.#removed.add(`${generation} ${id}`);
    }
  }

  /** Reports whether a Pod has acknowledged a new key. */
  async write(pod: Pod): Promise<boolean> {
    const { serving, name } = pod;
    if (serving === undefined) return false;
    const key = `${name}/${this.#writes.size}`;
    const put = serving.kv.put({ ...EMPTY_PUT_REQUEST, key }).catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error;
    });
    const revision = (await Promise.race([put, serving.process.died]))?.header?.revision;
    if (revision !== undefined) this.#writes.set(key, { revision, generation: this.heldBy(pod)?.generation });
    return revision !== undefined;
  }

  /** Returns the highest revision of a write, as a point to restore. That gives up the writes of other clusters. */
  chooseRestorePoint(): number {
    const newest = [...this.#writes.values()].reduce((a, b) => (b.revision >= a.revision ? b : a));
    const holder = this.#pods.find((pod) => this.heldBy(pod)?.generation === newest.generation);
    if (holder !== undefined) this.announceAllBut(holder);
    else for (const [key, write] of this.#writes) if (write.generation !== newest.generation) this.#announced.add(key);
    return newest.revision;
  }

  /** Gives up the writes that only these volumes have, unless the archive has them and no other cluster is left. */
  announceLoss(lost: readonly Pod[]): void {
    const left = this.#pods.flatMap((pod) => (lost.includes(pod) ? [] : (this.heldBy(pod) ?? [])));
    if (this.#hasArchive && left.length === 0) return;
    for (const key of this.promised) if (!left.some(({ keys }) => keys.has(key))) this.#announced.add(key);
  }

  /** Gives up the writes that a Pod lacks. */
  announceAllBut(pod: Pod): void {
    for (const key of this.promised) if (!this.heldBy(pod)?.keys.has(key)) this.#announced.add(key);
  }

  /** Gives up the writes after a revision: all, or those of one Pod's cluster. */
  announceAfter(revision: number, pod?: Pod): void {
    const held = pod && this.heldBy(pod);
    for (const [key, write] of this.#writes) {
      const isMeant = pod === undefined || held?.keys.has(key) || write.generation === held?.generation;
      if (isMeant && write.revision > revision) this.#announced.add(key);
    }
  }
}
