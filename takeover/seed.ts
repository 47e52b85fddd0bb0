import { StoreError } from '../base/store-error.ts';
import type { Logger } from '../io/interfaces.ts';
import type { MemberConfig } from '../member/config.ts';
import type { MemberIo } from '../member/member-io.ts';
import { classifyDirectory } from '../member/start/classify-directory.ts';
import { randomId } from '../member/start/founding-record.ts';
import { loadEtcdRows, restoreRows } from '../member/start/restore-etcd-file.ts';
import { TakeoverPhase } from '../proto/gen/command.ts';
import { takeoverRow } from '../storage/machine/rows.ts';
import { type Etcd, findObstacles, reachMember } from './etcd.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { withSnapshot } from './snapshot.ts';

/**
 * Atomically founds a cluster as a copy of etcd, unless the member has data or joins a cluster.
 * Errors: StoreError; EtcdFileError; DiskError.
 */
export async function seedFounder(
  config: MemberConfig,
  io: MemberIo,
  { etcd, logger }: { readonly etcd: Etcd; readonly logger: Logger },
): Promise<void> {
  const { dataDir } = config;
  if (config.initialClusterState !== 'new' || (await classifyDirectory(io.disk, config)).kind !== 'empty') return;
  const [obstacle] = await findObstacles(etcd);
  if (obstacle !== undefined) throw new StoreError('INTERNAL', `cannot take over: ${obstacle}`);
  const kv = await reachMember(etcd);
  const { header, dbSize } = await kv.status({ timeoutMs: TAKEOVER_LIMITS.callMs });
  const state = { phase: TakeoverPhase.VERIFYING, epoch: 0, etcdClusterId: header?.clusterId ?? 0n, problem: '' };
  logger.info({ sizeBytes: dbSize }, 'copying a snapshot of etcd');
  await restoreRows(config, io, {
    // Every copy is another cluster, with fences of its own.
    token: `${config.initialClusterToken}/${randomId(io.random)}`,
    neededBytes: 2 * dbSize,
    load: (backend) =>
      withSnapshot({ kv, disk: io.disk, dataDir }, async (snapshot) => {
        await backend.write([takeoverRow(state)]);
        await loadEtcdRows(snapshot, backend, { bumpRevision: 0, dropAuth: false });
      }),
  });
}
