import { extraIn, headerValues } from '../authn/header-text.ts';
import { impersonate } from '../authn/impersonation.ts';
import { attributesOf } from '../authz/authorize.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import { badRequest, goQuoted } from '../errors.ts';
import type { UserInfo } from '../request.ts';
import { BASELINE_FEATURES, type Features, isAvailable } from '../scheme/features.ts';
import type { Filter } from './exchange.ts';
import { FILTER_LIMITS } from './limits.ts';

/** Makes the request act as the user that its Impersonate-* headers name. Errors: ApiError 400, 403. */
export const impersonation =
  ({
    authorizer,
    features = BASELINE_FEATURES,
  }: {
    readonly authorizer: Authorizer;
    readonly features?: Features;
  }): Filter =>
  async (exchange, next) => {
    const { headers, rawHeaders } = exchange.request;
    const wanted = Object.keys(headers).some((name) => name.startsWith('impersonate-'))
      ? wantedUser(headerValues(rawHeaders))
      : undefined;
    if (wanted === undefined) return next(exchange);
    const allowsConstrained = isAvailable(features, { gate: 'ConstrainedImpersonation' });
    const request = attributesOf(exchange.info, exchange.user);
    const { user, constraint } = await impersonate(authorizer, request, wanted, { allowsConstrained });
    exchange.audit?.impersonates(user, constraint);
    exchange.user = user;
    return next(exchange);
  };

function wantedUser(headers: ReadonlyMap<string, readonly string[]>): UserInfo | undefined {
  const [name = ''] = headers.get('impersonate-user') ?? [];
  const [uid = ''] = headers.get('impersonate-uid') ?? [];
  const groups = headers.get('impersonate-group') ?? [];
  const extra = extraIn(headers, ['impersonate-extra-']);
  const count = groups.length + Object.values(extra).flat().length;
  if (name === '') {
    if (count === 0 && uid === '') return undefined;
    const list = (values: readonly string[]): string =>
      `[]string${values.length === 0 ? '(nil)' : `{${values.map(goQuoted).join(', ')}}`}`;
    const extras = Object.entries(extra).map(([key, values]) => `${goQuoted(key)}:${list(values)}`);
    const map = `map[string][]string${extras.length === 0 ? '(nil)' : `{${extras.sort().join(', ')}}`}`;
    const user = `&user.DefaultInfo{Name:"", UID:${goQuoted(uid)}, Groups:${list(groups)}, Extra:${map}}`;
    throw badRequest(`requested ${user} without impersonating a user name`);
  }
  if (count > FILTER_LIMITS.maxImpersonatedValues) throw badRequest('too many impersonated groups and extra values');
  return { name, uid, groups, extra };
}
