import { tooLarge } from '../../apiserver/errors.ts';
import { PAST_LIMITS } from '../limits.ts';
import type { Change, PastValue } from '../span.ts';
import type { Fate } from './counts.ts';

/** A key whose newest state differs from the point's. */
export interface LaterValue {
  readonly key: string;
  readonly fate: Fate;
  /** Its last value, unless that is unknown, is the point's, or did not fit. */
  readonly last: PastValue | undefined;
  /** Set if the history has no trace of the key, so that it may never have had it. */
  readonly isAbsent?: boolean;
}

/** The budget of each rank of resources, and the share of it up to which their values are kept. */
const RANKS = {
  judged: { budget: 'laterBytes', share: Number.POSITIVE_INFINITY },
  numerous: { budget: 'laterBytes', share: 0.5 },
  custom: { budget: 'countedBytes', share: 0.5 },
  counted: { budget: 'countedBytes', share: 0 },
} as const;

/** The keys of one resource at the point. */
export interface ComparedKeys {
  readonly prefix: string;
  readonly revisions: ReadonlyMap<string, number>;
  readonly rank: keyof typeof RANKS;
}

interface Entry {
  deletedAt: number;
  putAt: number;
  value: Buffer | undefined;
}

interface Resource extends ComparedKeys {
  readonly entries: Map<string, Entry>;
  sizeBytes: number;
}

interface Options {
  readonly branchRevision: number | undefined;
  /** The store's prefix with a slash, if the objects of later CRDs are wanted. */
  readonly customRoot: string | undefined;
}

const ENTRY_BYTES = 200;
const CRDS = 'apiextensions.k8s.io/customresourcedefinitions/';

/** Collects the differences between a later history and the point, from writes in any order. */
export class LaterState {
  /** The prefixes of the resources that were given up for lack of memory. */
  readonly abandoned = new Set<string>();
  readonly #resources = new Map<string, Resource>();
  readonly #options: Options;
  readonly #used = { laterBytes: 0, countedBytes: 0 };

  constructor(resources: readonly ComparedKeys[], options: Options) {
    this.#options = options;
    for (const keys of resources) this.#resources.set(keys.prefix, { ...keys, entries: new Map(), sizeBytes: 0 });
  }

  /** The prefixes to read. An iteration also visits those of the CRDs that are added meanwhile. */
  get prefixes(): Iterable<string> {
    return this.#resources.keys();
  }

  /** Copies the value if it is needed. Errors: ApiError if the memory for the judged kinds is full. */
  add({ key, revision, value }: Change): void {
    const resource = this.#resourceOf(key);
    if (resource === undefined || this.abandoned.has(resource.prefix)) return;
    const { entries, revisions } = resource;
    const { budget, share } = RANKS[resource.rank];
    const entry = entries.get(key) ?? { deletedAt: 0, putAt: 0, value: undefined };
    this.#charge(resource, entries.has(key) ? -(entry.value?.length ?? 0) : ENTRY_BYTES + key.length);
    entries.set(key, entry);
    if (value === undefined) entry.deletedAt = Math.max(entry.deletedAt, revision);
    else if (revision > entry.putAt) {
      const fits = this.#used[budget] < PAST_LIMITS[budget] * share;
      entry.putAt = revision;
      // A slice of Buffer's pool would keep the values alive that later writes replace.
      entry.value = fits && revision !== revisions.get(key) ? Buffer.from(new Uint8Array(value).buffer) : undefined;
    }
    if (entry.deletedAt > entry.putAt && !revisions.has(key)) entry.value = undefined;
    this.#charge(resource, entry.value?.length ?? 0);
    if (this.#used.laterBytes > PAST_LIMITS.laterBytes) throw tooLarge('too many objects have changed');
    if (this.#used.countedBytes > PAST_LIMITS.countedBytes) this.#abandonLargest();
  }

  /** Yields the differences under a prefix in key order. `isComplete`: a key without a write does not exist. */
  *under(prefix: string, { isComplete }: { readonly isComplete: boolean }): Iterable<LaterValue> {
    const resource = this.#resources.get(prefix);
    if (resource === undefined || this.abandoned.has(prefix)) return;
    const { entries, revisions } = resource;
    for (const key of [...new Set([...entries.keys(), ...(isComplete ? revisions.keys() : [])])].sort()) {
      const { deletedAt = 0, putAt = 0, value } = entries.get(key) ?? {};
      if (this.#isInherited(Math.max(deletedAt, putAt), revisions.get(key))) continue;
      const last = value && { key, revision: putAt, value };
      if (deletedAt >= putAt) {
        if (revisions.has(key)) yield { key, fate: 'returned', last, isAbsent: deletedAt === 0 };
      } else if (putAt !== revisions.get(key)) yield { key, fate: revisions.has(key) ? 'changed' : 'forgotten', last };
    }
  }

  /** A custom resource is stored under GROUP/PLURAL, and its CRD is named PLURAL.GROUP. Either may arrive first. */
  #resourceOf(key: string): Resource | undefined {
    const { customRoot: root } = this.#options;
    if (root !== undefined && key.startsWith(root + CRDS))
      this.#addCustom(`${root}${key.slice(root.length + CRDS.length).replace(/^([^.]*)\.(.*)/, '$2/$1')}/`);
    for (let end = key.indexOf('/'); end >= 0; end = key.indexOf('/', end + 1)) {
      const resource = this.#resources.get(key.slice(0, end + 1));
      if (resource !== undefined) return resource;
    }
    const [path] =
      (root !== undefined && key.startsWith(root) && /^[^/.]+\.[^/]+\/[^/]+\//.exec(key.slice(root.length))) || [];
    return path === undefined ? undefined : this.#addCustom(root + path);
  }

  #addCustom(prefix: string): Resource {
    const known = this.#resources.get(prefix);
    if (known !== undefined) return known;
    const resource: Resource = { prefix, revisions: new Map(), rank: 'custom', entries: new Map(), sizeBytes: 0 };
    this.#resources.set(prefix, resource);
    return resource;
  }

  #charge(resource: Resource, bytes: number): void {
    resource.sizeBytes += bytes;
    this.#used[RANKS[resource.rank].budget] += bytes;
  }

  #abandonLargest(): void {
    const largest = [...this.#resources.values()]
      .filter(({ rank }) => RANKS[rank].budget === 'countedBytes')
      .reduce((a, b) => (b.sizeBytes > a.sizeBytes ? b : a));
    this.#charge(largest, -largest.sizeBytes);
    largest.entries.clear();
    this.abandoned.add(largest.prefix);
  }

  /** Reports whether the history has left a key as it was at the branch. `writtenAt` is 0 if it has no trace of it. */
  #isInherited(writtenAt: number, atPoint = 0): boolean {
    const { branchRevision } = this.#options;
    if (branchRevision === undefined) return false;
    return writtenAt === 0 ? atPoint > branchRevision : writtenAt <= branchRevision;
  }
}
