import { CONSOLE_LIMITS } from '../../console/limits.ts';
import type { BackupState } from '../../console/page/contract.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { nodeHost } from '../../server/host/node.ts';
import { describeBackup, diagnoseBackup } from '../../server/master/status/backup.ts';
import { observeStore } from '../../server/master/status/gather.ts';

/** Returns what `keelson status` says about the backup, for the console. Errors: ExitError. */
export async function observeBackup(connection: KvClientOptions): Promise<BackupState> {
  const cluster = await observeStore({ host: nodeHost, connection, timeoutMs: CONSOLE_LIMITS.backupMs });
  const { backup } = cluster;
  const problems = [...diagnoseBackup(cluster)].map(({ problem, remedy }) => `Problem: ${problem}. Remedy: ${remedy}.`);
  return {
    isProven: problems.length === 0 && backup?.proof?.proven === true,
    lines: backup === undefined ? ['No leader reports a backup.'] : describeBackup(backup),
    problems,
  };
}
