import { messageOf } from '../base/error-message.ts';
import { StoreError } from '../base/store-error.ts';
import { currentHeader } from '../etcd-client/current-header.ts';
import { connectGrpcClient, type GrpcClient, type KvClientOptions } from '../etcd-client/grpc-client.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import { AuthService } from '../proto/gen/etcd.ts';
import { describeAlarm, listAlarms } from './fence.ts';
import { TAKEOVER_LIMITS } from './limits.ts';

/** The etcd cluster that is taken over. */
export interface Etcd {
  /** Uses whichever member works. */
  readonly cluster: KvClient;
  /** One client per member, so that the member that is compared and fenced is also the one that is watched. */
  readonly members: readonly GrpcClient[];
}

const CALL = { timeoutMs: TAKEOVER_LIMITS.callMs };

/** Returns clients that connect on first use. */
export function connectEtcd(options: KvClientOptions): Etcd {
  const members = options.endpoints.map((url) => connectGrpcClient({ ...options, endpoints: [url] }));
  return { cluster: connectGrpcClient(options), members };
}

/** Closes all clients. */
export async function closeEtcd({ cluster, members }: Etcd): Promise<void> {
  await Promise.all([cluster, ...members].map((kv) => kv.close()));
}

/** Returns the member that first answers a linearizable read. Errors: StoreError. */
export function reachMember({ members }: Etcd): Promise<GrpcClient> {
  return Promise.any(members.map((kv) => currentHeader(kv, CALL).then(() => kv))).catch(
    ({ errors }: AggregateError) => {
      const code = errors[0] instanceof StoreError ? errors[0].code : 'UNKNOWN';
      const hint =
        code === 'AUTH_USER_EMPTY' ? '; it needs a root user, which a member takes from --takeover-user-file' : '';
      throw new StoreError(code, `cannot read from etcd: ${messageOf(errors[0])}${hint}`);
    },
  );
}

/** Returns the reasons why a takeover cannot begin. It changes nothing. */
export async function findObstacles(etcd: Etcd): Promise<string[]> {
  try {
    const kv = await reachMember(etcd);
    const { version } = await kv.status(CALL);
    if (/^3\.[0-4]\./.test(version)) return [`etcd ${version} is too old: upgrade it to 3.5`];
    // Only the root role may list users.
    await kv.call(AuthService.UserList, {}, CALL);
    const headers = await Promise.all(etcd.members.map((each) => currentHeader(each, CALL).catch(() => undefined)));
    if (new Set(headers.flatMap((header) => header?.clusterId ?? [])).size > 1)
      return ['the endpoints belong to different etcd clusters'];
    return (await listAlarms(kv, CALL)).map(describeAlarm);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return [error.code === 'AUTH_PERMISSION_DENIED' ? "the user needs etcd's root role" : error.message];
  }
}
