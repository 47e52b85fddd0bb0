import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind, type Located, objectName } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import type { Consequence, Consequences, Harm } from '../reports.ts';
import { isProvisioned } from '../revert/owners.ts';
import type { Point } from '../span.ts';
import { hasController, isTerminating } from '../undelete/item.ts';
import { isRoutine } from '../undelete/routine.ts';
import { afterDeletion } from './after-deletion.ts';
import { afterWrite } from './after-write.ts';
import { keepPolicyOf } from './keep-policies.ts';
import { controllerOf, isReadable, type Known, Model, type Removal } from './model.ts';

/** What a request has asked for. */
export interface Mandate {
  readonly allowed: readonly Harm[];
  /** The keys of the objects to delete. */
  readonly selected: ReadonlySet<string>;
  /** The objects that existed at this point are meant to stay. */
  readonly since: Point;
}

/** The consequences of a write. It must be skipped if it has `harms` that are not allowed. */
export type Verdict = Required<Consequences>;

/**
 * Predicts what the built-in controllers delete after a sequence of writes. Any write may fail later, so an accepted one
 * only adds dangers to those that follow it. Methods fail with ApiError.
 */
export class Forecast {
  readonly #query: PastQuery;
  readonly #mandate: Mandate;
  readonly #model: Model;

  constructor(query: PastQuery, mandate: Mandate) {
    this.#query = query;
    this.#mandate = mandate;
    this.#model = new Model(query);
  }

  /** Adds an object that is to be restored. Those that come back together are added before any is assessed. */
  restore(place: Located, object: KubeObject): void {
    this.#model.add(place, object, { isRestored: true });
  }

  /** Reports whether an accepted write takes an object along. */
  async isGone(place: Located): Promise<boolean> {
    const known = await this.#model.at(place);
    return known === undefined || this.#model.gone.has(known);
  }

  /** Assesses the write of `next`, or without it a deletion, and accepts it if it does no forbidden harm. */
  async assess(place: Located, next: KubeObject | undefined): Promise<Verdict> {
    const model = this.#model;
    const known = await model.at(place);
    if (known === undefined) return { consequences: [], hidden: 0, harms: [] };
    known.updated = next;
    const removals = await this.#follow(next ? await afterWrite(model, known, next) : [{ target: known }]);
    const consequences: Consequence[] = [];
    const harms = new Set<Harm>();
    let hidden = 0;
    for (const removal of removals) {
      const { target, isUncertain = false } = removal;
      // An object that is restored and deleted again is no loss, unless a restored volume has its disk deleted.
      const own = target.isRestored && target !== known ? [] : await this.#harmsOf(removal);
      for (const harm of own) if (!this.#mandate.allowed.includes(harm)) harms.add(harm);
      if (target === known && next === undefined && own.length === 0) continue;
      if (await this.#mayRead(target))
        consequences.push({
          ...objectName(target),
          isUncertain,
          isGenerated: hasController(target.object),
          harms: own,
        });
      else hidden++;
    }
    if (harms.size > 0) {
      known.updated = undefined;
      for (const { target } of removals) model.gone.delete(target);
    }
    return { consequences, hidden, harms: [...harms] };
  }

  /** Marks objects as gone, and returns them with all that they take along. */
  async #follow(first: readonly Removal[]): Promise<readonly Removal[]> {
    const { gone } = this.#model;
    const queue = [...first];
    const removals: Removal[] = [];
    for (const removal of queue) {
      if (gone.has(removal.target)) continue;
      gone.add(removal.target);
      if (removals.push(removal) % PAST_LIMITS.objectsPerTurn === 1) await this.#query.objects.yieldTurn();
      for (const next of await afterDeletion(this.#model, removal.target))
        queue.push(removal.isUncertain ? { ...next, isUncertain: true } : next);
    }
    return removals;
  }

  async #harmsOf({ target, nature }: Removal): Promise<readonly Harm[]> {
    if (nature === 'turnover') return [];
    const harms: Harm[] = [];
    if (nature === 'data' || mayHoldData(target)) harms.push('data-loss');
    if (isTerminating(target.object)) return harms;
    if (keepPolicyOf(target.object) !== undefined) harms.push('kept');
    if (nature !== 'data' && (await this.#isOutside(target))) harms.push('cascade');
    return harms;
  }

  /** A selection includes what was generated for its objects, but not what they have adopted. */
  async #isOutside(target: Known): Promise<boolean> {
    const { object, key, namespace } = target;
    if (this.#mandate.selected.has(key)) return false;
    if (!isReadable(target)) return true;
    const found = await this.#query.objects.at(this.#mandate.since, target);
    const old = found?.metadata?.uid === object.metadata?.uid ? found : undefined;
    const reference = controllerOf(object);
    if (reference === undefined) return old !== undefined || !(isRoutine(target, object) || isProvisioned(object));
    const controller = await this.#model.find(reference, namespace);
    if (controller !== undefined && !this.#model.gone.has(controller)) return true;
    return old !== undefined && controllerOf(old)?.uid !== reference.uid;
  }

  async #mayRead(place: Located): Promise<boolean> {
    const { access } = this.#query;
    return (await access.allows('list', place)) || access.allows('get', place);
  }
}

const mayHoldData = (known: Known): boolean =>
  isReadable(known)
    ? isKind(known, 'PersistentVolume') && Boolean((known.object as PersistentVolume).spec.claimRef?.uid)
    : isKind(known, 'PersistentVolume', 'PersistentVolumeClaim');
