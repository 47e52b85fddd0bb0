import type { ApiServer } from '../apiserver/server.ts';
import { ExitError } from '../config/usage-error.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { Components } from './components.ts';
import type { RunningMember } from './member/run.ts';

/** A member and an API server in this process. */
export interface InProcess {
  readonly member: RunningMember;
  readonly server: ApiServer;
}

/**
 * Starts a member and an API server without a socket between them. The server loads its code while the member
 * waits for its disk.
 */
export async function startInProcess(
  components: Components,
  start: {
    member(): Promise<RunningMember>;
    /** `signal` aborts when the member has ended, or the start is interrupted. */
    server(kv: Promise<KvClient>, signal: AbortSignal): Promise<ApiServer>;
    wrapKv?(kv: KvClient): KvClient;
  },
): Promise<InProcess> {
  const close = (component: RunningMember | ApiServer): Promise<void> => component.close();
  const starting = components.start(start.member, close);
  const kv = starting.then((member) => start.wrapKv?.(member.kv) ?? member.kv);
  const ending = new AbortController();
  const serving = components.start(() => start.server(kv, ending.signal), close);
  components.defer(() => ending.abort());
  void starting.then(
    ({ ended }) => ended.then(({ code, reason }) => ending.abort(new ExitError(code, reason))),
    () => undefined,
  );
  const [member, server] = await Promise.all([starting, serving, kv]);
  return { member, server };
}
