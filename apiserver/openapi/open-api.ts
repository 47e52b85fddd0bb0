import { createHash } from 'node:crypto';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { RemoteDocumentSource } from '../aggregation/remote-version.ts';
import { type DocumentResponse, matches } from '../discovery/discovery.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { MAX_ACCEPTED_TYPES } from '../request.ts';
import { writeJson } from '../scheme/exact-json.ts';
import type { JsonObject } from '../scheme/json.ts';
import { once, type Steps } from '../scheme/steps.ts';
import { documentV2 } from './document-v2.ts';
import { type DocumentInfo, documentV3, rootDocumentV3 } from './document-v3.ts';
import { type EncodedDocument, encodedDocument } from './encoded-document.ts';
import { encodeV2 } from './gnostic-v2.ts';
import { encodeV3 } from './gnostic-v3.ts';
import { rootOperations } from './root-operations.ts';

export interface OpenApiRequest {
  /** Below /openapi: `/openapi/v2`, `/openapi/v3`, `/openapi/v3/apis/apps/v1`. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly accept: string | undefined;
  readonly ifNoneMatch: string | undefined;
}

/** One document in its two encodings, each built on first request. */
/** A v3 document. That of custom resources has an ETag without being built. */
interface Document extends EncodedDocument {
  readonly etag: () => Steps<string>;
}

type Encoding = 'json' | 'protobuf';

const YEAR_SECONDS = 365 * 24 * 3600;

/**
 * OpenAPI documents of a catalog. Each group version's document is rebuilt only when its definitions change, so a new
 * CRD affects only its own group's document.
 */
export class OpenApi {
  readonly #catalog: Catalog;
  readonly #info: DocumentInfo;
  readonly clock: Clock;
  readonly #remotes: RemoteDocumentSource | undefined;
  #generation = '';
  /** The resources of each document, by path below /openapi/v3/. */
  #sources = new Map<string, readonly ResourceDefinition[] | JsonObject>();
  #documents = new Map<
    string,
    { readonly source: readonly ResourceDefinition[] | JsonObject; readonly document: Document }
  >();
  #v2: EncodedDocument | undefined;
  #index: EncodedDocument | undefined;

  /** `remotes`: the APIs of other servers. */
  constructor(catalog: Catalog, info: DocumentInfo, clock: Clock, remotes?: RemoteDocumentSource) {
    this.#catalog = catalog;
    this.#remotes = remotes;
    this.#info = info;
    catalog.onChange(() => this.#release());
    this.clock = clock;
  }

  /** Returns undefined for paths that are not OpenAPI's or that name no group version. */
  *respond(request: OpenApiRequest): Steps<DocumentResponse | undefined> {
    this.#refresh();
    if (request.path === '/openapi/v2') return yield* this.#respondV2(request);
    const path = request.path.replace(/\/$/, '');
    if (path === '/openapi/v3') {
      this.#index ??= encodedDocument(() => this.#v3Index(), encodeV3);
      return reply(yield* this.#index.json(), 'application/json', request);
    }
    if (!path.startsWith('/openapi/v3/')) return undefined;
    return yield* this.#respondV3(path.slice('/openapi/v3/'.length), request);
  }

  *#respondV2(request: OpenApiRequest): Steps<DocumentResponse> {
    const encoding = encodingOf(request.accept, 'v2');
    if (encoding === undefined) return notAcceptable();
    const document = (this.#v2 ??= this.#documentV2());
    const { body, etag } = yield* document.json();
    const encoded = encoding === 'json' ? body : yield* document.protobuf();
    return reply({ body: encoded, etag }, contentType(encoding, 'v2'), request);
  }

  #documentV2(): EncodedDocument {
    const definitions = this.#catalog.all();
    const info = this.#info;
    const remotes = this.#remotes?.openApiV2() ?? [];
    return encodedDocument(function* () {
      return withRemote(yield* documentV2(definitions, info), remotes);
    }, encodeV2);
  }

  *#respondV3(name: string, request: OpenApiRequest): Steps<DocumentResponse | undefined> {
    const document = this.#document(name);
    if (document === undefined) return undefined;
    const encoding = encodingOf(request.accept, 'v3');
    if (encoding === undefined) return notAcceptable();
    const etag = yield* document.etag();
    const hash = request.query.get('hash');
    if (hash !== null && `"${hash}"` !== etag)
      return { status: 301, headers: { location: relativeUrl(name, etag) }, body: Buffer.alloc(0) };
    const body = encoding === 'json' ? (yield* document.json()).body : yield* document.protobuf();
    const answer = reply({ body, etag }, contentType(encoding, 'v3'), request);
    if (hash === null) return answer;
    const forever = {
      'cache-control': `public, max-age=${YEAR_SECONDS}, immutable`,
      expires: new Date(this.clock.wallMs() + YEAR_SECONDS * 1000).toUTCString(),
    };
    return { ...answer, headers: { ...answer.headers, ...forever } };
  }

  /** Drops all that refers to withdrawn definitions, because the next request may be far away. */
  #release(): void {
    const isServed = (one: ResourceDefinition): boolean =>
      this.#catalog.lookup(one.group, one.version, one.plural) === one;
    for (const [name, { source }] of this.#documents)
      if (isList(source) && !source.every((one) => one.builtIn || isServed(one))) this.#documents.delete(name);
    this.#sources.clear();
    this.#v2 = undefined;
  }

  #refresh(): void {
    const generation = `${this.#catalog.generation} ${this.#remotes?.generation}`;
    if (this.#generation === generation) return;
    this.#generation = generation;
    const remote = this.#remotes?.openApiV3() ?? new Map<string, JsonObject>();
    this.#sources = new Map([...sourcesOf(this.#catalog.all(), this.#info), ...remote]);
    for (const [name, { source }] of this.#documents) {
      const now = this.#sources.get(name);
      if (remote.has(name) ? source !== now : !sameSource(source, now)) this.#documents.delete(name);
    }
    this.#v2 = undefined;
    this.#index = undefined;
  }

  #document(name: string): Document | undefined {
    const known = this.#documents.get(name);
    if (known !== undefined) return known.document;
    const source = this.#sources.get(name);
    if (source === undefined) return undefined;
    const info = this.#info;
    const encoded = encodedDocument(function* () {
      return isList(source) ? yield* documentV3(source, info) : source;
    }, encodeV3);
    // The documents of custom resources are built on demand, because there may be thousands.
    const etag = once(function* () {
      if (!isList(source)) return (yield* encoded.json()).etag;
      return (yield* customTag(source, info)) ?? (yield* builtInTag(source, info, encoded));
    });
    const document = { ...encoded, etag };
    this.#documents.set(name, { source, document });
    return document;
  }

  *#v3Index(): Steps<JsonObject> {
    const paths: JsonObject = {};
    // The catalog may change between two steps.
    const documents = [...this.#sources.keys()].sort().map((name) => [name, this.#document(name)] as const);
    for (const [name, document] of documents) {
      if (document !== undefined) paths[name] = { serverRelativeURL: relativeUrl(name, yield* document.etag()) };
    }
    return { paths };
  }
}

/** Merges remote documents. This server's definition wins a conflict. */
function withRemote(document: JsonObject, remotes: readonly JsonObject[]): JsonObject {
  if (remotes.length === 0) return document;
  const merged = (field: 'paths' | 'definitions'): JsonObject =>
    Object.assign({}, ...remotes.map((remote) => remote[field]), document[field]) as JsonObject;
  return { ...document, paths: merged('paths'), definitions: merged('definitions') };
}

const isList = (source: readonly ResourceDefinition[] | JsonObject): source is readonly ResourceDefinition[] =>
  Array.isArray(source);

function sameSource(
  a: readonly ResourceDefinition[] | JsonObject,
  b: readonly ResourceDefinition[] | JsonObject | undefined,
): boolean {
  if (b === undefined) return false;
  if (!isList(a) || !isList(b)) return !isList(a) && !isList(b);
  return a.length === b.length && a.every((definition, i) => definition === b[i]);
}

const relativeUrl = (name: string, etag: string): string => `/openapi/v3/${name}?hash=${etag.slice(1, -1)}`;

/** Returns the list of documents: one for each group version, one for each group, and the roots. */
function sourcesOf(
  definitions: readonly ResourceDefinition[],
  info: DocumentInfo,
): Map<string, readonly ResourceDefinition[] | JsonObject> {
  const sources = new Map<string, ResourceDefinition[] | JsonObject>();
  for (const operation of rootOperations(definitions))
    sources.set(operation.path.slice(1, -1), rootDocumentV3(operation, info));
  for (const definition of definitions) {
    const { group, version } = definition;
    const name = group === '' ? `api/${version}` : `apis/${group}/${version}`;
    const known = sources.get(name);
    if (Array.isArray(known)) known.push(definition);
    else sources.set(name, [definition]);
  }
  return sources;
}

const tagOf = (content: string): string => `"${createHash('sha512').update(content).digest('hex').toUpperCase()}"`;

const schemaTags = new WeakMap<object, string>();

/**
 * The ETag of a document that only custom resources are in, computed from its inputs. It is equal on all servers.
 */
function* customTag(definitions: readonly ResourceDefinition[], info: DocumentInfo): Steps<string | undefined> {
  if (definitions.some(({ builtIn }) => builtIn)) return undefined;
  const facts: unknown[] = [];
  for (const { schema, strategy: _s, columns: _c, fieldSelectors, converter: _o, ...rest } of definitions) {
    yield;
    let tag = schemaTags.get(schema);
    if (tag === undefined) schemaTags.set(schema, (tag = tagOf(writeJson(schema.published?.('v3') ?? schema))));
    facts.push([rest, Object.keys(fieldSelectors), tag]);
  }
  return tagOf(writeJson([{ title: info.title, version: info.version }, facts]));
}

/** By the digest of a document's inputs. Tests start many servers in one process, and the index needs every ETag. */
const builtInTags = new BoundedMap<string>(256 * 1024);

/** The ETag of a document of built-in kinds, whose schemas follow from the features. */
function* builtInTag(
  definitions: readonly ResourceDefinition[],
  info: DocumentInfo,
  document: EncodedDocument,
): Steps<string> {
  const resources = definitions.map(({ group, version, plural, verbs, subresources }) => [
    group,
    version,
    plural,
    verbs,
    subresources.map(({ name }) => name),
  ]);
  const key = tagOf(JSON.stringify([info, resources]));
  const tag = builtInTags.get(key) ?? (yield* document.json()).etag;
  builtInTags.set(key, tag);
  return tag;
}

function reply(
  { body, etag }: { readonly body: Buffer; readonly etag: string },
  type: string,
  request: OpenApiRequest,
): DocumentResponse {
  const headers = { 'content-type': type, etag, vary: 'Accept' };
  if (matches(request.ifNoneMatch, etag)) return { status: 304, headers, body: Buffer.alloc(0) };
  return { status: 200, headers, body };
}

/** Responses use a dot for the @ of the media type, because @ is not a token character. */
const contentType = (encoding: Encoding, version: 'v2' | 'v3'): string =>
  encoding === 'json' ? 'application/json' : `application/com.github.proto-openapi.spec.${version}.v1.0+protobuf`;

/** Returns the first encoding that the client accepts. */
function encodingOf(accept: string | undefined, version: 'v2' | 'v3'): Encoding | undefined {
  if (accept === undefined || accept.trim() === '') return 'json';
  const protobuf = [
    `application/com.github.proto-openapi.spec.${version}@v1.0+protobuf`,
    contentType('protobuf', version),
  ];
  for (const clause of accept.split(',', MAX_ACCEPTED_TYPES)) {
    const type = clause.split(';', 1)[0]?.trim() ?? '';
    if (protobuf.includes(type)) return 'protobuf';
    if (type === 'application/json' || type === '*/*' || type === 'application/*') return 'json';
  }
  return undefined;
}

const notAcceptable = (): DocumentResponse => ({
  status: 406,
  headers: { 'content-type': 'text/plain' },
  body: Buffer.from('Not Acceptable\n'),
});
