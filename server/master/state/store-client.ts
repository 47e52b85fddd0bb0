import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { explainErrors } from '../../membership/steps.ts';
import { SETTINGS_LIMITS } from '../settings/limits.ts';
import type { MasterPaths } from './directory.ts';
import { pathsOf, requireRecord, storeAccess } from './directory.ts';

/** Runs `work` and closes the client. */
export const using = <T>(client: KvClient, work: (client: KvClient) => Promise<T>): Promise<T> =>
  work(client).finally(() => client.close());

/** Runs `work` on the store of the master in `root`. Errors: UsageError; ExitError that begins with `what`. */
export async function onStore<T>(root: string, what: string, work: (kv: KvClient) => Promise<T>): Promise<T> {
  const paths = pathsOf(root);
  return explainErrors(using(connectKvClient(storeAccess(paths, requireRecord(paths))), work), what);
}

/** Reports whether a member responds at its client URLs. Errors: UsageError. */
export function memberResponds(paths: MasterPaths, endpoints: readonly string[]): Promise<boolean> {
  const member = connectKvClient({ ...storeAccess(paths, requireRecord(paths)), endpoints });
  return using(member, (kv) => kv.status({ timeoutMs: SETTINGS_LIMITS.respondMs })).then(
    () => true,
    () => false,
  );
}
