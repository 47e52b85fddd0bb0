import { isNotFound, unless } from '../../apiserver/controller-api/calls.ts';
import { ApiError, tooLarge } from '../../apiserver/errors.ts';
import { readJson, writeJson } from '../../apiserver/scheme/exact-json.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { objectPath } from '../../apiserver/store/keys.ts';
import { type Kind, listPath } from '../../kube-client/kinds.ts';
import { listAs } from '../../kube-client/list.ts';
import { REQUEST_LIMITS } from './limits.ts';
import type { Requests } from './requests.ts';

/** An object as the cluster has served it. */
export interface Served {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string | undefined;
  readonly json: Buffer;
}

/** The result of a read that the user is not allowed. */
export const FORBIDDEN = Symbol('forbidden');

export interface Reference {
  readonly apiVersion?: string | undefined;
  readonly kind: string;
  readonly name?: string | undefined;
  readonly uid?: string | undefined;
}

/** By `objectPath`. */
type Listed = ReadonlyMap<string, Served> | typeof FORBIDDEN;
type Found = Served | undefined | typeof FORBIDDEN;

export const objectOf = ({ json }: Served): KubeObject => readJson(json.toString()) as KubeObject;

/** The present objects of a cluster. Each is read on demand, and at most twice. Methods fail as those of `Requests`. */
export class ClusterObjects {
  readonly kinds: readonly Kind[];
  /** The resources of which a read was forbidden. */
  readonly forbidden = new Set<string>();
  readonly #requests: Requests;
  readonly #isMetadataEnough: boolean;
  readonly #byKind: ReadonlyMap<string, Kind>;
  /** By the path of a list. */
  readonly #lists = new Map<string, Promise<Listed>>();
  readonly #singles = new Map<string, Map<string, Promise<Found>>>();
  /** The number of namespaces in which each resource was read. */
  readonly #scopes = new Map<Kind, number>();
  #sizeBytes = 0;

  constructor(requests: Requests, kinds: readonly Kind[], { isMetadataEnough = false } = {}) {
    this.kinds = kinds;
    this.#requests = requests;
    this.#isMetadataEnough = isMetadataEnough;
    this.#byKind = new Map(kinds.map((kind) => [`${kind.group}/${kind.kind}`, kind]));
  }

  /** Returns the object that a reference in a namespace names, whatever its UID. FORBIDDEN means unknown. */
  async find({ apiVersion = '', kind, name = '' }: Reference, namespace: string): Promise<Found> {
    const served = this.#byKind.get(`${apiVersion.split('/').at(-2) ?? ''}/${kind}`);
    return served && this.get(served, namespace, name);
  }

  async get(kind: Kind, home: string, name: string): Promise<Found> {
    const namespace = kind.namespaced ? home : '';
    const path = listPath(kind, namespace);
    const singles = this.#singlesOf(kind, path);
    const known = singles.get(name);
    if (known !== undefined) return known;
    if (singles.size >= REQUEST_LIMITS.singleReads || this.#lists.has(path) || this.#isWidelyRead(kind)) {
      const listed = await this.#covering(kind, namespace);
      if (listed !== FORBIDDEN) return listed.get(objectPath(namespace, name));
    }
    const reading = unless(this.#requests.read(`${path}/${encodeURIComponent(name)}`), isNotFound);
    const found = this.#unlessForbidden(
      kind,
      reading.then((object) => object && this.#keep(kind, object)),
    );
    singles.set(name, found);
    return found;
  }

  /** Returns the objects of a resource in one namespace, or in all. */
  async list(kind: Kind, namespace: string): Promise<readonly Served[] | typeof FORBIDDEN> {
    this.#singlesOf(kind, listPath(kind, namespace));
    const listed = await this.#covering(kind, namespace);
    if (listed === FORBIDDEN) return listed;
    return [...listed.values()].filter((one) => namespace === '' || one.namespace === namespace);
  }

  #singlesOf(kind: Kind, path: string): Map<string, Promise<Found>> {
    if (!this.#singles.has(path)) this.#scopes.set(kind, (this.#scopes.get(kind) ?? 0) + 1);
    const singles = this.#singles.get(path) ?? new Map();
    this.#singles.set(path, singles);
    return singles;
  }

  #isWidelyRead(kind: Kind): boolean {
    return this.#lists.has(listPath(kind, '')) || (this.#scopes.get(kind) ?? 0) > REQUEST_LIMITS.singleReads;
  }

  /** Returns a list that includes a namespace. */
  async #covering(kind: Kind, namespace: string): Promise<Listed> {
    const all = this.#isWidelyRead(kind) ? await this.#listed(kind, '') : FORBIDDEN;
    return all === FORBIDDEN ? this.#listed(kind, namespace) : all;
  }

  #listed(kind: Kind, namespace: string): Promise<Listed> {
    const path = listPath(kind, namespace);
    const listed = this.#lists.get(path) ?? this.#unlessForbidden(kind, this.#readList(kind, path));
    this.#lists.set(path, listed);
    return listed;
  }

  async #readList(kind: Kind, path: string): Promise<ReadonlyMap<string, Served>> {
    const options = { isMetadataEnough: this.#isMetadataEnough };
    const read = <T>(page: string) => unless(this.#requests.read(page, options) as Promise<T>, isNotFound);
    const all = await listAs(read, path, (item: KubeObject) => this.#keep(kind, item));
    return new Map(all.map((one) => [objectPath(one.namespace, one.name), one]));
  }

  #keep({ kind, root }: Kind, object: KubeObject): Served {
    const { namespace = '', name = '', uid } = object.metadata ?? {};
    const json = Buffer.from(`${writeJson({ kind, apiVersion: root.replace(/^\/apis?\//, ''), ...object })}\n`);
    this.#sizeBytes += json.length;
    if (this.#sizeBytes > REQUEST_LIMITS.presentBytes)
      throw tooLarge('the cluster has more objects than one plan holds: name a namespace');
    return { namespace, name, uid, json };
  }

  #unlessForbidden<T>({ resource }: Kind, reading: Promise<T>): Promise<T | typeof FORBIDDEN> {
    return reading.catch((error: unknown) => {
      if (!(error instanceof ApiError && error.code === 403)) throw error;
      this.forbidden.add(resource);
      return FORBIDDEN;
    });
  }
}
