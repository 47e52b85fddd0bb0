import { authorize } from '../authz/authorize.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { Filter } from './exchange.ts';

/** Rejects requests that the user is not authorized to make. Errors: ApiError 403. */
export const authorization =
  ({ authorizer }: { readonly authorizer: Authorizer }): Filter =>
  async (exchange, next) => {
    const { route, info, user, audit, charge } = exchange;
    // A diff, a list of deleted objects and a selection cover many resources, and their handler authorizes each.
    const isDeferred = route.type === 'past' && !info.isResourceRequest && user.groups.includes('system:authenticated');
    if (!isDeferred) await authorize(authorizer, info, user, audit);
    charge?.addNamespace(info.namespace);
    // The request may have waited for a seat or for a webhook.
    if (charge?.isRunning === false) await charge.nextSlice();
    return next(exchange);
  };
