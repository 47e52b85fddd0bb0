import { ApiError, timeout } from '../../apiserver/errors.ts';
import type { Charge } from '../../apiserver/registry/charge.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { encodeStored } from '../../apiserver/store/served-bytes.ts';
import { sleep } from '../../io/timers.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind } from '../objects.ts';
import { type Item, isContainer, isRoot, settle } from '../undelete/item.ts';
import { type Group, isEarly, wavesOf } from '../undelete/waves.ts';
import type { Allocations } from './allocations.ts';
import { type BatchParts, markerFor, type Write, writeBatch } from './batch.ts';
import { ChargedQuotas } from './quotas.ts';

type Undo = () => Promise<void>;

export interface TransactionParts extends BatchParts {
  readonly allocations: Allocations;
  /** The object that the client has named. Its rejection ends the undelete. */
  readonly named: Item | undefined;
  /** Runs admission for a new object. Errors: ApiError. */
  readonly admit: (item: Item) => Promise<Charge | undefined>;
  /** Aborted when the server stops or the time is up. A client that disconnects does not end the work. */
  readonly signal: AbortSignal;
}

/**
 * Writes the items of an undelete. A dependent is stored without its owner references,
 * and gets them in the transaction that creates its last owner. The store is thus consistent after every transaction:
 * no owner lacks its dependents, and no dependent names an absent owner. Errors: ApiError.
 */
export class Transactions {
  readonly #parts: TransactionParts;
  readonly #items: readonly Item[];
  readonly #dependents: ReadonlyMap<string, readonly { readonly item: Item }[]>;
  /** The UIDs that are neither stored nor in the batch. */
  readonly #absent: Set<string>;
  /** The roots that may be written before what comes back with them. They are finished last. */
  readonly #held = new Set<Item>();
  #batch: Write[] = [];
  #batchBytes = 0;
  /** The other keys of the batch's transaction: containers, quotas and markers. */
  readonly #guards = new Set<string>();
  /** Finds the objects that do not fit before their dependents are planned. Each batch checks its own again. */
  readonly #quotas: ChargedQuotas;
  readonly #quotaKeys = new Map<Item, readonly string[]>();
  /** Reverts the allocations of the batch's items. */
  readonly #undo = new Map<Item, Undo[]>();

  constructor(parts: TransactionParts, items: readonly Item[]) {
    this.#parts = parts;
    this.#items = items;
    this.#quotas = new ChargedQuotas(parts.store);
    this.#absent = new Set(items.filter(({ todo }) => todo === 'create').map(({ uid }) => uid));
    const links = items.flatMap((item) => item.owners.map(({ uid }) => ({ uid, item })));
    this.#dependents = groupBy(links, ({ uid }) => uid);
  }

  async run(): Promise<void> {
    const { clock, signal } = this.#parts;
    const waves = wavesOf(this.#items.filter(({ todo }) => todo === 'create'));
    const groups = groupBy(waves.flat(), ([leader]) => leader?.rootKey);
    for (const root of this.#items.filter((item) => isRoot(item) && isEarly(item)))
      if (root.todo === 'finish' || (groups.get(root.key)?.length ?? 0) > 1) this.#held.add(root);
    for (const [i, wave] of waves.entries()) {
      if (i > 0) await sleep(clock, PAST_LIMITS.settleMs, signal);
      for (const group of wave) await this.#create(group);
      await this.#flush();
    }
    for (const item of this.#items) await this.#finish(item);
    await this.#flush();
    // While its content is incomplete, a Namespace or CRD keeps the annotation, so that a repetition continues.
    const incomplete = new Set(this.#items.filter(({ outcome }) => outcome === 'failed').map(({ rootKey }) => rootKey));
    for (const root of this.#held) {
      if (incomplete.has(root.key) && isContainer(root)) continue;
      this.#held.delete(root);
      await this.#finish(root);
    }
    await this.#flush();
    for (const item of this.#items)
      if (item.todo === 'finish' && this.#lacksOwner(item))
        item.notes.push('it has no owner, because that is not restored');
  }

  async #create(group: Group): Promise<void> {
    const admitted: Item[] = [];
    const undo = new Map<Item, Undo[]>();
    for (const item of group) {
      // A volume follows its claim in the group. Without the claim, it would be reclaimed.
      if (isKind(item, 'PersistentVolume') && item !== group[0] && admitted.length === 0) {
        settle(item, 'skipped', 'its claim is not restored');
        continue;
      }
      const steps = await this.#prepare(item, { isAdmitted: admitted.some(isContainer) });
      if (steps === undefined) continue;
      admitted.push(item);
      undo.set(item, steps);
    }
    if (!this.#fits(admitted)) await this.#flush();
    for (const item of admitted) {
      this.#absent.delete(item.uid);
      const waits = this.#held.has(item) || this.#lacksOwner(item);
      await this.#add({ type: waits ? 'unfinished' : 'whole', item });
      this.#undo.set(item, undo.get(item) ?? []);
    }
    for (const { uid } of admitted) for (const { item } of this.#dependents.get(uid) ?? []) await this.#finish(item);
  }

  /**
   * Allocates for an item and admits it. The default objects of a Namespace are admitted with it, because admission
   * needs the stored Namespace. Returns undefined if the item is rejected. Errors: that of the named one.
   */
  async #prepare(item: Item, { isAdmitted }: { readonly isAdmitted: boolean }): Promise<Undo[] | undefined> {
    const { allocations, admit, signal } = this.#parts;
    if (signal.aborted) throw timeout('the undelete was interrupted', 0);
    const steps: Undo[] = [];
    try {
      const reservation = await allocations.reserve(item, { dryRun: false });
      if (reservation !== undefined) steps.push(() => reservation.undo());
      if (!isAdmitted) item.charge = await admit(item);
      if (item.charge !== undefined) this.#quotaKeys.set(item, await this.#quotas.add(item.namespace, item.charge));
      return steps;
    } catch (error) {
      for (const step of steps) await step();
      if (!(error instanceof ApiError)) throw error;
      settle(item, 'failed', error.message);
      if (item === this.#parts.named) throw error;
      return undefined;
    }
  }

  #lacksOwner({ owners }: Item): boolean {
    return owners.some(({ uid }) => this.#absent.has(uid));
  }

  async #finish(item: Item): Promise<void> {
    if (
      item.todo !== 'finish' ||
      this.#held.has(item) ||
      this.#lacksOwner(item) ||
      this.#batch.some((write) => write.item === item)
    )
      return;
    await this.#add({ type: 'finish', item });
  }

  #fits(items: readonly Item[]): boolean {
    return (
      this.#batch.length + items.length <= PAST_LIMITS.batchObjects &&
      this.#guards.size < PAST_LIMITS.batchGuards &&
      items.reduce((sum, item) => sum + sizeOf(item), this.#batchBytes) <= PAST_LIMITS.batchBytes
    );
  }

  async #add(write: Write): Promise<void> {
    if (!this.#fits([write.item])) await this.#flush();
    this.#batch.push(write);
    this.#batchBytes += sizeOf(write.item);
    for (const { key } of this.#parts.objects.containersOf(write.item)) this.#guards.add(key);
    for (const key of this.#quotaKeys.get(write.item) ?? []) this.#guards.add(key);
    const marker = markerFor(this.#parts.store, write.item);
    if (marker !== undefined) this.#guards.add(marker);
  }

  async #flush(): Promise<void> {
    const batch = this.#batch;
    this.#batch = [];
    this.#batchBytes = 0;
    this.#guards.clear();
    await writeBatch(this.#parts, batch);
    for (const { item } of batch) {
      if (item.outcome === 'conflict') for (const step of this.#undo.get(item) ?? []) await step();
      this.#undo.delete(item);
    }
  }
}

const sizeOf = ({ object }: Item): number => encodeStored(object).length;
