import { assert } from '../../base/assert.ts';
import { KUBE_LIMITS } from './limits.ts';
import {
  type Fields,
  type KubeObject,
  type KubePage,
  type KubeStatus,
  objectOf,
  pageOf,
  parseFields,
  statusOf,
} from './object.ts';
import { type ClientTime, MACHINE_TIME } from './time.ts';
import { type HttpResult, TlsTransport, type Transport } from './transport.ts';
import { findOddity, type KubeWatch, type WatchClose, watchLines } from './watch.ts';
import type { ClusterUnderTest } from './workload.ts';

/** A kind of object and the path at which it is served. */
export interface KubeResource {
  /** `/api/v1`, `/apis/GROUP/VERSION`. */
  readonly root: string;
  readonly plural: string;
}

export const NAMESPACES: KubeResource = { root: '/api/v1', plural: 'namespaces' };
export const CONFIG_MAPS: KubeResource = { root: '/api/v1', plural: 'configmaps' };
export const LEASES: KubeResource = { root: '/apis/coordination.k8s.io/v1', plural: 'leases' };

/** The outcome of a call. */
export type Outcome<T> =
  | { readonly type: 'done'; readonly value: T }
  /** The request certainly changed nothing. Code 0 means that no API server was reachable. */
  | { readonly type: 'refused'; readonly status: KubeStatus }
  /** No response shows whether the request took effect. */
  | { readonly type: 'unknown'; readonly why: string };

/** The location of an object, or of its collection if `name` is empty. */
export interface Place {
  readonly resource: KubeResource;
  /** Empty for cluster-scoped objects. */
  readonly namespace: string;
  readonly name: string;
}

export interface CallOptions {
  readonly signal?: AbortSignal;
  /** The timeout of the whole call. Default: `KUBE_LIMITS.callTimeoutMs`. */
  readonly timeoutMs?: number;
}

export interface DeleteOptions extends CallOptions {
  readonly propagationPolicy?: 'Background' | 'Foreground';
}

type Query = Readonly<Record<string, string>>;

/**
 * A client of the Kubernetes API over several API servers. It uses one until that fails, then moves to the next. Reads
 * are retried until their deadline, and writes only if they were certainly not processed. This follows client-go, with
 * as few assumptions as possible.
 */
export class KubeClient {
  readonly time: ClientTime;
  readonly #urls: readonly string[];
  readonly #transport: Transport;
  #current: number;
  /** Responses that no API server may give under any circumstances: a 2xx without an object. */
  readonly oddities: string[] = [];

  /** `first` is the index of the first API server to try, so that clients are spread across them. */
  constructor({ apiservers, credentials, time = MACHINE_TIME, connect }: ClusterUnderTest, first = 0) {
    assert(apiservers.length > 0, 'these workloads need API servers');
    this.time = time;
    this.#urls = apiservers;
    if (connect !== undefined) this.#transport = connect();
    else {
      assert(credentials !== undefined, 'API servers are reached with credentials');
      this.#transport = new TlsTransport(credentials);
    }
    this.#current = first % apiservers.length;
  }

  create({ resource, namespace }: Place, object: Fields, options?: CallOptions): Promise<Outcome<KubeObject>> {
    const path = pathOf({ resource, namespace, name: '' });
    return this.#write('POST', path, { body: JSON.stringify(object) }, options);
  }

  update(place: Place, object: Fields, options?: CallOptions): Promise<Outcome<KubeObject>> {
    return this.#write('PUT', pathOf(place), { body: JSON.stringify(object) }, options);
  }

  /** A JSON merge patch. */
  patch(place: Place, patch: Fields, options?: CallOptions): Promise<Outcome<KubeObject>> {
    const contentType = 'application/merge-patch+json';
    return this.#write('PATCH', pathOf(place), { body: JSON.stringify(patch), contentType }, options);
  }

  /** A server-side apply that takes its fields from other managers. */
  apply(
    place: Place,
    object: Fields,
    options: CallOptions & { readonly manager: string },
  ): Promise<Outcome<KubeObject>> {
    const path = pathOf(place, { fieldManager: options.manager, force: 'true' });
    const contentType = 'application/apply-patch+yaml';
    return this.#write('PATCH', path, { body: JSON.stringify(object), contentType }, options);
  }

  /** With `resourceVersion`, deletes the object only if it still has that version. */
  async delete(
    place: Place,
    resourceVersion?: number,
    { propagationPolicy, ...options }: DeleteOptions = {},
  ): Promise<Outcome<undefined>> {
    const preconditions =
      resourceVersion === undefined ? {} : { preconditions: { resourceVersion: String(resourceVersion) } };
    const body = JSON.stringify({ kind: 'DeleteOptions', apiVersion: 'v1', ...preconditions, propagationPolicy });
    const result = await this.#send('DELETE', pathOf(place), { body }, options);
    return this.#outcomeOf(result, 'DELETE', () => ({ value: undefined }));
  }

  /** A linearizable read of one object. */
  async get(place: Place, options?: CallOptions): Promise<Outcome<KubeObject>> {
    const result = await this.#read(pathOf(place), options);
    return this.#outcomeOf(result, 'GET', objectIn);
  }

  /** Reads one page of a list; linearizable unless `query` specifies otherwise. */
  async page({ resource, namespace }: Place, query: Query, options?: CallOptions): Promise<Outcome<KubePage>> {
    const path = pathOf({ resource, namespace, name: '' }, query);
    const result = await this.#read(path, options);
    return this.#outcomeOf(result, 'LIST', (fields) => wrapped(pageOf(fields)));
  }

  /**
   * Lists all pages of at most `limit` objects (0 for a single page). They are one snapshot, at the first page's
   * resourceVersion.
   */
  async list(place: Place, limit: number, options?: CallOptions): Promise<Outcome<KubePage>> {
    const items: KubeObject[] = [];
    let first: KubePage | undefined;
    for (let token = ''; ; ) {
      const query = { ...(limit === 0 ? {} : { limit: String(limit) }), ...(token === '' ? {} : { continue: token }) };
      const page = await this.page(place, query, options);
      if (page.type !== 'done') return page;
      first ??= page.value;
      if (page.value.resourceVersion !== first.resourceVersion)
        this.oddities.push(
          `pages of one list are of resourceVersions ${first.resourceVersion} and ${page.value.resourceVersion}`,
        );
      items.push(...page.value.items);
      token = page.value.continue;
      if (token === '') return { type: 'done', value: { ...first, continue: '', items } };
    }
  }

  /**
   * Watches on one API server until the watch ends or `signal` aborts. After a failure, the next watch uses another
   * server.
   */
  async watch(
    { resource, namespace }: Place,
    watch: KubeWatch & { readonly seconds: number },
    signal: AbortSignal,
  ): Promise<WatchClose> {
    const query = { ...watch.query, watch: 'true', timeoutSeconds: String(watch.seconds) };
    const at = this.#current;
    const close = await watchLines(watch, (onLine) => {
      const url = this.#urls[at] + pathOf({ resource, namespace, name: '' }, query);
      const timeoutMs = watch.seconds * 1_000 + KUBE_LIMITS.watchGraceMs;
      return this.#transport.lines({ method: 'GET', url, timeoutMs, signal }, onLine);
    });
    const oddity = findOddity(watch, close);
    if (oddity !== undefined) this.oddities.push(oddity);
    if (close.type === 'broken' || (close.type === 'refused' && close.status.code >= 500)) this.#leave(at);
    return close;
  }

  close(): void {
    this.#transport.close();
  }

  async #write(
    method: string,
    path: string,
    content: { readonly body: string; readonly contentType?: string },
    options: CallOptions | undefined,
  ): Promise<Outcome<KubeObject>> {
    return this.#outcomeOf(await this.#send(method, path, content, options), method, objectIn);
  }

  /** Fails over to the next API server only if nothing was sent, or the server rejected the request as too busy. */
  async #send(
    method: string,
    path: string,
    content: { readonly body: string; readonly contentType?: string },
    { signal, timeoutMs = KUBE_LIMITS.callTimeoutMs }: CallOptions = {},
  ): Promise<HttpResult> {
    const deadlineMs = this.time.nowMs() + timeoutMs;
    for (;;) {
      const at = this.#current;
      const leftMs = Math.max(1, deadlineMs - this.time.nowMs());
      const call = { method, url: this.#urls[at] + path, ...content, timeoutMs: leftMs };
      const result = await this.#transport.exchange(call);
      const isOver = result.type === 'answer' ? result.status !== 429 : result.wasSent;
      if (result.type === 'failed' || result.status >= 500) this.#leave(at);
      if (isOver || signal?.aborted === true || this.time.nowMs() + KUBE_LIMITS.retryPauseMs >= deadlineMs)
        return result;
      await this.time.sleep(KUBE_LIMITS.retryPauseMs);
    }
  }

  async #read(path: string, { signal, timeoutMs = KUBE_LIMITS.callTimeoutMs }: CallOptions = {}): Promise<HttpResult> {
    const deadlineMs = this.time.nowMs() + timeoutMs;
    for (;;) {
      const at = this.#current;
      const leftMs = Math.max(1, Math.min(KUBE_LIMITS.attemptTimeoutMs, deadlineMs - this.time.nowMs()));
      const result = await this.#transport.exchange({ method: 'GET', url: this.#urls[at] + path, timeoutMs: leftMs });
      const failed = result.type === 'failed' || result.status >= 500 || result.status === 429;
      if (failed) this.#leave(at);
      if (!failed || signal?.aborted === true || this.time.nowMs() + KUBE_LIMITS.retryPauseMs >= deadlineMs)
        return result;
      await this.time.sleep(KUBE_LIMITS.retryPauseMs);
    }
  }

  #outcomeOf<T>(
    result: HttpResult,
    verb: string,
    parse: (fields: Fields) => { readonly value: T } | undefined,
  ): Outcome<T> {
    if (result.type === 'failed') {
      if (result.wasSent) return { type: 'unknown', why: result.why };
      return { type: 'refused', status: { code: 0, reason: 'Unreachable', message: result.why } };
    }
    const fields = parseFields(result.body);
    // An API server that loses its store mid-request returns 500, 503 or 504. The write may still take effect.
    if (result.status >= 500) return { type: 'unknown', why: `${result.status} ${statusOf(fields, 0).message}` };
    if (result.status >= 300) return { type: 'refused', status: statusOf(fields, result.status) };
    const parsed = fields === undefined ? undefined : parse(fields);
    if (parsed !== undefined) return { type: 'done', value: parsed.value };
    const why = `${verb} was answered with ${result.status} and ${JSON.stringify(result.body.slice(0, 200))}`;
    this.oddities.push(why);
    return { type: 'unknown', why };
  }

  /** Others may have left it already. */
  #leave(at: number): void {
    if (this.#current === at) this.#current = (at + 1) % this.#urls.length;
  }
}

const wrapped = <T>(value: T | undefined): { readonly value: T } | undefined =>
  value === undefined ? undefined : { value };

const objectIn = (fields: Fields): { readonly value: KubeObject } | undefined => wrapped(objectOf(fields));

function pathOf({ resource, namespace, name }: Place, query: Query = {}): string {
  const inNamespace = namespace === '' ? '' : `/namespaces/${namespace}`;
  const parameters = new URLSearchParams(query).toString();
  return `${resource.root}${inNamespace}/${resource.plural}${name === '' ? '' : `/${name}`}${parameters === '' ? '' : `?${parameters}`}`;
}

/** Creates a workload's namespace unless it exists. Resolves to whether it exists in time. */
export async function ensureNamespace(client: KubeClient, namespace: string, until: AbortSignal): Promise<boolean> {
  const place = { resource: NAMESPACES, namespace: '', name: namespace };
  while (!until.aborted) {
    const made = await client.create(place, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    if (made.type === 'done' || (made.type === 'refused' && made.status.reason === 'AlreadyExists')) return true;
    await client.time.sleep(KUBE_LIMITS.retryPauseMs);
  }
  return false;
}
