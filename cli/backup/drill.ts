import { join } from 'node:path';
import type { Archive } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { pointText } from '../../backup/format/names.ts';
import { counted } from '../../base/counted.ts';
import { printable } from '../../base/printable.ts';
import { shell } from '../../base/shell-word.ts';
import type { Settings } from '../../config/settings.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { withArchive } from '../../history/archive/open.ts';
import { DiskError } from '../../io/interfaces.ts';
import { openScratch, withScratch } from '../../io/node/scratch.ts';
import { progressOf } from '../../server/archive/progress.ts';
import { type Drill, type DrillCopy, drillInto } from '../../server/backup/drill.ts';
import { pointData, type Report } from '../../server/backup/reports.ts';
import { Components } from '../../server/components.ts';
import { nodeHost } from '../../server/host/node.ts';
import {
  type Departure,
  departureData,
  describeDeparture,
  findLastDeparture,
} from '../../server/master/backup/departure.ts';
import { describePlan } from '../../server/master/recovery/describe.ts';
import { machineAt } from '../../server/master/state/directory.ts';
import { createLogger } from '../../server/process/log.ts';
import { checkDirectory } from '../../server/process/preflight.ts';
import type { DrillSettings } from '../flags/drill-options.ts';

/** Runs `keelson backup drill`, and returns the exit code. Errors: UsageError, ExitError, DiskError. */
export async function runDrill(settings: DrillSettings, output: 'text' | 'json'): Promise<number> {
  const print = ({ data, lines }: Report): void =>
    void process.stdout.write(
      `${output === 'json' ? JSON.stringify(data, undefined, 2) : lines.map(printable).join('\n')}\n`,
    );
  checkDirectory('temp-dir', settings.directory);
  const scratch = await openScratch(settings.directory);
  const components = new Components();
  try {
    const copy = await withArchive(settings.archive, (archive) => attempt(archive, settings, scratch.path));
    if (copy instanceof ArchiveError) {
      print({ data: { ok: false, problems: [copy.message] }, lines: verdictLines({ problems: [copy.message] }) });
      return EXIT.failure;
    }
    const left = await withArchive(settings.archive, findLastDeparture);
    const drill = copy.drill.isRecording ? await withRestoredObjects(copy.drill, settings) : copy.drill;
    const report = left === undefined ? reportOf(drill) : reportLeft(drill, left, settings);
    if (settings.keeps) {
      const served = await serve(copy, join(scratch.path, 'kubeconfig'), components);
      print({ data: { ...report.data, ...served.data }, lines: [...report.lines, '', ...served.lines] });
      await scratch.awaitSignal();
    } else print(report);
    return report.isFailure === true ? EXIT.failure : EXIT.ok;
  } finally {
    await components.stop();
    await scratch.remove();
  }
}

/**
 * Runs `keelson server --restore --dry-run`, and returns the exit code.
 * Errors: UsageError, ArchiveError, DiskError.
 */
export async function runDryRestore(settings: Settings): Promise<number> {
  if (!settings.has('restore')) throw new UsageError('--dry-run needs --restore');
  const { tryRestore } = await import('../../server/backup/restore-master.ts');
  const drill = await withScratch((scratch) =>
    tryRestore({ settings, machine: machineAt(nodeHost, scratch) }, scratch),
  );
  const lines = [...reportOf(drill).lines, `This was a dry run: ${settings.get('data-dir')} is unchanged.`];
  process.stdout.write(`${lines.map(printable).join('\n')}\n`);
  return drill.problems.length === 0 ? EXIT.ok : EXIT.failure;
}

/** Returns the copy, or why the archive cannot be restored. A wrong key and a point that it lacks are usage errors. */
async function attempt(
  archive: Archive,
  settings: DrillSettings,
  directory: string,
): Promise<DrillCopy | ArchiveError> {
  try {
    return await drillInto(archive, { ...settings, directory, onProgress: progressOf('Restoring') });
  } catch (error) {
    if (error instanceof DiskError && error.code === 'NO_SPACE')
      throw new ExitError(EXIT.failure, `${error.message}; choose another --temp-dir`);
    if (
      !(error instanceof ArchiveError) ||
      error.code === 'KEY' ||
      (error.code === 'OUT_OF_RANGE' && namesPoint(settings))
    )
      throw error;
    return error;
  }
}

/** A recording has no store to restore, so its drill also writes its objects to a cluster. */
async function withRestoredObjects(drill: Drill, settings: DrillSettings): Promise<Drill> {
  if (drill.problems.length > 0) return drill;
  const { restored, problems, warnings } = await (await import('./drill-recording.ts')).drillRecording(settings, drill);
  return { ...drill, restored, problems, warnings: [...drill.warnings, ...warnings] };
}

const namesPoint = ({ target, timeline }: DrillSettings): boolean => target.type !== 'latest' || timeline !== undefined;

async function serve(copy: DrillCopy, kubeconfig: string, components: Components): Promise<Report> {
  const { serveCopy } = await import('../../server/backup/drill-server.ts');
  const logger = createLogger({ level: 'error', format: 'console', outputs: ['stderr'] }, {});
  const server = await serveCopy(copy, { kubeconfig, components, logger });
  return {
    data: { server, kubeconfig },
    lines: [
      `Serving that cluster read-only at ${server}. Ctrl-C removes it.`,
      `  ${shell`export KUBECONFIG=${kubeconfig}`}`,
    ],
  };
}

const CERTIFICATES = {
  master: 'The archive has the CAs and keys of masters.',
  server: 'The archive has the CA and keys of a server.',
  none: 'The archive has no certificates or keys: keelson backup restore gives the store alone, and keelson server --restore cannot use it.',
} satisfies Record<Drill['certificates'], string>;

/** A drill of the latest point asks whether the cluster has a backup, which an archive that it has left is not. */
function reportLeft(drill: Drill, left: Departure, settings: DrillSettings): Report {
  const fact = describeDeparture(left);
  const verdict = [`Problem: ${fact}`, "This point can be restored, but it is NOT the cluster's latest state."];
  const report = namesPoint(settings)
    ? reportOf({ ...drill, warnings: [...drill.warnings, ...(drill.plan === undefined ? [fact] : [])] })
    : reportOf({ ...drill, problems: [...drill.problems, fact] }, drill.problems.length === 0 ? verdict : undefined);
  return { ...report, data: { ...report.data, left: departureData(left) } };
}

function reportOf({ point, ...drill }: Drill, verdict = verdictLines(drill)): Report {
  const { timeline, keys, objects, certificates, problems, warnings, tookMs } = drill;
  return {
    data: { ok: problems.length === 0, ...pointData(point), ...drill },
    lines: [
      `Restored ${pointText(point)} of timeline ${timeline} in ${(tookMs / 1000).toFixed(1)} s: ${counted(keys, 'key')}.`,
      `The state hash matches. Read ${counted(objects, 'Kubernetes object')}.`,
      drill.isRecording
        ? `The archive is a recording. An empty local cluster got ${counted(drill.restored ?? 0, 'object')} from it.`
        : CERTIFICATES[certificates],
      ...(drill.plan === undefined ? [] : describePlan(drill.plan)),
      ...warnings.map((warning) => `Warning: ${warning}`),
      ...verdict,
    ],
    isFailure: problems.length > 0,
  };
}

const verdictLines = ({ problems }: Pick<Drill, 'problems'>): readonly string[] => [
  ...problems.map((problem) => `Problem: ${problem}`),
  `The restore ${problems.length === 0 ? 'works' : 'would NOT work'}.`,
];
