import { setMaxListeners } from 'node:events';
import { Registry as MetricsRegistry } from 'prom-client';
import { Accounts } from '../../../apiserver/accounts/accounts.ts';
import type { Admission } from '../../../apiserver/admission/plugin.ts';
import { RemoteApis } from '../../../apiserver/aggregation/remote-apis.ts';
import { RemoteClient } from '../../../apiserver/aggregation/remote-client.ts';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { namespaces } from '../../../apiserver/api/core/namespace.ts';
import type { Authenticator } from '../../../apiserver/authn/authenticator.ts';
import type { Authorizer } from '../../../apiserver/authz/authorizer.ts';
import { Discovery } from '../../../apiserver/discovery/discovery.ts';
import { HealthIndicators } from '../../../apiserver/endpoints/health-indicators.ts';
import { InFlight, inFlightLimit } from '../../../apiserver/filters/in-flight.ts';
import { RequestMetrics } from '../../../apiserver/filters/metrics.ts';
import { type ChainParts, handlerChain } from '../../../apiserver/handler-chain.ts';
import { FormCache } from '../../../apiserver/handlers/form-cache.ts';
import { serveApi } from '../../../apiserver/http/serve.ts';
import { clusterObjects } from '../../../apiserver/lookup.ts';
import { OpenApi } from '../../../apiserver/openapi/open-api.ts';
import { CachePool } from '../../../apiserver/registry/cache-pool.ts';
import { Catalog } from '../../../apiserver/registry/catalog.ts';
import { defineResource, type ResourceDefinition } from '../../../apiserver/registry/definition.ts';
import { StoreRegistry } from '../../../apiserver/registry/store-registry.ts';
import type { UserInfo } from '../../../apiserver/request.ts';
import { at } from '../../../apiserver/scheme/json.ts';
import type { Schema } from '../../../apiserver/scheme/schema.ts';
import type { TransformerOf } from '../../../apiserver/store/encryption/encryption.ts';
import { ObjectStore } from '../../../apiserver/store/object-store.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { nodeRandom as random } from '../../../io/node/random.ts';
import { machineClock } from '../../../server/process/machine.ts';

/** Timers keep the test process alive. */
const clock = { ...nodeClock, turn: machineClock.turn };

/** A custom resource with a status subresource, a generation and two versions of which v1 is stored. */
const widgetSchema: Schema = {
  type: 'object',
  properties: {
    apiVersion: { type: 'string' },
    kind: { type: 'string' },
    metadata: { type: 'object' },
    spec: {
      type: 'object',
      properties: { size: { type: 'integer', default: 1, maximum: 10 }, color: { type: 'string' } },
    },
    status: { type: 'object', properties: { phase: { type: 'string' } } },
  },
};

const widgetBase = defineResource({
  group: 'test.io',
  version: 'v1',
  kind: 'Widget',
  plural: 'widgets',
  scope: 'Namespaced',
  schema: widgetSchema,
  storagePath: 'test.io/widgets',
  builtIn: false,
  strategicMerge: false,
  columns: [
    {
      name: 'Name',
      type: 'string',
      format: 'name',
      description: 'Name.',
      priority: 0,
      of: (o) => at(o, 'metadata', 'name') ?? '',
    },
  ],
  fieldSelectors: { 'spec.color': (o) => String(at(o, 'spec', 'color') ?? '') },
  subresources: [
    {
      type: 'part',
      name: 'status',
      verbs: ['get', 'update', 'patch'],
      prepareForUpdate: (next, old) => {
        for (const name of Object.keys(next)) if (name !== 'status') delete next[name];
        for (const [name, value] of Object.entries(old)) if (name !== 'status') next[name] = value;
      },
    },
  ],
  strategy: {
    allowUnconditionalUpdate: false,
    generationOf: ({ metadata: _, status: __, ...rest }) => rest,
    prepareForUpdate: (next, old) => {
      if (old['status'] === undefined) delete next['status'];
      else next['status'] = old['status'];
    },
  },
});

export const widgets: readonly ResourceDefinition[] = [widgetBase, { ...widgetBase, version: 'v1beta1' }];

/** The user that each token authenticates as. */
export const TOKENS: Readonly<Record<string, UserInfo>> = {
  admin: { name: 'admin', uid: '1', groups: ['system:masters', 'system:authenticated'], extra: {} },
  bob: { name: 'bob', uid: '2', groups: ['system:authenticated'], extra: {} },
};

const tokens: Authenticator = {
  name: 'tokens',
  async authenticate({ bearerToken }) {
    if (bearerToken === undefined) return { type: 'none' };
    const user = TOKENS[bearerToken];
    return user === undefined ? { type: 'rejected', why: 'unknown token' } : { type: 'user', user, audiences: [] };
  },
};

/** bob may read; admin may do everything. */
const authorizer: Authorizer = {
  name: 'test',
  async authorize({ user, verb }) {
    const allowed = user.name !== 'bob' || ['get', 'list', 'watch'].includes(verb);
    return { decision: allowed ? 'allow' : 'no-opinion', reason: '' };
  },
  rulesFor: async () => ({ rules: [], incomplete: false, error: '' }),
};

export const noAdmission: Admission = { mutate: async () => undefined, validate: async () => undefined };

export interface TestApi {
  readonly url: string;
  readonly registry: StoreRegistry;
  readonly catalog: Catalog;
  /** Sends a JSON request and returns the response; `body` may be a string. */
  call(method: string, path: string, body?: unknown, headers?: Record<string, string>): Promise<TestAnswer>;
  /** Starts a watch; `next` waits for one event. */
  watch(path: string, headers?: Record<string, string>): Promise<TestWatch>;
  close(): Promise<void>;
}

export interface TestAnswer {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  // biome-ignore lint/suspicious/noExplicitAny: tests look into answers freely.
  readonly json: any;
}

export interface TestWatch {
  // biome-ignore lint/suspicious/noExplicitAny: tests look into events freely.
  next(): Promise<any>;
  close(): void;
}

type CacheLimits = Pick<ConstructorParameters<typeof CachePool>[0], 'eviction' | 'limitBytes'>;

/** Creates a registry over a store, with the test kinds. */
export function makeRegistry(
  kv: KvClient,
  admission: Admission = noAdmission,
  transformerOf?: TransformerOf,
  limits: CacheLimits = {},
) {
  const catalog = new Catalog();
  catalog.replace([], [configMaps, namespaces, ...widgets]);
  const store = new ObjectStore(kv, { clock, ...(transformerOf === undefined ? {} : { transformerOf }) });
  const caches = new CachePool({ ...limits, store, catalog, clock, random, onError: () => undefined });
  const registry = new StoreRegistry({ store, caches, admission, clock, random });
  return { catalog, store, caches, registry };
}

/** Starts a complete API server on a free port, with plain HTTP, tokens and the test kinds. */
export async function startApi(
  kv: KvClient,
  options: {
    readonly cacheLimits?: CacheLimits;
    readonly inFlight?: InFlight;
    readonly admission?: Admission;
    readonly transformerOf?: TransformerOf;
    /** Replaces parts of the handler chain. */
    readonly chain?: Partial<ChainParts>;
  } = {},
): Promise<TestApi> {
  const { catalog, caches, registry } = makeRegistry(kv, options.admission, options.transformerOf, options.cacheLimits);
  const stopping = new AbortController();
  setMaxListeners(0, stopping.signal);
  const inFlight = options.inFlight ?? new InFlight();
  const metrics = new RequestMetrics(new MetricsRegistry(), {
    catalog,
    inFlight,
    objects: () => caches.sizes().map(({ definition, objects }) => [definition.plural, objects] as const),
  });
  const client = new RemoteClient(clusterObjects(catalog, registry), undefined);
  const quiet = { info: () => undefined, warn: () => undefined, error: () => undefined };
  const handler = handlerChain({
    exposed: catalog,
    catalog,
    registry,
    clock,
    random,
    formCache: new FormCache(clock, stopping.signal),
    stopping: stopping.signal,
    countWatchEvents: (definition, events) => metrics.watchEvents(definition, events),
    authenticator: tokens,
    audiences: [],
    authorizer,
    accounts: new Accounts(clock),
    shortages: { memoryRejects: undefined },
    limit: inFlightLimit({ inFlight }),
    metrics,
    health: {
      clock,
      stopping: stopping.signal,
      indicators: new HealthIndicators(),
      scrapeIndicators: async () => '',
      slice: { read: () => ({}), allows: async () => false },
      live: [{ name: 'ping', check: async () => undefined }],
      ready: [{ name: 'store', check: async () => await kv.range(ONE_KEY).then(() => undefined) }],
    },
    version: { major: '1', minor: '36' },
    aggregation: { client, apis: new RemoteApis(client, clock, () => undefined) },
    discovery: new Discovery(catalog),
    openApi: new OpenApi(catalog, { title: 'test', version: '1' }, clock),
    tokenIssuer: { issuer: '', jwksUri: undefined, keys: [] },
    logger: quiet,
    ...options.chain,
  });
  const server = await serveApi({
    clock: nodeClock,
    handler,
    host: '127.0.0.1',
    port: 0,
    logger: quiet,
    stop: () => stopping.abort(),
  });
  const url = `http://127.0.0.1:${server.port}`;
  return {
    url,
    registry,
    catalog,
    call: (method, path, body, headers) => call(url + path, method, body, headers),
    watch: (path, headers) => openWatch(url + path, headers),
    close: async () => {
      await server.close();
      caches.close();
    },
  };
}

const ONE_KEY = {
  key: 'health',
  rangeEnd: '',
  limit: 1,
  revision: 0,
  sortOrder: 0,
  sortTarget: 0,
  serializable: false,
  keysOnly: true,
  countOnly: false,
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};

async function call(
  url: string,
  method: string,
  body: unknown,
  headers: Record<string, string> = {},
): Promise<TestAnswer> {
  const response = await fetch(url, {
    method,
    headers: {
      authorization: 'Bearer admin',
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      ...headers,
    },
    ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
  });
  const text = await response.text();
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    // Some responses are plain text.
  }
  return { status: response.status, headers: response.headers, text, json };
}

async function openWatch(url: string, headers: Record<string, string> = {}): Promise<TestWatch> {
  const abort = new AbortController();
  const response = await fetch(url, { headers: { authorization: 'Bearer admin', ...headers }, signal: abort.signal });
  const reader = (response.body as ReadableStream<Uint8Array>).getReader();
  let buffered = '';
  return {
    async next() {
      for (;;) {
        const end = buffered.indexOf('\n');
        if (end >= 0) {
          const line = buffered.slice(0, end);
          buffered = buffered.slice(end + 1);
          return JSON.parse(line);
        }
        const { value, done } = await reader.read();
        if (done) return undefined;
        buffered += Buffer.from(value).toString('utf8');
      }
    },
    close: () => abort.abort(),
  };
}
