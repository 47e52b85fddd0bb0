import { StoreError } from '../../../base/store-error.ts';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import type { Site } from '../life/site.ts';
import type { Pod } from './pod.ts';

/** Clients that write unique keys through any Pod, and the record of what was acknowledged. */
export class Writes {
  /** The keys by their revisions. */
  readonly acknowledged = new Map<number, string>();
  readonly #site: Site;
  #count = 0;
  #highestRevision = 0;

  constructor(site: Site) {
    this.#site = site;
  }

  async run(pods: readonly Pod[]): Promise<void> {
    const { world, prng } = this.#site;
    while (!world.isStopped) {
      await world.clock.sleep(600 * prng.unit());
      await this.write(prng.pick(pods));
    }
  }

  /** Returns the revision if the write was acknowledged. */
  async write({ name, serving }: Pod): Promise<number | undefined> {
    if (serving === undefined) return undefined;
    const key = `key/${this.#count++}`;
    const before = this.#highestRevision;
    const put = serving.kv.put({ ...EMPTY_PUT_REQUEST, key }).catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error;
    });
    const revision = (await Promise.race([put, serving.process.died]))?.header?.revision;
    if (revision === undefined) return undefined;
    // A second cluster, or a restore that does not raise the revision, would show here.
    if (revision <= before || this.acknowledged.has(revision))
      this.#site.world.violations.push(`${name} has acknowledged ${key} at revision ${revision}, after ${before}`);
    this.acknowledged.set(revision, key);
    this.#highestRevision = Math.max(this.#highestRevision, revision);
    return revision;
  }

  /** Returns the acknowledged keys up to a revision that a member lacks. */
  missingOn({ serving }: Pod, untilRevision: number): readonly string[] {
    const has = (key: string): boolean => {
      const plan = serving?.member.machine.range({ ...EMPTY_RANGE_REQUEST, key, keysOnly: true });
      return plan?.type === 'ready' && plan.kvs.length === 1;
    };
    return [...this.acknowledged].flatMap(([revision, key]) => (revision > untilRevision || has(key) ? [] : key));
  }

  /** Forgets the writes that a restore to a revision gives up. */
  forgetAfter(restored: number): void {
    for (const revision of this.acknowledged.keys()) if (revision > restored) this.acknowledged.delete(revision);
  }
}
