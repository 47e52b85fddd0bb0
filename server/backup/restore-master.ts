import { ArchiveError } from '../../backup/archive-error.ts';
import { planRestore } from '../../backup/read/plan.ts';
import { shell } from '../../base/shell-word.ts';
import { restorePoint } from '../../config/backup-command-options.ts';
import { archiveSettings } from '../../config/backup-options.ts';
import type { Settings } from '../../config/settings.ts';
import { restoreSettings } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { withArchive } from '../../history/archive/open.ts';
import { removeDirectory } from '../../member/start/own-files.ts';
import { progressOf } from '../archive/progress.ts';
import { findLayoutFault } from '../archiver/certificates.ts';
import { setKeysAside } from '../master/recovery/former-keys.ts';
import { readTextIfAny, writeText } from '../master/state/checked-files.ts';
import {
  hasStore,
  type MasterMachine,
  type MasterRecord,
  readRecord,
  restoreRequestOf,
} from '../master/state/directory.ts';
import { lockedDirectory } from '../process/locked-directory.ts';
import { type Drill, drillArchive } from './drill.ts';
import { restoreReport } from './restore.ts';

/** The command line of a master, and its machine. */
interface RestoreCommand {
  readonly settings: Settings;
  readonly machine: MasterMachine;
}

/**
 * Fills an empty directory from the archive, as --restore asks. A later start with the same flags keeps its data.
 * Another point replaces one on which no master has started. Errors: UsageError, ArchiveError, DiskError.
 */
export async function restoreMaster(
  command: RestoreCommand,
  planStart: () => Promise<{ readonly record: MasterRecord }>,
): Promise<void> {
  const { machine } = command;
  const { target, timeline, source } = readRequest(command);
  const state = readRecord(machine)?.state;
  // After `cluster rebuild`, the data comes from the other masters.
  if (state === 'joining') return;
  const wanted = describeRequest(command);
  const earlier = readTextIfAny(restoreRequestOf(machine), machine.files);
  const isAnother = earlier !== undefined && earlier !== wanted;
  const isPartial = earlier !== undefined && !hasStore(machine);
  if ((isAnother || isPartial) && state === undefined) {
    // The data stays if the new point does not exist.
    await withArchive(source, (archive) => planRestore(archive, target, timeline), machine).catch(renameFlag);
    await discardRestore(machine);
  } else if (isAnother && state === 'founding')
    throw new UsageError(
      `--restore: a master has already started in ${machine.root} with ${earlier}; repeat those flags, or move the directory away`,
    );
  if (hasStore(machine)) {
    if (earlier === wanted) return machine.print(`Continuing the interrupted restore in ${machine.root}.`);
    if (state !== undefined)
      return machine.warn(
        `${machine.root} has data already, so --restore restores nothing; to restore, stop this master and move the directory away`,
      );
    // This reports a master that has lost its record.
    await planStart();
    throw new UsageError(
      `--restore: ${machine.root} has the data of another restore; start that with --init, or move the directory away`,
    );
  }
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
    allowsDataLoss: command.settings.get('allow-data-loss'),
    onLoaded: () => writeText(restoreRequestOf(machine), wanted, machine.disk),
  };
  const { lines } = await withArchive(source, (archive) => restoreReport(archive, settings, machine), machine).catch(
    renameFlag,
  );
  machine.print(lines.join('\n'));
}

/** Returns the flags that select the point, without the URL's query, which may have a credential. */
const describeRequest = ({ settings }: RestoreCommand): string =>
  (['restore', 'restore-timeline', 'backup-url'] as const)
    .filter((name) => settings.has(name))
    .map((name) => shell`--${name} ${String(settings.get(name)).replace(/\?.*/, '')}`)
    .join(' ');

async function discardRestore(machine: MasterMachine): Promise<void> {
  const { disk, root } = machine;
  const lock = await lockedDirectory(root, disk);
  try {
    if (readRecord(machine) !== undefined) throw new UsageError(`--data-dir: another process has just used ${root}`);
    // No request matches this one, so the next restore finishes an interrupted removal.
    await writeText(restoreRequestOf(machine), '', disk);
    await removeDirectory(disk, machine.store);
    await setKeysAside(machine);
    await disk.syncDirectory(root);
    await disk.remove(restoreRequestOf(machine));
  } finally {
    await lock.release();
  }
}

/** Runs the drill of --restore --dry-run, with the master's own flags. Errors: UsageError, ArchiveError, DiskError. */
export async function tryRestore(command: RestoreCommand, directory: string): Promise<Drill> {
  const { source, ...point } = readRequest(command);
  const options = { ...point, directory, master: command.settings, onProgress: progressOf('Restoring') };
  const drill = await withArchive(source, (archive) => drillArchive(archive, options)).catch(renameFlag);
  const fault = findLayoutFault(drill.certificates);
  if (fault !== undefined) throw new UsageError(`--restore: ${fault}`);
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
