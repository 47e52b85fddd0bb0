import { createHash } from 'node:crypto';
import type { RemoteDocumentSource } from '../aggregation/remote-version.ts';
import type { Catalog } from '../registry/catalog.ts';
import { MAX_ACCEPTED_TYPES } from '../request.ts';
import { BASELINE_FEATURES, type Features } from '../scheme/features.ts';
import type { JsonObject } from '../scheme/json.ts';
import {
  aggregated,
  apiGroup,
  apiGroupList,
  apiResourceList,
  apiVersions,
  type DiscoveryVersion,
} from './documents.ts';
import { type ServedGroup, servedGroups } from './group-order.ts';

/** A complete response. */
export interface DocumentResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

export interface DiscoveryRequest {
  readonly path: string;
  /** The Accept header. */
  readonly accept: string | undefined;
  /** The If-None-Match header. */
  readonly ifNoneMatch: string | undefined;
  /** host:port under which the client reached the server. */
  readonly serverAddress: string;
}

/** Serves discovery from a catalog. Documents are built on first request and cached until the catalog changes. */
export class Discovery {
  readonly #features: Features;
  readonly #catalog: Catalog;
  readonly #remotes: RemoteDocumentSource | undefined;
  #generation = '';
  #groups: readonly ServedGroup[] = [];
  readonly #documents = new Map<string, { readonly body: Buffer; readonly etag: string }>();

  /** `remotes`: the APIs of other servers. */
  constructor(catalog: Catalog, remotes?: RemoteDocumentSource, features = BASELINE_FEATURES) {
    this.#features = features;
    this.#catalog = catalog;
    this.#remotes = remotes;
    // The next request may be far away, and the groups hold the schemas of deleted CRDs.
    catalog.onChange(() => {
      this.#groups = [];
    });
  }

  /**
   * `/api`, `/apis`, `/api/v1`, `/apis/<group>`, `/apis/<group>/<version>` (a slash at the end is ignored); undefined
   * for anything else.
   */
  respond(request: DiscoveryRequest): DocumentResponse | undefined {
    this.#refresh();
    const path = request.path.replace(/\/$/, '');
    const wanted = path === '/api' || path === '/apis' ? aggregatedVersion(request.accept) : undefined;
    if (wanted !== undefined) return this.#aggregated(path, wanted, request.ifNoneMatch);
    const document = this.#legacy(path, request.serverAddress);
    if (document === undefined) return undefined;
    const headers = {
      'content-type': 'application/json',
      ...(path === '/api' || path === '/apis' ? { vary: 'Accept' } : {}),
    };
    return { status: 200, headers, body: bytesOf(document) };
  }

  /** Serves GET /, the list of paths. `others` are the paths that are not API groups, such as /healthz. */
  rootPaths(others: readonly string[]): DocumentResponse {
    this.#refresh();
    const paths = ['/api', '/apis', '/apis/', ...others];
    for (const { group, versions } of this.#groups) {
      if (group !== '') paths.push(`/apis/${group}`);
      for (const { version } of versions) paths.push(group === '' ? `/api/${version}` : `/apis/${group}/${version}`);
    }
    const body = bytesOf({ paths: [...new Set(paths)].sort() });
    return { status: 200, headers: { 'content-type': 'application/json' }, body };
  }

  #refresh(): void {
    const generation = `${this.#catalog.generation} ${this.#remotes?.generation}`;
    if (this.#generation === generation) return;
    this.#generation = generation;
    this.#groups = servedGroups(this.#catalog.all(), this.#remotes?.versions(), this.#remotes?.priorities);
    this.#documents.clear();
  }

  #legacy(path: string, serverAddress: string): JsonObject | undefined {
    const parts = path.split('/').slice(1);
    if (path === '/api')
      return apiVersions(this.#group('')?.versions.map(({ version }) => version) ?? [], serverAddress);
    if (path === '/apis') return apiGroupList(this.#groups);
    const [root, ...rest] = parts;
    const [groupName, version] = root === 'api' ? ['', rest[0]] : root === 'apis' ? rest : [];
    if (groupName === undefined || rest.length > (root === 'api' ? 1 : 2)) return undefined;
    const group = this.#group(groupName);
    if (group === undefined) return undefined;
    if (version === undefined) return apiGroup(group);
    const served = group.versions.find((one) => one.version === version);
    return served === undefined ? undefined : apiResourceList(groupName, served, this.#features);
  }

  #group(name: string): ServedGroup | undefined {
    return this.#groups.find(({ group }) => group === name);
  }

  #aggregated(path: string, version: DiscoveryVersion, ifNoneMatch: string | undefined): DocumentResponse {
    const key = `${path} ${version}`;
    let document = this.#documents.get(key);
    if (document === undefined) {
      const groups = this.#groups.filter(({ group }) => (group === '') === (path === '/api'));
      const body = bytesOf(aggregated(groups, version));
      document = { body, etag: `"${createHash('sha512').update(body).digest('hex').toUpperCase()}"` };
      this.#documents.set(key, document);
    }
    const headers = {
      'content-type': `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`,
      'cache-control': 'public',
      etag: document.etag,
      vary: 'Accept',
    };
    if (matches(ifNoneMatch, document.etag)) return { status: 304, headers, body: Buffer.alloc(0) };
    return { status: 200, headers, body: document.body };
  }
}

/** Reports whether an If-None-Match names the ETag. */
export function matches(ifNoneMatch: string | undefined, etag: string): boolean {
  if (ifNoneMatch === undefined) return false;
  return ifNoneMatch.split(',').some((one) => one.trim().replace(/^W\//, '') === etag);
}

/**
 * Returns the client's preferred aggregated form, if it precedes plain JSON. Clients list formats in order of
 * preference.
 */
function aggregatedVersion(accept: string | undefined): DiscoveryVersion | undefined {
  for (const clause of (accept ?? '').split(',', MAX_ACCEPTED_TYPES)) {
    const [type, ...parameters] = clause.split(';', MAX_ACCEPTED_TYPES).map((part) => part.trim());
    if (type !== 'application/json' && type !== '*/*' && type !== 'application/*') continue;
    const named = Object.fromEntries(parameters.map((parameter) => parameter.split('=', 2) as [string, string]));
    if (named['as'] === undefined) return undefined;
    if (named['as'] !== 'APIGroupDiscoveryList' || named['g'] !== 'apidiscovery.k8s.io') continue;
    if (named['v'] === 'v2' || named['v'] === 'v2beta1') return named['v'];
  }
  return undefined;
}

const bytesOf = (document: JsonObject): Buffer => Buffer.from(`${JSON.stringify(document)}\n`);
