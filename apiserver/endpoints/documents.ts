import type { Registry as MetricsRegistry } from 'prom-client';
import { USAGE_PATH, type UsageReport } from '../../base/usage-report.ts';
import { Pacer } from '../../io/pacer.ts';
import { DISCOVERY_PATH, JWKS_PATH, oidcDocuments } from '../authn/oidc-discovery.ts';
import type { VerifyingKey } from '../authn/token-keys.ts';
import type { Discovery } from '../discovery/discovery.ts';
import { methodNotAllowed } from '../errors.ts';
import type { Endpoint, Exchange } from '../filters/exchange.ts';
import { yamlOf } from '../handlers/encode.ts';
import { negotiateOutput } from '../handlers/negotiation.ts';
import { isPretty } from '../handlers/pretty.ts';
import { bytesReply } from '../handlers/reply.ts';
import type { OpenApi } from '../openapi/open-api.ts';
import type { JsonObject } from '../scheme/json.ts';
import { paced } from '../scheme/steps.ts';

/** How others verify the tokens of this server's service accounts. */
export interface TokenIssuer {
  readonly issuer: string;
  /** The URL of the keys. Defaults to this server. */
  readonly jwksUri: string | undefined;
  readonly keys: readonly VerifyingKey[];
}

/** Paths that name no object can only be read. Errors: ApiError 405. */
export const readsOnly: Endpoint = async ({ request }) => {
  if (request.method !== 'GET' && request.method !== 'HEAD') throw methodNotAllowed();
  return undefined;
};

/** /version */
export const version =
  (document: JsonObject): Endpoint =>
  async ({ info }) =>
    info.path === '/version' || info.path === '/version/'
      ? bytesReply(200, 'application/json', JSON.stringify(document, null, 2))
      : undefined;

/** /metrics */
export const metrics =
  (registry: MetricsRegistry, scrape = () => registry.metrics()): Endpoint =>
  async ({ info }) =>
    info.path === '/metrics' ? bytesReply(200, registry.contentType, await scrape()) : undefined;

/** The report for `keelson top`. */
export const usage =
  (report: () => Promise<UsageReport>): Endpoint =>
  async ({ info }) =>
    info.path === USAGE_PATH ? bytesReply(200, 'application/json', JSON.stringify(await report())) : undefined;

/** /api and /apis: the groups, versions and resources. */
export const discovery =
  (documents: Discovery): Endpoint =>
  async (exchange) => {
    const found = documents.respond(documentRequest(exchange));
    if (found?.headers['content-type'] === 'application/json') {
      // Clients that ask for protobuf decode by the content type, and get JSON.
      const { mediaType } = negotiateOutput(exchange.request.headers.accept, { forms: [], protobuf: true });
      if (mediaType === 'application/yaml') {
        const headers = { ...found.headers, 'content-type': mediaType };
        return whole({ ...found, headers, body: Buffer.from(yamlOf(found.body.toString())) });
      }
    }
    const isShown = found?.status === 200 && isPretty(exchange.query, exchange.request.headers['user-agent']);
    return whole(isShown ? { ...found, body: indented(found.body) } : found);
  };

/** /openapi/v2 and /openapi/v3 */
export const openApi =
  (documents: OpenApi): Endpoint =>
  async (exchange) =>
    whole(await paced(documents.respond(documentRequest(exchange)), new Pacer(documents.clock)));

/** The OpenID configuration and the keys of the server's own token issuer. */
export const tokenKeys =
  ({ issuer, jwksUri, keys }: TokenIssuer): Endpoint =>
  async ({ info, request }) => {
    // OpenAPI publishes both paths with a slash at the end, so generated clients send one.
    const path = info.path.replace(/\/$/, '');
    if (path !== DISCOVERY_PATH && path !== JWKS_PATH) return undefined;
    const documents = oidcDocuments(issuer, jwksUri ?? `https://${request.serverAddress}${JWKS_PATH}`, keys);
    const isKeySet = path === JWKS_PATH;
    return bytesReply(
      200,
      isKeySet ? 'application/jwk-set+json' : 'application/json',
      JSON.stringify(isKeySet ? documents.keySet : documents.configuration),
      { 'cache-control': 'public, max-age=3600' },
    );
  };

/** `/`: the list of all paths, indented for all clients. */
export const rootPaths =
  (documents: Discovery, optionalPaths: readonly string[]): Endpoint =>
  async ({ info }) => {
    if (info.path !== '/') return undefined;
    const found = documents.rootPaths([...OTHER_PATHS, ...optionalPaths]);
    return whole({ ...found, body: indented(found.body) });
  };

const OTHER_PATHS = [
  '/healthz',
  '/livez',
  '/readyz',
  '/metrics',
  '/metrics/slis',
  '/version',
  '/openapi/v2',
  '/openapi/v3',
  DISCOVERY_PATH,
  JWKS_PATH,
];

const documentRequest = ({ info, query, request }: Exchange) => ({
  path: info.path,
  query,
  accept: request.headers.accept,
  ifNoneMatch: request.headers['if-none-match'],
  serverAddress: request.serverAddress,
});

const indented = (json: Buffer): Buffer => Buffer.from(`${JSON.stringify(JSON.parse(json.toString()), null, 2)}\n`);

const whole = (found: ReturnType<Discovery['respond']>) =>
  found === undefined ? undefined : ({ type: 'bytes', ...found } as const);
