import { readJson } from '../../apiserver/scheme/exact-json.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { sleep } from '../../io/timers.ts';
import { KubeClient, successOf } from '../../kube-client/client.ts';
import { Connections, type HttpResponse, NoResponse } from '../../kube-client/connections.ts';
import { type Discovery, type Kind, listPath, readDiscovery } from '../../kube-client/kinds.ts';
import type { KubeContext } from '../../kube-client/kubeconfig.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { retryDelayMs } from '../../kube-client/retries.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { BodyTooLarge } from '../../net/http-response.ts';
import { RECORDING_LIMITS } from './limits.ts';

/** The status of a request that got no complete response. */
export const NO_RESPONSE = 502;

/** A part of a list. All pages of one list have the same `version`. */
export interface Page {
  readonly objects: readonly StoredObject[];
  readonly version: string;
}

export interface WatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK';
  readonly object: StoredObject;
}

interface WatchOptions {
  readonly version: string;
  readonly signal: AbortSignal;
  /** Called when the server has accepted the watch. */
  onOpen(): void;
  /** Returns false to end the watch after this event. */
  onEvent(event: WatchEvent): boolean;
}

interface List {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: readonly StoredObject[] | null;
}

/** Ends a watch from within its stream. */
class Enough extends Error {}

/** The cluster that is recorded. It gets only GET requests. Methods fail with StatusError. */
export class RecordedCluster {
  readonly url: string;
  readonly #api: KubeClient;
  readonly #lists: Connections;
  readonly #watches: Connections;

  constructor({ apiServers, identity }: KubeContext) {
    this.url = apiServers.urls[0] ?? '';
    this.#api = new KubeClient(apiServers, identity, { timeoutMs: RECORDING_LIMITS.callMs });
    this.#lists = new Connections({ ...apiServers, ...identity }, { maxSockets: RECORDING_LIMITS.pagesAtOnce });
    this.#watches = new Connections({ ...apiServers, ...identity });
  }

  /** Returns the UID of kube-system, and the cluster's current resourceVersion. */
  async probe(): Promise<{ readonly uid: string; readonly version: string }> {
    const list = (await this.#api.get('/api/v1/namespaces?fieldSelector=metadata.name%3Dkube-system')) as List | null;
    const uid = list?.items?.[0]?.metadata.uid;
    if (uid === undefined) throw new StatusError(404, 'it has no namespace kube-system');
    return { uid, version: list?.metadata?.resourceVersion ?? '' };
  }

  /** Returns the Kubernetes version that the cluster serves. */
  async release(): Promise<string> {
    const version = (await this.#api.get('/version')) as { emulationMinor?: string; gitVersion?: string } | null;
    return version?.emulationMinor ? `1.${version.emulationMinor}` : (version?.gitVersion ?? '');
  }

  discover(): Promise<Discovery> {
    return readDiscovery(this.#api, ['list', 'watch']);
  }

  /** Yields the objects as of `version`, or as of now if that is ''. */
  async *pages(kind: Kind, { version, signal }: Pick<WatchOptions, 'version' | 'signal'>): AsyncGenerator<Page> {
    const type = { kind: kind.kind, apiVersion: kind.root.replace(/^\/apis?\//, '') };
    let query = version && `&resourceVersion=${encodeURIComponent(version)}&resourceVersionMatch=Exact`;
    for (let limit: number = RECORDING_LIMITS.pageObjects; ; ) {
      const page = await this.#page(`${listPath(kind, '')}?limit=${limit}${query}`, { signal, mayShrink: limit > 1 });
      if (page === undefined) {
        limit = Math.ceil(limit / 4);
        continue;
      }
      const { resourceVersion = '', continue: next } = page.metadata ?? {};
      yield { objects: (page.items ?? []).map((item) => ({ ...type, ...item })), version: resourceVersion };
      if (!next) return;
      query = `&continue=${encodeURIComponent(next)}`;
    }
  }

  /** Resolves when an accepted watch has ended, unless by an error event or by silence. */
  async watch(kind: Kind, { version, signal, onOpen, onEvent }: WatchOptions): Promise<void> {
    const { watchMs, watchGraceMs } = RECORDING_LIMITS;
    const query = `watch=true&allowWatchBookmarks=true&timeoutSeconds=${watchMs / 1000}`;
    const url = `${this.url}${listPath(kind, '')}?${query}&resourceVersion=${encodeURIComponent(version)}`;
    let isOpen = false;
    const onResponse = (_: unknown, status: number): void => {
      isOpen = status === 200;
      if (isOpen) onOpen();
    };
    const onLine = (line: string): void => {
      if (!onEvent(parseEvent(line))) throw new Enough();
    };
    try {
      const response = await this.#watches.send({ url, timeoutMs: watchMs + watchGraceMs, signal, onResponse, onLine });
      if (!isOpen) bodyOf(response);
    } catch (error) {
      if (!(error instanceof NoResponse)) throw error;
      if (error.cause instanceof Enough || (isOpen && error.code === 'ECONNRESET')) return;
      throw error.cause instanceof StatusError ? error.cause : new StatusError(NO_RESPONSE, error.message);
    }
  }

  close(): void {
    for (const each of [this.#api, this.#lists, this.#watches]) each.close();
  }

  /** Waits for as long as the server asks for that. Returns undefined for a page that must be smaller. */
  async #page(
    path: string,
    { signal, mayShrink }: { readonly signal: AbortSignal; readonly mayShrink: boolean },
  ): Promise<List | undefined> {
    const { pageMs, pageBytes } = RECORDING_LIMITS;
    try {
      for (const untilMs = nodeClock.nowMs() + pageMs; ; ) {
        const response = await this.#lists.send({
          url: this.url + path,
          timeoutMs: pageMs,
          maxBytes: pageBytes,
          signal,
        });
        const delayMs = response.status === 429 ? retryDelayMs(response, { isHarmless: true }) : undefined;
        if (delayMs === undefined || nodeClock.nowMs() + delayMs > untilMs) return bodyOf(response) as List;
        await sleep(nodeClock, delayMs, signal);
      }
    } catch (error) {
      if (!(error instanceof NoResponse)) throw error;
      if (mayShrink && error.cause instanceof BodyTooLarge) return undefined;
      throw new StatusError(NO_RESPONSE, error.message);
    }
  }
}

/** Returns the object of a successful response. */
function bodyOf({ status, text }: HttpResponse): object {
  const body = parseObject(text);
  successOf({ status, body });
  if (body === undefined) throw new StatusError(NO_RESPONSE, 'the response is not a JSON object');
  return body;
}

function parseEvent(line: string): WatchEvent {
  const { type, object } = (parseObject(line) ?? {}) as { readonly type?: string; readonly object?: StoredObject };
  if (type === 'ERROR') successOf({ status: Number(object?.['code']) || 500, body: object });
  if (!object?.metadata?.resourceVersion) throw new StatusError(NO_RESPONSE, 'the watch has a malformed event');
  return { type, object } as WatchEvent;
}

/** The parser's errors are dropped, because they quote the text. */
function parseObject(text: string): object | undefined {
  try {
    const value = readJson(text);
    return typeof value === 'object' && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}
