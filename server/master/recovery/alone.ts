/** Checks that a cluster is lost before one master replaces it. Two that both continue would diverge. */

import type { Timeline } from '../../../backup/archive.ts';
import { CLOCK_LIMITS } from '../../../backup/limits.ts';
import { findRunningSource } from '../../../backup/read/source.ts';
import { type Checked, NO, unknown, yes } from '../../../base/checked.ts';
import { messageOf } from '../../../base/error-message.ts';
import { createFailure, type ExitError } from '../../../config/usage-error.ts';
import { whileWaiting } from '../../archive/progress.ts';
import { nameArchive } from '../backup/naming.ts';
import { readIntactCopy } from '../state/settings/copy.ts';
import { textIn } from '../state/settings/values.ts';
import { memberResponds } from '../state/store-client.ts';
import { checkIfResponding } from './archive-checks.ts';
import type { StoppedMaster } from './isolated-member.ts';

const QUIET_MS = CLOCK_LIMITS.masterHeartbeatMs + CLOCK_LIMITS.uploadMs;

export interface AloneCheck {
  /** Returns the identity of the master's cluster, as its timelines record it. */
  readonly cluster: () => Promise<string>;
  /** Skips the check of the archive. */
  readonly isForced: boolean | undefined;
  /** Returns the error for a cluster that runs, if the recovery has changed this master already. */
  readonly refuse?: (finding: string) => ExitError;
}

/**
 * Warns of what it could not check. Errors: ExitError if another master responds, the cluster writes to its archive, or
 * an archive that responds cannot be checked; those of the store.
 */
export async function assertAlone(master: StoppedMaster, check: AloneCheck): Promise<void> {
  const { machine, record } = master;
  const refuse = (finding: string, advice: string): ExitError =>
    check.refuse?.(finding) ?? createFailure(`${finding}. ${advice}. Nothing was done`);
  const responses = await Promise.all(record.others.map((url) => memberResponds(machine, [url])));
  const running = record.others.filter((_, i) => responses[i]);
  if (running.length > 0)
    throw refuse(
      `the master at ${running.join(' and ')} is running`,
      'If a majority is left, start this master and use keelson cluster remove; otherwise stop all masters first',
    );
  if (record.others.length === 0) return;
  const notChecked = (reason: string): void =>
    machine.warn(
      `no other master responds (${record.others.join(', ')}), and their writes could not be checked: ${reason}. If they are only cut off, this master becomes a second cluster`,
    );
  if (check.isForced) return notChecked('--force is set');
  (await findWrites(master, check)).match({
    yes: (timeline) => {
      throw refuse(
        `the cluster is still running: it writes to timeline ${timeline} of the archive, so ${record.name} is only cut off from it`,
        'Repair the network, and start this master',
      );
    },
    no: () => machine.warn(`no other master responds (${record.others.join(', ')}), and none writes to the archive`),
    unknown: notChecked,
  });
}

/** Returns a timeline to which the master's cluster still writes. Errors: ExitError; those of the store. */
async function findWrites({ machine }: StoppedMaster, check: AloneCheck): Promise<Checked<number>> {
  const values = readIntactCopy(machine)?.settings?.values ?? {};
  if (textIn(values, 'backup-url') === '') return unknown('this master knows no archive');
  const cluster = await check.cluster();
  const what = `the archive ${nameArchive(values)}`;
  const watched = checkIfResponding(values, machine, async (archive): Promise<Checked<number>> => {
    // A trial restore has another cluster ID, and must not block the recovery of its original.
    const includes = (timeline: Timeline): boolean => timeline.cluster === cluster;
    if (!(await archive.timelines()).some(includes))
      return unknown(`${what} has no timeline of this cluster, and may not be mounted`);
    const running = await findRunningSource(archive, { clock: machine.clock, quietMs: QUIET_MS, includes });
    return running === undefined ? NO : yes(running);
  });
  return whileWaiting('Checking that the other masters have stopped', watched, machine).catch((error: unknown) => {
    throw createFailure(
      `cannot finish the check whether the cluster still writes to ${what}: ${messageOf(error)}. Try again or, if you know that all other masters have stopped, run keelson cluster recover --force`,
    );
  });
}
