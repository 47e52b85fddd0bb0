import { rangeOf } from '../../../apiserver/store/range-request.ts';
import { StoreError } from '../../../base/store-error.ts';
import { connectKvClient, type KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import type { Identity } from '../../../kube-client/access.ts';
import { CALL } from '../../host/limits.ts';
import { using } from '../../host/wait.ts';
import { tryConnection } from '../../process/connection.ts';
import type { Identities } from './identities.ts';
import type { Report } from './report.ts';
import { onBoth, type Pair } from './servers.ts';

/**
 * Compares which certificates etcd and a member accept. Users and roles are copied with the data, so an accepted client
 * may do the same on both. `stores` have credentials that work. Errors: Error if a store gives no verdict.
 */
export async function compareStoreAccess(
  stores: Pair<KvClientOptions>,
  { identities, report }: { readonly identities: Identities; readonly report: Report },
): Promise<void> {
  const working = await onBoth(stores, findWorking);
  const rejected: string[] = [];
  for (const [id, identity] of identities) {
    const { real, own } = await onBoth(working, (store) => isLetIn(presenting(store, identity)));
    if (own && !real) report.differ(`store/${id}`, "etcd rejects this client, but it could use the masters' store");
    if (real && !own) rejected.push(id);
  }
  // No client of etcd reaches the store by accident, because it has another port.
  if (rejected.length > 0) report.note('store', `only etcd accepts these clients: ${rejected.join(', ')}`);
}

/** Returns the first endpoint that is up, because one that is down would seem to reject everybody. */
async function findWorking(store: KvClientOptions): Promise<KvClientOptions> {
  for (const endpoint of store.endpoints) {
    const one = { ...store, endpoints: [endpoint] };
    if (await isLetIn(one).catch(() => false)) return one;
  }
  throw new Error(`cannot read ${store.endpoints.join()}`);
}

function presenting({ endpoints, tls = {} }: KvClientOptions, { cert, key }: Identity): KvClientOptions {
  const { cert: _, key: __, ...trust } = tls;
  return { endpoints, tls: { ...trust, ...(cert && key && { cert: Buffer.from(cert), key: Buffer.from(key) }) } };
}

async function isLetIn(store: KvClientOptions): Promise<boolean> {
  if ((await tryConnection(store.endpoints.join(), store, CALL.timeoutMs)) !== undefined) return false;
  try {
    await using(connectKvClient(store), (kv) => kv.range(rangeOf({ key: '/', countOnly: true }), CALL));
  } catch (error) {
    if (!(error instanceof StoreError && error.code.startsWith('AUTH_'))) throw error;
  }
  return true;
}
