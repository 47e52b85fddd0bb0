import { connectKvClient } from '../client/grpc-client.ts';
import type { KvClient } from '../client/kv-client.ts';
import { pathsOf, requireRecord, storeAccess } from './directory.ts';
import { explainErrors } from './membership/steps.ts';

/** Runs `work` and closes the client. */
export const using = <T>(client: KvClient, work: (client: KvClient) => Promise<T>): Promise<T> =>
  work(client).finally(() => client.close());

/** Runs `work` on the store of the master in `root`. Errors: UsageError; ExitError that begins with `what`. */
export async function onStore<T>(root: string, what: string, work: (kv: KvClient) => Promise<T>): Promise<T> {
  const paths = pathsOf(root);
  return explainErrors(using(connectKvClient(storeAccess(paths, requireRecord(paths))), work), what);
}
