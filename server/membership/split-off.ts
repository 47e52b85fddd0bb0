import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Member, StatusResponse } from '../../proto/gen/etcd.ts';

interface Observed {
  /** The status of the member that `kv` calls. */
  readonly status: StatusResponse;
  /** The members of the cluster that lists it. */
  readonly listed: readonly Member[];
  readonly timeoutMs: number;
}

/** Reports whether a member has forced a new cluster. It keeps its IDs then, but knows none of the other voters. */
export async function hasSplitOff(kv: KvClient, { status, listed, timeoutMs }: Observed): Promise<boolean> {
  const others = listed.filter(({ ID, isLearner }) => !isLearner && ID !== status.header?.memberId).map(({ ID }) => ID);
  if (others.length === 0 || status.leader === 0n || others.includes(status.leader)) return false;
  const own = await kv.memberList({ linearizable: false }, { timeoutMs }).catch(() => undefined);
  return own !== undefined && own.members.length > 0 && !own.members.some(({ ID }) => others.includes(ID));
}
