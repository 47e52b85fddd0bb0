import { denial } from '../apiserver/authz/denial.ts';
import { ApiError, conflict, internalError, serviceUnavailable, timeout } from '../apiserver/errors.ts';
import type { Exchange, Filter, Handler } from '../apiserver/filters/exchange.ts';
import type { Reply } from '../apiserver/handlers/reply.ts';
import { isObject, type Json } from '../apiserver/scheme/json.ts';
import { objectKey } from '../apiserver/store/keys.ts';
import { discard, InterceptedWatch } from './api-watch.ts';
import { KUBERNETES_WRITES } from './catalogue.ts';
import type { Admission, InjectorLink, InterceptedCall, RequestFacts, RequestResult } from './link.ts';
import { isConditional, POSSIBLE_ERRORS, TIMED_OUT } from './possible-errors.ts';

/** Adapts the interception of API requests to a test runner. */
export interface InterceptorHooks {
  /** Injects faults without checking that they can fire, for a runner that reports those that did not. */
  readonly skipsFaultCheck?: boolean;
  /** Returns the name by which a request is recorded and aimed at, if that is not its user's. */
  readonly senderOf?: (exchange: Exchange) => string | undefined;
  /** Sees the requests that the injector lets pass. */
  readonly filter?: Filter;
  /** Keeps the built-in controllers from taking over while a fault stops the program that has replaced them. */
  readonly staysPaused?: boolean;
}

/** Returns the filter that reports an API server's requests to the injector and applies its decisions. */
export const apiInterceptor =
  (link: InjectorLink, { senderOf, filter }: InterceptorHooks = {}): Filter =>
  async (exchange, next) => {
    const facts = factsOf(exchange, senderOf?.(exchange) ?? exchange.user.name);
    const { signal } = exchange.request;
    const watch = facts.stream === undefined ? undefined : new InterceptedWatch(exchange, facts);
    const call = link.begin(facts, (order) => watch?.follow(order));
    signal.addEventListener('abort', call.end, { once: true });
    if (signal.aborted) call.end();
    let isOpen = false;
    try {
      const reply = await intercepted(exchange, filter ? (passed) => filter(passed, next) : next, call);
      if (watch === undefined || reply.type !== 'stream') return reply;
      isOpen = true;
      return { ...reply, run: (sink) => watch.run(reply, sink).finally(call.end) };
    } finally {
      if (!isOpen) call.end();
    }
  };

async function intercepted(exchange: Exchange, next: Handler, call: InterceptedCall): Promise<Reply> {
  const admission = await call.admission;
  if (admission.type === 'reset') return RESET;
  let reply: Reply;
  let condition: Pick<RequestResult, 'isConditional'> = {};
  exchange.onSent = (sent) => {
    if (isConditional(sent)) condition = { isConditional: true };
  };
  try {
    if (admission.type === 'serve') exchange.staleRevision = admission.staleRevision;
    reply = admission.type === 'fail' ? forge(admission, exchange) : await next(exchange);
  } catch (error) {
    const code = error instanceof ApiError ? error.code : 500;
    if ((await call.answer({ code, ...condition })) === 'reset') return RESET;
    throw error;
  }
  const delivery = await call.answer({ ...resultOf(exchange, reply), ...condition });
  if (delivery === 'deliver') return reply;
  if (reply.type === 'stream') await discard(reply);
  if (delivery === 'timeout') throw timeout(TIMED_OUT, 0);
  return RESET;
}

/** Ends a request without a response: the server resets its stream, or with HTTP/1.1 closes its connection. */
const RESET: Reply = { type: 'tunnel', status: 499, headers: {}, open: async (client) => void client.destroy() };

function factsOf(exchange: Exchange, user: string): RequestFacts {
  const { info, query, route, isLongRunning } = exchange;
  const { verb, group, resource, subresource } = info;
  // Reviews and token requests use `create` too, but store nothing.
  const isStored =
    route.type !== 'connect' && subresource !== 'token' && (route.type !== 'objects' || route.definition.stored);
  const isWrite = info.isResourceRequest && KUBERNETES_WRITES.includes(verb) && isStored && !query.has('dryRun');
  const definition = route.type === 'objects' && isStored ? route.definition : undefined;
  const namespace = definition?.scope === 'Namespaced' ? info.namespace : '';
  return {
    user,
    api: 'kubernetes',
    verb,
    isWrite,
    group,
    resource,
    subresource,
    namespace: info.namespace,
    name: info.isResourceRequest ? info.name : info.path,
    stream: verb !== 'watch' ? undefined : sendsInitialState(query) ? 'watch' : 'resumed',
    acceptsRevision: route.type === 'objects' && subresource === '' ? acceptedRevision(exchange) : undefined,
    key:
      definition && isWrite && info.name !== '' ? objectKey('/registry', definition, namespace, info.name) : undefined,
    handling: {
      by: definition ? 'store' : route.type === 'aggregated' ? 'aggregated-server' : 'other',
      isExempt: exchange.user.groups.includes('system:masters'),
      isLongRunning,
    },
  };
}

function sendsInitialState(query: URLSearchParams): boolean {
  const asked = query.get('sendInitialEvents');
  return asked === null ? ['', '0'].includes(query.get('resourceVersion') ?? '') : asked !== 'false' && asked !== '0';
}

/**
 * Returns the oldest revision that a read accepts, for the cases "any" and "not older than" of Kubernetes' API
 * concepts. All other reads are consistent or exact, so a lagging server cannot show in them.
 */
function acceptedRevision({ info: { verb }, query }: Exchange): number | undefined {
  const text = query.get('resourceVersion') ?? '';
  if (!/^\d+$/.test(text)) return undefined;
  const revision = Number(text);
  if (verb === 'get') return revision;
  if (verb === 'watch') return sendsInitialState(query) ? revision : undefined;
  if (verb !== 'list' || query.get('continue')) return undefined;
  const match = query.get('resourceVersionMatch') ?? '';
  const isExact = match === 'Exact' || (match === '' && revision > 0 && Number(query.get('limit')) > 0);
  return isExact ? undefined : revision;
}

function resultOf({ info }: Exchange, { status: code, document }: Reply): RequestResult {
  if (code >= 300 || !KUBERNETES_WRITES.includes(info.verb) || document === undefined) return { code };
  const object = JSON.parse(String(typeof document === 'function' ? document() : document)) as Json;
  const metadata = isObject(object) ? object['metadata'] : undefined;
  const { name, generateName, resourceVersion } = isObject(metadata) ? metadata : {};
  return {
    code,
    ...(typeof name === 'string' && info.name === '' && { name }),
    ...(typeof generateName === 'string' && { generateName }),
    ...(Number(resourceVersion) > 0 && { revision: Number(resourceVersion) }),
  };
}

/** Returns or throws the response to a rejected request. */
function forge(rejection: Admission & { type: 'fail' }, exchange: Exchange): Reply {
  const { code, retryAfterSeconds = 1, realistic } = rejection;
  const real = realistic ? POSSIBLE_ERRORS[code].forge?.(retryAfterSeconds) : undefined;
  if (real === undefined || real instanceof ApiError) throw real ?? errorOf(rejection, exchange);
  return real;
}

/** Returns a Status with the code, for a fault that may hit any request. */
function errorOf({ code, retryAfterSeconds = 1 }: Admission & { type: 'fail' }, { info, user }: Exchange): ApiError {
  switch (code) {
    case 403:
      return denial({ ...info, user, resourceRequest: info.isResourceRequest }, '');
    case 409:
      return conflict(
        info,
        info.name,
        'the object has been modified; please apply your changes to the latest version and try again',
      );
    case 429:
      return new ApiError(429, 'TooManyRequests', 'too many requests, please try again later', { retryAfterSeconds });
    case 500:
      return internalError('etcdserver: leader changed');
    case 503:
      return serviceUnavailable('the server is currently unable to handle the request');
    case 504:
      return timeout(TIMED_OUT, 0);
  }
}
