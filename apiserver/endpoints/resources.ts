import { attributesOf, authorize } from '../authz/authorize.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { Exchange } from '../filters/exchange.ts';
import type { Route } from '../filters/route.ts';
import { readComputed } from '../handlers/computed.ts';
import { connect } from '../handlers/connect.ts';
import { forwardedHeaders, type IdentityHeaders } from '../handlers/forwarded-headers.ts';
import type { Reply } from '../handlers/reply.ts';
import type { HandlerDeps, ResourceCall } from '../handlers/resource-call.ts';
import type { Verb } from '../request.ts';

/** The handler of each verb. */
export type VerbHandlers = Readonly<Record<Verb, (call: ResourceCall) => Promise<Reply>>>;

/** Serves requests for objects of built-in kinds and of CRDs. Errors: ApiError. */
export const resources =
  (
    deps: HandlerDeps & { readonly authorizer: Authorizer; readonly identityHeaders?: IdentityHeaders | undefined },
    handlers: VerbHandlers,
  ) =>
  (exchange: Exchange, route: Route & { readonly type: 'objects' | 'connect' }): Promise<Reply> => {
    const { request, info, user, query, auditId, signal, warnings, audit, charge, excused } = exchange;
    const { definition, subresource } = route;
    const { method, headers } = request;
    const userAgent = headers['user-agent'] ?? '';
    if (definition.deprecationWarning !== undefined) warnings.add(definition.deprecationWarning);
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
  };
