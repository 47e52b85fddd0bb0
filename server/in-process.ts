import type { ApiServer } from '../apiserver/server.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { RunningMember } from './member/run.ts';
import type { Parts } from './parts.ts';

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
  parts: Parts,
  start: {
    member(): Promise<RunningMember>;
    server(kv: Promise<KvClient>): Promise<ApiServer>;
    wrapKv?(kv: KvClient): KvClient;
  },
): Promise<InProcess> {
  const close = (part: RunningMember | ApiServer): Promise<void> => part.close();
  const starting = parts.start(start.member, close);
  const kv = starting.then((member) => start.wrapKv?.(member.kv) ?? member.kv);
  const [member, server] = await Promise.all([starting, parts.start(() => start.server(kv), close), kv]);
  return { member, server };
}
