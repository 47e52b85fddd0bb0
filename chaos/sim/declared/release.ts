import type { Declaration } from '../../../config/member/declared-options.ts';
import { ExitError } from '../../../config/usage-error.ts';
import { shrinkCluster } from '../../../server/declared/shrink.ts';
import type { Site } from '../life/site.ts';
import { Pod } from './pod.ts';

export type Values = Omit<Declaration, 'members'> & { readonly replicas: number };

interface ReleaseOptions {
  /** The highest number of replicas. */
  readonly pods: number;
  readonly hasArchive: boolean;
  readonly rootPassword?: string | undefined;
  /** The longest time until a kubelet updates a mounted ConfigMap. */
  readonly syncMs: number;
}

interface Hook {
  readonly replicas: number;
  /** The number of Pods that it asks. */
  readonly pods: number;
  readonly waitMs: number;
  readonly isForced: boolean;
}

/** An installed chart, and what Helm and the StatefulSet controller do with it. */
export class Release {
  readonly pods: readonly Pod[];
  values: Values = { replicas: 0 };
  readonly #site: Site;
  readonly #syncMs: number;
  #previous: Values | undefined;
  #isInstalled = false;

  constructor(site: Site, { pods, syncMs, ...template }: ReleaseOptions) {
    const declaration = (): Declaration => ({ ...this.values, members: this.#first(this.replicas) });
    this.#site = site;
    this.#syncMs = syncMs;
    this.pods = Array.from({ length: pods }, (_, ordinal) => new Pod(site, ordinal, { ...template, declaration }));
  }

  get replicas(): number {
    return this.values.replicas;
  }

  get declared(): readonly Pod[] {
    return this.pods.slice(0, this.replicas);
  }

  /** Whether a rollback would do more than scale, which other steps do alike. */
  get canRollBack(): boolean {
    return describeRequests(this.#previous ?? this.values) !== describeRequests(this.values);
  }

  /** Describes the values without their revisions, and those of a rollback. */
  describe(): string {
    const known = this.canRollBack && this.#previous ? [this.values, this.#previous] : [this.values];
    return known.map((values) => `${values.replicas} ${describeRequests(values)}`).join(' after ');
  }

  /** Runs `helm upgrade`, and repeats it while a hook fails. Earlier values stay. */
  async upgrade(replicas: number, values: Partial<Values> = {}): Promise<void> {
    while (!(await this.tryUpgrade({ ...values, replicas }))) await this.#site.world.clock.sleep(1000);
  }

  /** Runs `helm upgrade` once, and reports whether it has succeeded. */
  tryUpgrade(changes: Partial<Values>, { isForced = false } = {}): Promise<boolean> {
    const values = { ...this.values, ...changes };
    const existing = this.pods.findLastIndex(({ exists }) => exists) + 1;
    return this.#apply(values, { pods: Math.max(existing, values.replicas), isForced });
  }

  /** Runs `helm rollback`. */
  rollBack(): Promise<boolean> {
    return this.#apply(this.#previous ?? this.values, { pods: this.pods.length, isForced: false });
  }

  /** Runs `kubectl scale`, which changes no declaration. */
  async scale(replicas: number): Promise<void> {
    const { world, prng } = this.#site;
    await Promise.all(
      this.pods.map(async (pod, ordinal) => {
        await world.clock.sleep(3000 * prng.unit() ** 2);
        await (ordinal < replicas ? pod.create() : pod.delete());
      }),
    );
  }

  /** Deletes the claims of some Pods, and then those that exist. */
  async replaceVolumes(pods: readonly Pod[]): Promise<void> {
    const existing = pods.filter(({ exists }) => exists);
    await Promise.all(pods.map((pod) => pod.destroy()));
    for (const pod of existing) pod.create();
  }

  async #apply(values: Values, { pods, isForced }: Pick<Hook, 'pods' | 'isForced'>): Promise<boolean> {
    const { clock, prng } = this.#site;
    const { replicas } = values;
    this.#site.note(() => `! helm: ${JSON.stringify(values)}`);
    if (this.#isInstalled && !(await this.#hook({ replicas, pods, waitMs: 0, isForced }))) return false;
    [this.#previous, this.values, this.#isInstalled] = [this.#isInstalled ? this.values : undefined, values, true];
    for (const pod of this.pods) clock.after(this.#syncMs * prng.unit(), () => pod.syncDeclaration());
    await this.scale(replicas);
    return this.#hook({ replicas, pods: replicas, waitMs: 20_000, isForced });
  }

  async #hook({ replicas, pods, waitMs, isForced }: Hook): Promise<boolean> {
    if (replicas === 0) return true;
    const site = this.#site;
    const io = { clock: site.clock, network: site.world.network.hostNamed('hook') };
    const print = (line: string): void => site.note(() => `hook: ${line}`);
    const [declared, former, skipsStopped] = [this.#first(replicas), this.#first(pods), waitMs === 0];
    try {
      await shrinkCluster(io, {
        declared,
        former,
        waitMs,
        timeoutMs: 20_000,
        isDryRun: false,
        skipsStopped,
        isForced,
        print,
      });
      return true;
    } catch (error) {
      if (!(error instanceof ExitError)) throw error;
      print(error.message);
      return false;
    }
  }

  #first(count: number): Declaration['members'] {
    return this.pods.slice(0, count).map(({ name, peerUrls }) => ({ name, peerUrls }));
  }
}

const describeRequests = ({ restore, recoverAt }: Values): string =>
  [restore?.target.type, restore?.timeline !== undefined, recoverAt !== undefined].join();
