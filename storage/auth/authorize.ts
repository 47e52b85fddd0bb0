import { StoreError } from '../../base/store-error.ts';
import type { Identity } from '../../proto/gen/command.ts';
import type {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
  WatchCreateRequest,
} from '../../proto/gen/etcd.ts';
import type { AuthStore } from './auth-store.ts';
import type { Access } from './permissions.ts';

/**
 * Authorization checks. Each function returns an error, or undefined if the request is permitted. An undefined identity
 * denotes the store itself. While authentication is disabled, everything is permitted.
 * Source: etcd server/etcdserver/apply/auth.go.
 */

/** The anonymous caller: authentication is disabled, or the call had no credentials. */
export const NOBODY: Identity = { user: '', authRevision: 0 };

/** Looks up the keys attached to a lease. */
export interface LeaseKeys {
  get(id: bigint): { readonly keys: readonly string[] } | undefined;
}

/** The auth store and the identity to check against it. */
export interface Rights {
  readonly auth: AuthStore;
  readonly identity: Identity | undefined;
}

/** Requires the root role. Errors: AUTH_USER_EMPTY, AUTH_USER_NOT_FOUND, AUTH_PERMISSION_DENIED. */
export function checkRoot({ auth, identity }: Rights): StoreError | undefined {
  if (!auth.enabled || identity === undefined) return undefined;
  if (identity.user === '') return new StoreError('AUTH_USER_EMPTY');
  if (auth.user(identity.user) === undefined) return new StoreError('AUTH_USER_NOT_FOUND');
  return auth.isRoot(identity.user) ? undefined : new StoreError('AUTH_PERMISSION_DENIED');
}

/** Requires an authenticated user. Errors: AUTH_USER_EMPTY. */
export function checkAuthenticated({ auth, identity }: Rights): StoreError | undefined {
  if (!auth.enabled || identity === undefined || identity.user !== '') return undefined;
  return new StoreError('AUTH_USER_EMPTY');
}

/** Requires `access` to every key of a range. Errors: AUTH_USER_EMPTY, AUTH_OLD_REVISION, AUTH_PERMISSION_DENIED. */
export function checkKeys(
  { auth, identity }: Rights,
  access: Access,
  { key, rangeEnd }: { readonly key: string; readonly rangeEnd: string },
): StoreError | undefined {
  if (!auth.enabled || identity === undefined) return undefined;
  // No authenticated user has revision 0. Source: etcd isOpPermitted.
  if (identity.user === '' || identity.authRevision === 0) return new StoreError('AUTH_USER_EMPTY');
  if (identity.authRevision < auth.revision) return new StoreError('AUTH_OLD_REVISION');
  if (auth.user(identity.user) === undefined) return new StoreError('AUTH_PERMISSION_DENIED');
  const { user } = identity;
  const permitted = auth.isRoot(user) || auth.permissionsOf(user).permits(access, key, rangeEnd);
  return permitted ? undefined : new StoreError('AUTH_PERMISSION_DENIED');
}

export function checkRange(rights: Rights, request: Pick<RangeRequest, 'key' | 'rangeEnd'>): StoreError | undefined {
  return checkKeys(rights, 'read', request);
}

/** Checks a watch. An empty key means the smallest key. The range is checked as given, so a single key stays single. */
export function checkWatch(rights: Rights, { key, rangeEnd }: WatchCreateRequest): StoreError | undefined {
  return checkKeys(rights, 'read', { key: key === '' ? '\0' : key, rangeEnd });
}

/** Checks a put. Attaching a lease requires permission to revoke it, and `prevKv` requires read access. */
export function checkPut(rights: Rights, leases: LeaseKeys, request: PutRequest): StoreError | undefined {
  const { key, lease, prevKv } = request;
  const one = { key, rangeEnd: '' };
  return (
    checkKeys(rights, 'write', one) ??
    checkLeaseKeys(rights, 'write', leases, lease) ??
    (prevKv ? checkKeys(rights, 'read', one) : undefined)
  );
}

export function checkDeleteRange(rights: Rights, request: DeleteRangeRequest): StoreError | undefined {
  return checkKeys(rights, 'write', request) ?? (request.prevKv ? checkKeys(rights, 'read', request) : undefined);
}

/** Checks all compares and both branches, including nested ones, since even a branch not taken reveals information. */
export function checkTxn(rights: Rights, leases: LeaseKeys, request: TxnRequest): StoreError | undefined {
  for (const compare of request.compare) {
    const error = checkKeys(rights, 'read', compare);
    if (error !== undefined) return error;
  }
  for (const op of [...request.success, ...request.failure]) {
    const error = checkOp(rights, leases, op);
    if (error !== undefined) return error;
  }
  return undefined;
}

function checkOp(rights: Rights, leases: LeaseKeys, { request: op }: RequestOp): StoreError | undefined {
  switch (op?.case) {
    case 'requestRange':
      return checkRange(rights, op.requestRange);
    case 'requestPut':
      return checkPut(rights, leases, op.requestPut);
    case 'requestDeleteRange':
      return checkDeleteRange(rights, op.requestDeleteRange);
    case 'requestTxn':
      return checkTxn(rights, leases, op.requestTxn);
    case undefined:
      return undefined;
  }
}

/** Requires `access` to every key attached to a lease. A missing lease has no keys. */
export function checkLeaseKeys(rights: Rights, access: Access, leases: LeaseKeys, id: bigint): StoreError | undefined {
  if (!rights.auth.enabled || rights.identity === undefined || id === 0n) return undefined;
  if (checkRoot(rights) === undefined) return undefined;
  return checkEach(rights, access, leases.get(id)?.keys ?? []);
}

/** Requires `access` to each of `keys`. */
export function checkEach(rights: Rights, access: Access, keys: readonly string[]): StoreError | undefined {
  for (const key of keys) {
    const error = checkKeys(rights, access, { key, rangeEnd: '' });
    if (error !== undefined) return error;
  }
  return undefined;
}
