import { objectPath, parseObjectPath, toKey } from '../../apiserver/store/keys.ts';
import type { Kind } from '../../kube-client/kinds.ts';
import { storagePathOf } from '../recording/storage-path.ts';
import { type Change, type KeyRange, keysUnder, type LastSpan, type PastValue } from '../span.ts';
import { type ClusterObjects, FORBIDDEN, type Served } from './cluster-objects.ts';

export interface ClusterSpanParts {
  readonly last: LastSpan;
  readonly cluster: ClusterObjects;
  /** The prefix of the archive's keys. */
  readonly prefix: string;
  /** If not empty, the changes of the whole store are sought only in this namespace. */
  readonly namespace: string;
  /** Returns the UID of an archived object, if it can be read. */
  uidOf(kind: Kind, value: PastValue): string | undefined;
}

/**
 * The last span of an archive, continued to a cluster's present by two revisions. The first deletes the objects that
 * are gone or replaced, and the second writes all that exist. What the user may not read stays as it was archived.
 */
export class ClusterSpan implements LastSpan {
  readonly source = 'archive';
  readonly from: number;
  readonly to: number;
  readonly toMs: number;
  readonly all: LastSpan['all'];
  /** The values that come from the cluster, and so are not encrypted. */
  readonly served = new WeakSet<Buffer>();
  readonly #parts: ClusterSpanParts;
  readonly #kinds: ReadonlyMap<string, Kind>;

  constructor(parts: ClusterSpanParts) {
    const { last, cluster } = parts;
    this.#parts = parts;
    this.from = last.from;
    this.to = last.to + 2;
    this.toMs = last.toMs;
    this.all = last.all;
    this.#kinds = new Map(cluster.kinds.map((kind) => [storagePathOf(kind), kind]));
  }

  timeOf(revision: number): number | undefined {
    const { last } = this.#parts;
    return revision > last.to ? undefined : last.timeOf(revision);
  }

  revisionAt(timeMs: number): number | undefined {
    return this.#parts.last.revisionAt(timeMs);
  }

  async *read(range: KeyRange, revision: number): AsyncGenerator<PastValue> {
    const { last } = this.#parts;
    if (revision <= last.to) yield* last.read(range, revision);
    else if (revision >= this.to) yield* this.#present(range);
    else for await (const value of last.read(range, last.to)) if (await this.#survives(value)) yield value;
  }

  async *changes(range: KeyRange, options?: { readonly deletionsOnly: boolean }): AsyncGenerator<Change> {
    const { last } = this.#parts;
    yield* last.changes(range, options);
    for (const part of this.#inScope(range))
      for await (const value of last.read(part, last.to))
        if (!(await this.#survives(value))) yield { key: value.key, revision: this.to - 1, value: undefined };
    if (options?.deletionsOnly !== true) yield* this.#present(range);
  }

  #inScope(range: KeyRange): readonly KeyRange[] {
    const { prefix, namespace } = this.#parts;
    if (namespace === '' || range.key !== `${prefix}/`) return [range];
    return [...this.#kinds].flatMap(([path, { namespaced, resource }]) => {
      const key = `${prefix}/${path}/${toKey(namespace)}`;
      return namespaced ? [keysUnder(`${key}/`)] : resource === 'namespaces' ? [{ key, rangeEnd: '' }] : [];
    });
  }

  async #survives(value: PastValue): Promise<boolean> {
    const place = this.#parse(value.key);
    const found = place && (await this.#parts.cluster.get(place.kind, place.namespace, place.name));
    if (place === undefined || found === undefined) return false;
    return found === FORBIDDEN || (this.#parts.uidOf(place.kind, value) ?? found.uid) === found.uid;
  }

  /** A range is one key, or a resource's prefix with or without a namespace. */
  async *#present(range: KeyRange): AsyncGenerator<PastValue> {
    const { cluster, last } = this.#parts;
    const place = this.#parse(range.key);
    if (place === undefined) return;
    const { kind, root, namespace, name } = place;
    const found = await (range.rangeEnd === '' ? cluster.get(kind, namespace, name) : cluster.list(kind, namespace));
    if (found === FORBIDDEN) yield* last.read(range, last.to);
    else
      yield* [found ?? []]
        .flat()
        .map((one) => this.#valueOf(root, one))
        .sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  #valueOf(root: string, { namespace, name, json }: Served): PastValue {
    this.served.add(json);
    return { key: root + toKey(objectPath(namespace, name)), revision: this.to, value: json };
  }

  /** Returns undefined for a resource that the cluster does not serve. */
  #parse(key: string): { kind: Kind; root: string; namespace: string; name: string } | undefined {
    const { prefix } = this.#parts;
    const [first = '', second = ''] = key.slice(prefix.length + 1).split('/', 2);
    const storagePath = this.#kinds.has(`${first}/${second}`) ? `${first}/${second}` : first;
    const kind = this.#kinds.get(storagePath);
    if (kind === undefined) return undefined;
    const root = `${prefix}/${storagePath}/`;
    const scope = kind.namespaced ? 'Namespaced' : 'Cluster';
    return { kind, root, ...parseObjectPath({ storagePath, scope }, key.slice(root.length)) };
  }
}
