import { ArchiveError } from '../../../backup/archive-error.ts';
import { restorePoint } from '../../../config/backup-command-options.ts';
import { archiveSettings } from '../../../config/backup-options.ts';
import type { Settings } from '../../../config/settings.ts';
import { restoreSettings } from '../../../config/snapshot-options.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { type Drill, drillArchive } from '../../archive/drill.ts';
import { withArchive } from '../../archive/open.ts';
import { progressOf } from '../../archive/progress.ts';
import { LACKS_KEYS, restoreReport } from '../../archive/restore.ts';
import { hasStore, type MasterMachine, type MasterRecord, readRecord } from '../state/directory.ts';

/** The command line of a master, and its machine. */
interface RestoreCommand {
  readonly settings: Settings;
  readonly machine: MasterMachine;
}

/**
 * Fills a blank directory from the archive, as --restore asks. A later start with the same command line keeps its data.
 * Errors: UsageError, ArchiveError, DiskError.
 */
export async function restoreMaster(
  command: RestoreCommand,
  planStart: () => Promise<{ readonly record: MasterRecord }>,
): Promise<void> {
  const { machine } = command;
  const { target, timeline, source } = readRequest(command);
  // After `cluster rebuild`, the data comes from the other masters.
  if (readRecord(machine)?.state === 'joining') return;
  if (hasStore(machine)) return machine.warn(`${machine.root} has data already, so --restore restores nothing`);
  // A wrong flag or a port in use must fail before the long work.
  const { record } = await planStart();
  const flags = { name: record.name, 'data-dir': machine.root, 'initial-advertise-peer-urls': record.peerUrl };
  const settings = {
    target,
    member: restoreSettings(new Map(Object.entries(flags))),
    timeline,
    snapshotFile: undefined,
    certDir: undefined,
    startsMaster: true,
  };
  const { lines } = await withArchive(source, (archive) => restoreReport(archive, settings, machine), machine).catch(
    renameFlag,
  );
  machine.print(lines.join('\n'));
}

/** Runs the drill of --restore --dry-run, with the master's own flags. Errors: UsageError, ArchiveError, DiskError. */
export async function tryRestore(command: RestoreCommand, directory: string): Promise<Drill> {
  const { source, ...point } = readRequest(command);
  const options = { ...point, directory, master: command.settings, onProgress: progressOf('Restoring') };
  const drill = await withArchive(source, (archive) => drillArchive(archive, options)).catch(renameFlag);
  if (drill.certificates !== 'master') throw new UsageError(LACKS_KEYS);
  return drill;
}

function readRequest({ settings, machine }: RestoreCommand) {
  if (!settings.has('restore')) throw new UsageError('--restore-timeline needs --restore');
  const target = restorePoint(settings.get('restore'), machine.clock.wallMs());
  const source = archiveSettings(settings, machine.environment);
  if (source === undefined) throw new UsageError('--restore needs --backup-url and --backup-key-file');
  return { target, timeline: settings.get('restore-timeline'), source };
}

function renameFlag(error: unknown): never {
  const cause = error instanceof UsageError ? error.cause : undefined;
  if (!(cause instanceof ArchiveError) || cause.describe === undefined) throw error;
  throw new UsageError(cause.describe('--restore-timeline'), { cause });
}
