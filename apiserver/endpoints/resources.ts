import { attributesOf, authorize } from '../authz/authorize.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { Dependencies } from '../dependency.ts';
import { noSuchPath } from '../errors.ts';
import type { Exchange } from '../filters/exchange.ts';
import { type Route, type Routes, resolveRequest } from '../filters/route.ts';
import { readComputed } from '../handlers/computed.ts';
import { connect } from '../handlers/connect.ts';
import { forwardedHeaders, type IdentityHeaders } from '../handlers/forwarded-headers.ts';
import type { Reply } from '../handlers/reply.ts';
import type { HandlerDeps, ResourceCall } from '../handlers/resource-call.ts';
import type { Verb } from '../request.ts';

/** The handler of each verb. */
export type VerbHandlers = Readonly<Record<Verb, (call: ResourceCall) => Promise<Reply>>>;

type Parts = HandlerDeps &
  Routes & { readonly authorizer: Authorizer; readonly identityHeaders?: IdentityHeaders | undefined };
type ResourceRoute = Route & { readonly type: 'objects' | 'connect' };

/**
 * Serves requests for objects of built-in kinds and of CRDs. A request that relied on outdated state is routed and
 * served again. Errors: ApiError.
 */
export const resources =
  (deps: Parts, handlers: VerbHandlers) =>
  (exchange: Exchange, first: ResourceRoute): Promise<Reply> => {
    const { request, info, warnings, signal } = exchange;
    const earlierWarnings = warnings.count;
    return deps.registry.repeatIfOutdated({ verb: info.verb, resource: info, signal }, (dependencies) => {
      if (dependencies.repeats === 0) return serve(deps, handlers, { exchange, route: first, dependencies });
      warnings.truncate(earlierWarnings);
      const { route } = resolveRequest(deps, request.method, request.url);
      if (route.type === 'objects' || route.type === 'connect')
        return serve(deps, handlers, { exchange, route, dependencies });
      throw (route.type === 'none' && route.error?.()) || noSuchPath();
    });
  };

interface Attempt {
  readonly exchange: Exchange;
  readonly route: ResourceRoute;
  readonly dependencies: Dependencies;
}

function serve(deps: Parts, handlers: VerbHandlers, { exchange, route, dependencies }: Attempt): Promise<Reply> {
  const { request, info, user, query, auditId, signal, warnings, audit, charge, excused } = exchange;
  const { definition, subresource } = route;
  const { method, headers } = request;
  const userAgent = headers['user-agent'] ?? '';
  if (definition.deprecationWarning !== undefined) warnings.add(definition.deprecationWarning);
  if (definition.source !== undefined) dependencies.add(definition.source);
  const call: ResourceCall = {
    deps,
    definition,
    subresource,
    context: {
      info,
      user,
      query,
      userAgent,
      auditId,
      signal,
      audit,
      charge,
      excused,
      dependencies,
      deadlineMs: exchange.deadlineMs,
      warn: (text) => warnings.add(text),
    },
    method,
    wantsUpgrade: request.wantsUpgrade === true,
    headers,
    staleRevision: exchange.staleRevision,
    onSent: exchange.onSent,
    forwardedHeaders: () => forwardedHeaders(request, deps.identityHeaders),
    authorizeCreate: () => authorize(deps.authorizer, { ...info, verb: 'create' }, user),
    decide: (verb) => deps.authorizer.authorize({ ...attributesOf(info, user), verb }),
    body: () => exchange.body(),
  };
  if (route.type === 'connect') return connect(call, route.connect, route.path);
  return definition.compute === undefined ? handlers[route.verb](call) : readComputed(call, definition.compute);
}
