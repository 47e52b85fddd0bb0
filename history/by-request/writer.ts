import { forEachBounded } from '../../apiserver/controller-api/calls.ts';
import { ApiError } from '../../apiserver/errors.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { sleep } from '../../io/timers.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind } from '../objects.ts';
import { isRecord, releaseOf } from '../undelete/helm.ts';
import { hasController, type Item, isContainer, isRoot, settle, titleOf } from '../undelete/item.ts';
import { isEarly, wavesOf } from '../undelete/waves.ts';
import type { UndeleteWriter, WrittenPlan } from '../undelete/writer.ts';
import { REQUEST_LIMITS } from './limits.ts';
import { admissionNote, manifestOf } from './manifest.ts';
import { note, ObjectWriter } from './object-writer.ts';
import { demandPermissions } from './permissions.ts';
import { readBack } from './read-back.ts';
import type { Requests } from './requests.ts';
import { type Circumstances, claimsOfSets, isDefaultAccount, review } from './review.ts';

export interface RequestWriterParts extends Circumstances {
  readonly requests: Requests;
  /** Failures count as passing until no write has succeeded for this long. */
  readonly stallMs: number;
  /** Receives a sentence when the undelete starts to wait. */
  onWait(text: string): void;
  /** Is called before the first write, with the number of objects to write. */
  readonly onStart?: ((count: number) => void) | undefined;
  /** May reject the revision of a plan, by any error. */
  checkPoint(revision: number): void;
}

/** Carries out an undelete by ordinary requests, as the client's user. */
export class RequestWriter implements UndeleteWriter {
  readonly limits = REQUEST_LIMITS.undelete;
  readonly #parts: RequestWriterParts;

  constructor(parts: RequestWriterParts) {
    this.#parts = parts;
  }

  review(items: readonly Item[]): Promise<void> {
    return review(items, this.#parts);
  }

  /** A failure that a later attempt or the writer itself can overcome is no rejection. */
  async tryCreate(item: Item): Promise<void> {
    const object = manifestOf(item);
    try {
      const stored = await this.#parts.requests.create({ ...item, object }, { dryRun: true });
      note(item, admissionNote(item, object, stored));
    } catch (error) {
      const isFinal = !(error instanceof ApiError) || (error.code < 500 && error.code !== 404);
      if (isFinal && !isKind(item, 'Service') && !isDefaultAccount(item)) throw error;
    }
  }

  async prepare(
    { items, revision }: WrittenPlan,
    { isShown }: { readonly isShown: boolean },
  ): Promise<readonly string[]> {
    const { requests, query } = this.#parts;
    if (items.length > 0) this.#parts.checkPoint(revision);
    await demandPermissions(requests, query, items);
    const created = items.filter(({ todo }) => todo === 'create');
    const keys = new Set(created.map(({ key }) => key));
    const triable = created.filter((item) => !query.objects.containersOf(item).some(({ key }) => keys.has(key)));
    await forEachBounded(
      triable.slice(0, isShown ? REQUEST_LIMITS.rehearsedObjects : 0),
      REQUEST_LIMITS.concurrency,
      (item) =>
        this.tryCreate(item).catch((error: unknown) => {
          if (!(error instanceof ApiError)) throw error;
        }),
    );
    return [
      created.length > 0 && 'the objects get new UIDs',
      created.some((item) => isKind(item, 'ServiceAccount')) && 'the earlier tokens of ServiceAccounts stay invalid',
      created.some((item) => isKind(item, 'PersistentVolumeClaim')) && 'the archive has no data of volumes',
      created.some(({ definition }) => !definition.builtIn) &&
        'an operator sees a custom resource without its status at first, and may provision it again: stop the operator to prevent that',
    ].filter((text) => text !== false);
  }

  async write({ items }: WrittenPlan): Promise<readonly string[]> {
    const { requests, query } = this.#parts;
    const writer = new ObjectWriter(requests, query.objects);
    const count = items.filter(({ todo }) => todo !== 'nothing').length;
    if (count > 0) this.#parts.onStart?.(count);
    await new Run(this.#parts, writer, items).run();
    await readBack(requests, items, writer.uids);
    return incompleteReleases(items);
  }
}

/**
 * One undelete. Dependents are created first and without owners, so that their controllers adopt them and create no
 * others. An item whose request fails for a passing reason is repeated after the rest, among which may be the server of
 * the webhook that it needs.
 */
class Run {
  readonly #parts: RequestWriterParts;
  readonly #writer: ObjectWriter;
  readonly #items: readonly Item[];
  readonly #byUid: ReadonlyMap<string, Item>;
  readonly #byKey: ReadonlyMap<string, Item>;
  readonly #dependents: ReadonlyMap<string, readonly { readonly item: Item }[]>;
  /** The roots that are written before what comes back with them. They are finished last. */
  readonly #held: ReadonlySet<Item>;
  /** The passing failure of each resource in this round. Its other items are not tried. */
  readonly #failures = new Map<string, ApiError>();
  readonly #claims: ReadonlyMap<Item, readonly Item[]>;
  #progressMs = nodeClock.nowMs();

  constructor(parts: RequestWriterParts, writer: ObjectWriter, items: readonly Item[]) {
    this.#parts = parts;
    this.#writer = writer;
    this.#items = items;
    this.#claims = claimsOfSets(items);
    this.#byUid = new Map(items.map((item) => [item.uid, item]));
    this.#byKey = new Map(items.map((item) => [item.key, item]));
    const links = items.flatMap((item) => item.owners.map(({ uid }) => ({ uid, item })));
    this.#dependents = groupBy(links, ({ uid }) => uid);
    const followed = new Set(items.flatMap((item) => (isRoot(item) || item.todo === 'nothing' ? [] : [item.rootKey])));
    this.#held = new Set(items.filter((item) => followed.has(item.key) && isEarly(item)));
  }

  async run(): Promise<void> {
    const items = this.#items;
    const detached = await this.#detachSurvivors();
    const steps = wavesOf(items.filter(({ todo }) => todo === 'create')).flatMap((wave) => {
      // A volume precedes its claim, and the other members of a group follow its first.
      const leaders = new Set(wave.map(([leader]) => leader));
      const byTurn = groupBy(wave.flat(), (item) => (isKind(item, 'PersistentVolume') ? 0 : leaders.has(item) ? 1 : 2));
      return ([0, 1, 2] as const).map((turn) => byTurn.get(turn) ?? []);
    });
    await this.#repeat(async () => {
      for (const step of steps) {
        for (const item of step) this.#checkClaims(item);
        const ready = step.filter((item) => item.todo === 'create' && !this.#awaitsOthers(item));
        if (ready.some((item) => !isEarly(item) && this.#dependents.has(item.uid)))
          await sleep(nodeClock, PAST_LIMITS.settleMs);
        await this.#each(ready, (item) =>
          this.#writer.create(item, { isHeld: this.#held.has(item) || this.#lacksOwner(item) }),
        );
      }
      await this.#finish(items.filter((item) => !this.#held.has(item)));
    });
    for (const item of items)
      if (item.todo === 'finish' && this.#lacksOwner(item))
        note(item, 'it lacks its owner until a repetition restores that');
    await this.#each(detached, (item) => this.#writer.attach(item));
    // While its content is incomplete, a Namespace or CRD stays unfinished, so that a repetition continues.
    const incomplete = new Set(items.filter(({ outcome }) => outcome === 'failed').map(({ rootKey }) => rootKey));
    await this.#repeat(() =>
      this.#finish([...this.#held].filter((root) => !(incomplete.has(root.key) && isContainer(root)))),
    );
  }

  /**
   * Takes the dependents that still exist away from the garbage collector, and returns them. Those that it has deleted
   * since the plan are restored too. Pods are left to it, because their controllers replace them.
   */
  async #detachSurvivors(): Promise<readonly Item[]> {
    const returning = new Set(this.#items.flatMap(({ todo, uid }) => (todo === 'create' ? [uid] : [])));
    const survivors = this.#items.filter(
      (item) =>
        item.outcome === 'exists' &&
        !(isKind(item, 'Pod') && hasController(item.object)) &&
        item.owners.some(({ uid }) => returning.has(uid)),
    );
    const detached: Item[] = [];
    const gone: Item[] = [];
    await this.#each(survivors, async (item) => {
      const result = await this.#writer.detach(item, returning);
      if (result !== false) (result === 'gone' ? gone : detached).push(item);
    });
    for (const item of gone) Object.assign(item, { todo: 'create', outcome: 'restored' });
    await review(gone, this.#parts);
    return detached;
  }

  /** Runs rounds until none has a passing failure. After `stallMs` without progress, such failures are final. */
  async #repeat(round: () => Promise<void>): Promise<void> {
    for (let announced = ''; ; await sleep(nodeClock, REQUEST_LIMITS.retryMs)) {
      this.#failures.clear();
      await round();
      const [[resource, error] = []] = this.#failures;
      if (resource === undefined || error === undefined) return;
      if (announced !== resource && error.code !== 404)
        this.#parts.onWait(`Retrying ${resource} for up to ${this.#parts.stallMs / 1000} s: ${error.message}`);
      announced = resource;
    }
  }

  #finish(items: readonly Item[]): Promise<void> {
    const ready = items.filter((item) => item.todo === 'finish' && !this.#lacksOwner(item));
    return this.#each(ready, (item) => this.#writer.finish(item));
  }

  #each(items: readonly Item[], write: (item: Item) => Promise<void>): Promise<void> {
    return forEachBounded(items, REQUEST_LIMITS.concurrency, async (item) => {
      const { plural } = item.definition;
      try {
        const earlier = this.#failures.get(plural);
        if (earlier !== undefined) throw earlier;
        await write(item);
        this.#progressMs = nodeClock.nowMs();
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        const isPassing = this.#isPassing(item, error);
        if (isPassing) this.#failures.set(plural, error);
        if (!isPassing || nodeClock.nowMs() - this.#progressMs > this.#parts.stallMs)
          settle(item, 'failed', error.message);
      }
    });
  }

  /** A CRD is served a moment after its creation. */
  #isPassing(item: Item, { code }: ApiError): boolean {
    const isNewKind = this.#containersOf(item).some((one) => !isKind(one, 'Namespace') && one.outcome === 'restored');
    return code >= 500 || code === 429 || (code === 404 && isNewKind);
  }

  #checkClaims(item: Item): void {
    const failed = this.#claims
      .get(item)
      ?.find(({ outcome, uid }) => outcome === 'failed' && !this.#writer.uids.has(uid));
    if (failed !== undefined && item.todo === 'create') settle(item, 'failed', `its claim "${failed.name}" has failed`);
  }

  #awaitsOthers(item: Item): boolean {
    if (this.#failures.size === 0) return false;
    const dependents = isEarly(item) ? [] : (this.#dependents.get(item.uid) ?? []).map((link) => link.item);
    return [...this.#containersOf(item), ...(this.#claims.get(item) ?? []), ...dependents].some(
      ({ todo }) => todo === 'create',
    );
  }

  #containersOf(item: Item): readonly Item[] {
    return this.#parts.query.objects.containersOf(item).flatMap(({ key }) => this.#byKey.get(key) ?? []);
  }

  /** With the UID of an owner that has failed, the garbage collector would delete the item. */
  #lacksOwner({ owners }: Item): boolean {
    return owners.some(({ uid }) => {
      const owner = this.#byUid.get(uid);
      const isMissing = owner?.todo === 'create' || owner?.outcome === 'failed' || owner?.outcome === 'conflict';
      return isMissing && !this.#writer.uids.has(uid);
    });
  }
}

/** Helm reports a release as deployed whatever has become of its objects. */
function incompleteReleases(items: readonly Item[]): readonly string[] {
  const releaseOfItem = (item: Item): string | undefined => releaseOf(item, item.object);
  const recorded = new Set(
    items.filter((item) => isRecord(item, item.object) && item.outcome === 'restored').map(releaseOfItem),
  );
  const missing = items.filter(
    ({ outcome, verdict }) => outcome === 'failed' || outcome === 'conflict' || verdict?.harms?.length,
  );
  return [...groupBy(missing, releaseOfItem)]
    .filter(([release]) => release !== undefined && recorded.has(release))
    .map(
      ([release, all]) =>
        `the Helm release ${release} lacks ${all.slice(0, REQUEST_LIMITS.named).map(titleOf).join(', ')}, although Helm reports it as deployed`,
    );
}
