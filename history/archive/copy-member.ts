/** The private member in which `keelson backup follow` keeps its copy. */

import { MIRROR_LIMITS } from '../../backup/limits.ts';
import { ETCD_SERVER_VERSION } from '../../etcd-client/etcd-version.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import type { MemberConfig } from '../../member/config.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import type { MemberIo } from '../../member/member-io.ts';
import { rocksStore } from '../../storage/backend/rocks.ts';
import { restoreIo } from './member-io.ts';

export const copyIo = (): MemberIo => ({
  ...restoreIo(),
  backends: rocksStore(nodeDisk, { maxCacheBytes: MIRROR_LIMITS.cacheBytes }),
  soon: (run: () => void) => void setImmediate(run),
});

/** The copy is a cluster of one member that listens nowhere. */
export function copyConfig(dataDir: string): MemberConfig {
  const peerUrls = ['http://localhost:0'];
  return {
    name: 'copy',
    dataDir,
    listenPeerAddresses: [],
    advertisePeerUrls: peerUrls,
    advertiseClientUrls: [],
    initialCluster: [{ name: 'copy', peerUrls }],
    initialClusterState: 'new',
    initialClusterToken: 'copy',
    serverVersion: ETCD_SERVER_VERSION,
    keepsExpiredLeases: true,
    autoCompaction: { mode: 'periodic', retentionMs: MIRROR_LIMITS.historyMs },
    valueCacheBytes: MIRROR_LIMITS.cacheBytes,
    limits: { maxRequestBytes: MEMBER_LIMITS.greatestRequestBytes, compactEveryBytes: MIRROR_LIMITS.cacheBytes },
  };
}
