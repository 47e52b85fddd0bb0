import { restorePoint } from '../../config/backup-command-options.ts';
import { archiveSettings } from '../../config/backup-options.ts';
import { restoreSettings } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { withArchive } from '../archive/open.ts';
import { restoreReport } from '../archive/restore.ts';
import { hasStore, readRecord } from './directory.ts';
import { type MasterCommand, planMaster } from './plan.ts';

/**
 * Fills a blank directory from the archive, as --restore asks. A later start with the same command line keeps its data.
 * Errors: UsageError, ArchiveError, DiskError.
 */
export async function restoreMaster(command: MasterCommand, say: (line: string) => void): Promise<void> {
  const { paths, environment } = command;
  if (!command.settings.has('restore')) throw new UsageError('--restore-timeline needs --restore');
  const target = restorePoint(command.settings.get('restore'), Date.now());
  const source = archiveSettings(command.settings, environment);
  if (source === undefined) throw new UsageError('--restore needs --backup-url and --backup-key-file');
  // After `cluster rebuild`, the data comes from the other masters.
  if (readRecord(paths)?.state === 'joining') return;
  if (hasStore(paths)) {
    process.stderr.write(`keelson: warning: ${paths.root} has data already, so --restore restores nothing\n`);
    return;
  }
  // A wrong flag or a port in use must fail before the long work.
  const { record } = await planMaster(command, say);
  const flags = { name: record.name, 'data-dir': paths.root, 'initial-advertise-peer-urls': record.peerUrl };
  const settings = {
    target,
    member: restoreSettings(new Map(Object.entries(flags))),
    timeline: command.settings.get('restore-timeline'),
    snapshotFile: undefined,
    certDir: undefined,
    startsMaster: true,
  };
  const { lines } = await withArchive(source, (archive) => restoreReport(archive, settings)).catch((error: unknown) => {
    throw error instanceof UsageError
      ? new UsageError(error.message.replace(' --timeline', ' --restore-timeline'))
      : error;
  });
  process.stdout.write(`${lines.join('\n')}\n`);
}
