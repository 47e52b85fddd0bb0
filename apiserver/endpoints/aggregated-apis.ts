import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import { UnknownEndpoint } from '../admission/extensions/service-endpoint.ts';
import { isAvailable, type RemoteApis } from '../aggregation/remote-apis.ts';
import { type RemoteClient, RemoteFailure } from '../aggregation/remote-client.ts';
import type { APIService } from '../api/apiregistration/api-service.ts';
import type { Exchange } from '../filters/exchange.ts';
import { HOP_BY_HOP, passedOn } from '../handlers/forward.ts';
import { type Reply, textReply } from '../handlers/reply.ts';
import { joined, upgradeHeaders } from '../handlers/tunnel.ts';
import { encodePath } from '../scheme/url-path.ts';

/**
 * Hands requests for the groups and versions of other API servers on to those, in the name of the user. It comes after
 * authentication and authorization.
 * Source: kube-aggregator pkg/apiserver/handler_proxy.go.
 */
export const aggregatedApis =
  ({ client }: { readonly apis: RemoteApis; readonly client: RemoteClient }) =>
  async (exchange: Exchange, api: APIService): Promise<Reply> => {
    if (!isAvailable(api)) return unavailable();
    const { request, user, signal, info, query } = exchange;
    const { method } = request;
    // Encoded again from what was authorized: the other server might parse the original differently.
    const url = `${encodePath(info.path)}${query.size === 0 ? '' : `?${query}`}`;
    const body = method === 'GET' || method === 'HEAD' ? undefined : await request.body();
    const upgrade = request.wantsUpgrade === true ? upgradeHeaders(request.headers) : {};
    const headers = { ...headersFor(exchange, body), ...upgrade };
    try {
      const answer = await client.send(api, { method, path: url, headers, body, user, signal });
      if (answer.upgraded !== undefined) return joined(answer.response, answer.upgraded);
      return withoutRedirect(passedOn(answer.response));
    } catch (error) {
      if (error instanceof UnknownEndpoint) return unavailable();
      if (error instanceof RemoteFailure) return textReply(503, `error trying to reach service: ${error.message}\n`);
      throw error;
    }
  };

const unavailable = (): Reply => textReply(503, 'service unavailable\n');

/** A client that follows it would show its credentials to a place that the other server has chosen. */
function withoutRedirect(reply: Reply): Reply {
  const isRedirect = reply.status >= 300 && reply.status < 400 && reply.status !== 304;
  return isRedirect
    ? textReply(502, 'the backend attempted to redirect this request, which is not permitted\n')
    : reply;
}

/** Headers that authenticate the client to this server, or name a user to others, are not passed on. */
function headersFor({ request, auditId }: Exchange, body: Buffer | undefined): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = {};
  for (const [name, value] of Object.entries(request.headers as IncomingHttpHeaders))
    if (value !== undefined && !HOP_BY_HOP.has(name) && !OURS.test(name)) headers[name] = value;
  headers['audit-id'] = auditId;
  headers['x-forwarded-host'] = request.headers.host ?? '';
  headers['x-forwarded-proto'] = 'https';
  if (body !== undefined) headers['content-length'] = String(body.length);
  return headers;
}

const OURS = /^(?::|x-remote-|impersonate-|authorization$|host$|content-length$)/;
