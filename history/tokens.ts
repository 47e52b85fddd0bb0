import { BOOTSTRAP_TOKEN_TYPE } from '../apiserver/api/core/bootstrap-token.ts';
import type { Secret } from '../apiserver/api/core/secret.ts';
import type { KubeObject } from '../apiserver/scheme/json.ts';
import { isKind, type Located } from './objects.ts';
import type { PastQuery } from './query.ts';
import { accountOf } from './undelete/item.ts';

/**
 * Reports whether a deleted object is a token that was revoked by its own deletion. A token whose ServiceAccount is
 * gone too can return only together with that. Errors: ApiError.
 */
export async function isRevokedToken(
  { objects, past }: PastQuery,
  place: Located,
  object: KubeObject,
): Promise<boolean> {
  const account = accountOf(place, object);
  if (account === undefined) return isKind(place, 'Secret') && (object as Secret).type === BOOTSTRAP_TOKEN_TYPE;
  const accounts = await objects.resource({ group: '', resource: 'serviceaccounts' });
  return (await objects.at(past.now, objects.locate(accounts, place.namespace, account.name))) !== undefined;
}
