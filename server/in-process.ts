import type { ApiServer } from '../apiserver/server.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { Components } from './components.ts';
import type { RunningMember } from './member/run.ts';

/** A member and an API server in this process. */
export interface InProcess {
  readonly member: RunningMember;
  readonly server: ApiServer;
}

/**
 * Starts a member and an API server without a socket between them. The server loads and generates its keys while the
 * member waits for its disk.
 */
export async function startInProcess(
  components: Components,
  start: {
    member(): Promise<RunningMember>;
    server(kv: Promise<KvClient>): Promise<ApiServer>;
    wrapKv?(kv: KvClient): KvClient;
  },
): Promise<InProcess> {
  const close = (component: RunningMember | ApiServer): Promise<void> => component.close();
  const starting = components.start(start.member, close);
  const kv = starting.then((member) => start.wrapKv?.(member.kv) ?? member.kv);
  const [member, server] = await Promise.all([starting, components.start(() => start.server(kv), close), kv]);
  return { member, server };
}
