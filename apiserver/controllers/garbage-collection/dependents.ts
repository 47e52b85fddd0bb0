import type { OwnerReference } from './ownership.ts';

/** An object that has owners. */
export interface Dependent {
  /** The object's location; see ObjectPlace. */
  readonly key: string;
  readonly uid: string;
  readonly owners: readonly OwnerReference[];
}

const NOBODY: ReadonlySet<Dependent> = new Set();

/**
 * Which objects depend on which. Only objects with owner references are held: an owner is known by the uid that its dependents name, whether it exists
 * or not.
 * Invariant: a dependent is in `#byOwner` under each uid of its owners, and nowhere else.
 */
export class Dependents {
  readonly #byKey = new Map<string, Dependent>();
  readonly #byOwner = new Map<string, Set<Dependent>>();

  /** How many objects have owners. */
  get size(): number {
    return this.#byKey.size;
  }

  get(key: string): Dependent | undefined {
    return this.#byKey.get(key);
  }

  all(): Iterable<Dependent> {
    return this.#byKey.values();
  }

  /** Returns everything that names this uid as an owner. */
  of(ownerUid: string): ReadonlySet<Dependent> {
    return this.#byOwner.get(ownerUid) ?? NOBODY;
  }

  /** Reports whether a dependent blocks the foreground deletion of its owner. An object never blocks itself. */
  isBlocked(ownerUid: string): boolean {
    for (const { uid, owners } of this.of(ownerUid)) {
      if (uid !== ownerUid && blocks(owners, ownerUid)) return true;
    }
    return false;
  }

  /** Records an object's current state, and returns the state that it replaces. */
  set(key: string, uid: string, owners: readonly OwnerReference[]): Dependent | undefined {
    const before = this.#byKey.get(key);
    if (before === undefined && owners.length === 0) return undefined;
    if (before !== undefined && before.uid === uid && sameOwners(before.owners, owners)) return before;
    this.delete(key);
    if (owners.length === 0) return before;
    const dependent = { key, uid, owners: owners.map((owner) => this.#shared(owner)) };
    this.#byKey.set(key, dependent);
    for (const owner of owners) {
      const siblings = this.#byOwner.get(owner.uid);
      if (siblings === undefined) this.#byOwner.set(owner.uid, new Set([dependent]));
      else siblings.add(dependent);
    }
    return before;
  }

  delete(key: string): Dependent | undefined {
    const dependent = this.#byKey.get(key);
    if (dependent === undefined) return undefined;
    this.#byKey.delete(key);
    for (const { uid } of dependent.owners) {
      const siblings = this.#byOwner.get(uid);
      siblings?.delete(dependent);
      if (siblings?.size === 0) this.#byOwner.delete(uid);
    }
    return dependent;
  }

  /** The thousands of dependents of one owner share one reference to it. */
  #shared(owner: OwnerReference): OwnerReference {
    const [sibling] = this.of(owner.uid);
    return sibling?.owners.slice(0, FEW_OWNERS).find((known) => sameOwner(known, owner)) ?? owner;
  }
}

/** Longer lists of owners are not searched, since that would happen once for each of them. */
const FEW_OWNERS = 16;
const blockedUids = new WeakMap<readonly OwnerReference[], ReadonlySet<string>>();

function blocks(owners: readonly OwnerReference[], uid: string): boolean {
  if (owners.length <= FEW_OWNERS) return owners.some((owner) => owner.uid === uid && owner.blocks);
  const uids = blockedUids.get(owners) ?? new Set(owners.flatMap((owner) => (owner.blocks ? owner.uid : [])));
  blockedUids.set(owners, uids);
  return uids.has(uid);
}

const sameOwner = (a: OwnerReference, b: OwnerReference): boolean =>
  a.uid === b.uid && a.name === b.name && a.kind === b.kind && a.apiVersion === b.apiVersion && a.blocks === b.blocks;

const sameOwners = (a: readonly OwnerReference[], b: readonly OwnerReference[]): boolean =>
  a.length === b.length && a.every((owner, i) => sameOwner(owner, b[i] as OwnerReference));
