import { lookup } from 'node:dns';
import { type IncomingMessage, type OutgoingHttpHeaders, request as requestHttp } from 'node:http';
import { type RequestOptions, request as requestHttps } from 'node:https';
import type { LookupFunction } from 'node:net';
import { messageOf } from '../../base/error-message.ts';
import { type Received, readBeginning, receiveResponse, UnaskedUpgrade } from '../../net/http-response.ts';
import { RESPONSE_LIMITS } from '../../net/limits.ts';
import { trustOptions } from '../../net/trust.ts';
import { authorityOf } from '../admission/extensions/service-endpoint.ts';
import { isGlobalUnicast } from '../api/core/workload-address.ts';
import { ApiError, badRequest, internalError, serviceUnavailable } from '../errors.ts';
import type { Destination } from '../registry/subresource.ts';
import { encodePath } from '../scheme/url-path.ts';
import { isSuccess } from '../webhooks/answer-status.ts';
import { networkErrorText } from '../webhooks/network-error.ts';
import { HOP_BY_HOP } from './forwarded-headers.ts';
import { kubeletIdentityCheck } from './kubelet-identity.ts';
import { HANDLER_LIMITS } from './limits.ts';
import type { Reply, Sink } from './reply.ts';
import type { ResourceCall } from './resource-call.ts';

/**
 * Returns another server's text response, or its error as a Status. Source: apiserver registry/generic/rest
 * GenericHttpResponseChecker.
 */
export async function textOf(answer: IncomingMessage): Promise<Reply> {
  const status = answer.statusCode ?? 500;
  if (!isSuccess(status)) throw refusalOf(status, await beginningOf(answer));
  return { type: 'stream', status: 200, headers: { 'content-type': 'text/plain' }, run: (sink) => copy(answer, sink) };
}

function refusalOf(status: number, text: string): ApiError {
  if (status === 500) return internalError(text);
  if (status >= 300 && status < 400) return new ApiError(500, '', 'redirects forbidden');
  if (status === 400) return badRequest(text);
  const isMissing = status === 404;
  const message = isMissing
    ? 'the server could not find the requested resource'
    : `an error on the server (${text}) has prevented the request from succeeding`;
  return new ApiError(status, isMissing ? 'NotFound' : 'InternalError', message, {
    causes: [{ reason: 'UnexpectedServerResponse', message: text }],
  });
}

/** Passes on another server's response, without the headers of its connection. `body` must read `answer`. */
export function passedOn(answer: IncomingMessage, body: AsyncIterable<Buffer> = answer): Reply {
  const headers: Record<string, string | readonly string[]> = {};
  const named = (answer.headers.connection ?? '').toLowerCase().split(',');
  // This server adds its own date, and HTTP/2 forbids a length on a 204.
  const dropped = new Set([...named.map((name) => name.trim()), 'date']);
  if (answer.statusCode === 204) dropped.add('content-length');
  for (const [name, value] of Object.entries(answer.headers))
    if (value !== undefined && !HOP_BY_HOP.has(name) && !dropped.has(name)) headers[name] = value;
  return { type: 'stream', status: answer.statusCode ?? 502, headers, run: (sink) => copy(answer, sink, body) };
}

async function copy(answer: IncomingMessage, sink: Sink, body: AsyncIterable<Buffer> = answer): Promise<void> {
  const stop = (): void => void answer.destroy();
  sink.closed.addEventListener('abort', stop);
  if (sink.closed.aborted) stop();
  try {
    for await (const chunk of body) if (!sink.write(chunk)) await sink.drained();
  } catch {
    // The other server failed mid-response. The client must not mistake the partial body for a complete one.
    sink.destroy();
  } finally {
    sink.closed.removeEventListener('abort', stop);
  }
}

/** Returns the text of another server's error. Errors: ApiError 500. */
export async function beginningOf(answer: IncomingMessage): Promise<string> {
  try {
    return (await readBeginning(answer, HANDLER_LIMITS.maxForeignErrorBytes)).toString();
  } catch (error) {
    throw internalError(messageOf(error));
  }
}

/** Sends the request on. Errors: ApiError 500 or 503 when the other server sends no valid response. */
export async function sendOn(
  call: ResourceCall,
  destination: Destination,
  upgrade: OutgoingHttpHeaders = {},
): Promise<Received> {
  const body = call.method === 'GET' || call.method === 'HEAD' ? undefined : await call.body();
  const { scheme, host, port, path } = destination;
  if (!/^\d*$/.test(port) || Number(port) > 65_535)
    throw unreachable(destination, new Error(`invalid port ${JSON.stringify(port)}`), upgrade);
  const options = {
    host,
    ...(port === '' ? {} : { port }),
    path,
    method: call.method,
    headers: { ...headersFor(call, destination, body), ...upgrade },
    maxHeaderSize: RESPONSE_LIMITS.headerBytes,
    ...(destination.isProxied === true ? { lookup: lookupInNetwork } : {}),
    agent: false as const,
  };
  try {
    const sent =
      scheme === 'https' ? requestHttps({ ...options, ...credentialsFor(call, destination) }) : requestHttp(options);
    const { connectTimeoutMs } = HANDLER_LIMITS;
    return await receiveResponse(sent.end(body), { signal: call.context.signal, connectTimeoutMs });
  } catch (error) {
    throw unreachable(destination, error as Error, upgrade);
  }
}

const credentialsFor = (
  { deps }: Pick<ResourceCall, 'deps'>,
  { server, nodeName, isInsecure }: Destination,
): RequestOptions => {
  const { cert, key, ca } = server === 'kubelet' ? (deps.kubelets ?? {}) : {};
  return {
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(ca === undefined ? {} : trustOptions(ca)),
    ...(nodeName === undefined ? {} : { checkServerIdentity: kubeletIdentityCheck(nodeName) }),
    rejectUnauthorized: ca !== undefined && isInsecure !== true,
  };
};

function headersFor(call: ResourceCall, { isProxied }: Destination, body: Buffer | undefined): OutgoingHttpHeaders {
  if (isProxied !== true) return {};
  const headers = call.forwardedHeaders();
  headers['x-forwarded-uri'] = encodePath(call.context.info.path);
  if (body !== undefined) headers['content-length'] = String(body.length);
  return headers;
}

function unreachable(
  { server, isProxied, scheme, host, port }: Destination,
  error: Error,
  upgrade: OutgoingHttpHeaders,
): ApiError {
  if (error instanceof AddressNotAllowed) return badRequest(error.message);
  const why = networkErrorText(error, authorityOf({ host, port: Number(port || (scheme === 'https' ? 443 : 80)) }));
  return error instanceof UnaskedUpgrade || 'upgrade' in upgrade || (server === 'kubelet' && isProxied !== true)
    ? new ApiError(500, '', why)
    : serviceUnavailable(`error trying to reach service: ${why}`);
}

class AddressNotAllowed extends Error {
  override readonly name = 'AddressNotAllowed';
  override readonly message = 'address not allowed';
}

/** Resolves a host name, and rejects names that resolve to this machine or to link-local addresses. */
const lookupInNetwork: LookupFunction = (hostname, options, done) => {
  lookup(hostname, { ...options, all: true }, (error, found) => {
    if (error !== null) done(error, '');
    else if (!found.every(({ address }) => isGlobalUnicast(address))) done(new AddressNotAllowed(), '');
    else if (options.all === true) done(null, found);
    else done(null, found[0]?.address ?? '', found[0]?.family);
  });
};
