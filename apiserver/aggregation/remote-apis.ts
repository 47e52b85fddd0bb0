import type { Clock } from '../../io/interfaces.ts';
import { every } from '../../io/timers.ts';
import type { APIService } from '../api/apiregistration/api-service.ts';
import { AUTOMANAGED, type Priority } from '../api/apiregistration/priorities.ts';
import { same } from '../api/meta/rules.ts';
import type { ResourceCache } from '../cache/types.ts';
import { writeJson } from '../scheme/exact-json.ts';
import type { JsonObject } from '../scheme/json.ts';
import { AGGREGATION_LIMITS } from './limits.ts';
import type { RemoteClient } from './remote-client.ts';
import { type RemoteDocuments, readDocuments } from './remote-documents.ts';
import type { RemoteVersion } from './remote-version.ts';

export const isRemote = ({ spec }: APIService): boolean => spec.service !== undefined;

/** The reason of the condition Available when the APIService's Pods are simulated. */
export const SIMULATED_REASON = 'Simulated';

/** Such an APIService is ignored: this server serves its version if it can, and nothing does otherwise. */
const isSimulated = ({ status }: APIService): boolean =>
  status.conditions?.some(({ type, reason }) => type === 'Available' && reason === SIMULATED_REASON) === true;

export const isAvailable = ({ status }: APIService): boolean =>
  status.conditions?.some((condition) => condition.type === 'Available' && condition.status === 'True') === true;

/** Such a server has an address, and may still publish its discovery document, which kube-aggregator then uses. */
const failsCheck = ({ status }: APIService): boolean =>
  status.conditions?.some(({ type, reason }) => type === 'Available' && reason === 'FailedDiscoveryCheck') === true;

/**
 * Tracks the groups and versions that other API servers serve, and their discovery documents. Runs on every API server.
 */
export class RemoteApis {
  readonly #client: RemoteClient;
  readonly #onError: (what: string, error: unknown) => void;
  #apis = new Map<string, APIService>();
  readonly #documents = new Map<string, RemoteDocuments>();
  readonly #reading = new Set<string>();
  /** The APIServices whose documents could be read although their check fails. */
  readonly #answering = new Set<string>();
  #priorities = new Map<string, Priority>();
  #generation = 0;
  /** Called when an APIService becomes unavailable. */
  onUnavailable: (name: string, reason: string) => void = () => undefined;
  #isStarted = false;
  #stop: () => void = () => undefined;

  readonly #clock: Clock;

  constructor(client: RemoteClient, clock: Clock, onError: (what: string, error: unknown) => void) {
    this.#client = client;
    this.#clock = clock;
    this.#onError = onError;
  }

  /** Increases whenever the discovery or OpenAPI documents change. */
  get generation(): number {
    return this.#generation;
  }

  /** See RemoteDocumentSource. */
  get priorities(): ReadonlyMap<string, Priority> {
    return this.#priorities;
  }

  /** Whether the APIServices have been loaded. Until then, none is known. */
  get isStarted(): boolean {
    return this.#isStarted;
  }

  /** Follows the APIServices in `cache`. Resolves when all currently known ones are served. */
  async start(cache: ResourceCache): Promise<void> {
    await cache.ready();
    const follow = (): void => this.#follow(cache);
    const unsubscribe = cache.subscribe(follow);
    const stopReading = every(this.#clock, AGGREGATION_LIMITS.refreshMs, () => this.#readAll());
    this.#stop = () => {
      unsubscribe();
      stopReading();
    };
    follow();
    this.#isStarted = true;
  }

  /** Returns the APIServices of other servers, by name. */
  get all(): ReadonlyMap<string, APIService> {
    return this.#apis;
  }

  close(): void {
    this.#stop();
  }

  /** Returns the APIService of a version, or undefined if this server serves it. */
  find(group: string, version: string): APIService | undefined {
    return this.#apis.get(`${version}.${group}`);
  }

  /** Returns the remote versions, for discovery. */
  versions(): readonly RemoteVersion[] {
    return [...this.#apis].map(([name, api]) => ({
      group: api.spec.group ?? '',
      version: api.spec.version ?? '',
      resources: this.#documents.get(name)?.resources ?? [],
      isStale: !(isAvailable(api) || (failsCheck(api) && this.#answering.has(name))) || !this.#documents.has(name),
    }));
  }

  /** Documents of OpenAPI v3, by path below /openapi/v3/. */
  openApiV3(): ReadonlyMap<string, JsonObject> {
    const documents = new Map<string, JsonObject>();
    for (const [name, { spec }] of this.#apis) {
      const document = this.#documents.get(name)?.openApiV3;
      if (document !== undefined) documents.set(`apis/${spec.group}/${spec.version}`, document);
    }
    return documents;
  }

  /** Parts of OpenAPI v2: `paths` and `definitions`. */
  openApiV2(): readonly JsonObject[] {
    return [...this.#apis.keys()]
      .map((name) => this.#documents.get(name)?.openApiV2)
      .filter((document) => document !== undefined);
  }

  #follow(cache: ResourceCache): void {
    const before = this.#apis;
    const all = cache.listReadable().map((one) => [one.name, one.object() as APIService] as const);
    this.#apis = new Map(all.filter(([, api]) => isRemote(api) && !isSimulated(api)));
    const ofUsers = all.filter(([, api]) => isRemote(api) || api.metadata.labels?.[AUTOMANAGED] === undefined);
    if (ofUsers.length === 0 && this.#priorities.size === 0) return;
    this.#priorities = new Map(
      ofUsers.map(([name, { spec }]) => [name, { group: spec.groupPriorityMinimum, version: spec.versionPriority }]),
    );
    this.#generation++;
    for (const [name, api] of this.#apis) {
      const old = before.get(name);
      if (old === undefined || !isAvailable(old) || isAvailable(api)) continue;
      this.onUnavailable(name, api.status.conditions?.find(({ type }) => type === 'Available')?.reason ?? '');
    }
    for (const name of this.#answering) if (!same(this.#apis.get(name), before.get(name))) this.#answering.delete(name);
    for (const name of this.#documents.keys()) if (!this.#apis.has(name)) this.#documents.delete(name);
    for (const [name, api] of this.#apis)
      if (mayAnswerOtherwise(api, before.get(name)) || (isAvailable(api) && !this.#documents.has(name)))
        void this.#read(name);
  }

  #readAll(): void {
    for (const [name, api] of this.#apis) if (isAvailable(api) || failsCheck(api)) void this.#read(name);
  }

  async #read(name: string): Promise<void> {
    const api = this.#apis.get(name);
    if (api === undefined || this.#reading.has(name)) return;
    this.#reading.add(name);
    let hasAnswered = false;
    try {
      const documents = await readDocuments(this.#client, api);
      if (documents === undefined || !this.#apis.has(name)) return;
      hasAnswered = failsCheck(api);
      const changed = writeJson(documents) !== writeJson(this.#documents.get(name));
      if (!changed) return;
      this.#documents.set(name, documents);
      this.#generation++;
    } catch (error) {
      // Otherwise the condition reports the failure.
      if (isAvailable(api)) this.#onError(`the documents of APIService ${name}`, error);
    } finally {
      this.#reading.delete(name);
      if (this.#answering.delete(name) !== hasAnswered) this.#generation++;
      if (hasAnswered) this.#answering.add(name);
      const now = this.#apis.get(name);
      if (now !== undefined && mayAnswerOtherwise(now, api)) void this.#read(name);
    }
  }
}

/**
 * Reports whether the responses may have changed since `before`: the APIService names another server, is available
 * again, or fails its check in a new way.
 */
const mayAnswerOtherwise = (api: APIService, before: APIService | undefined): boolean =>
  failsCheck(api)
    ? !same(api, before)
    : isAvailable(api) && (before === undefined || !isAvailable(before) || !same(api.spec, before.spec));
