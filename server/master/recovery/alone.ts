/** Checks that a cluster is lost before one master replaces it. Two that both continue would diverge. */

import type { Archive } from '../../../backup/archive.ts';
import { CLOCK_LIMITS } from '../../../backup/limits.ts';
import { findRunningSource } from '../../../backup/read/source.ts';
import { createFailure } from '../../../config/usage-error.ts';
import { whileWaiting } from '../../archive/progress.ts';
import { readIntactCopy } from '../state/settings/copy.ts';
import { textIn } from '../state/settings/values.ts';
import { memberResponds } from '../state/store-client.ts';
import type { StoppedMaster } from './begin.ts';
import { useArchive } from './gather.ts';
import { withIsolatedMember } from './isolated-member.ts';
import { RECOVERY_LIMITS } from './limits.ts';

const QUIET_MS = CLOCK_LIMITS.masterHeartbeatMs + CLOCK_LIMITS.uploadMs;

/** Errors: ExitError if another master responds. */
export async function assertNoneResponds({ machine, record }: StoppedMaster): Promise<void> {
  const responses = await Promise.all(record.others.map((url) => memberResponds(machine, [url])));
  const running = record.others.filter((_, i) => responses[i]);
  if (running.length > 0)
    throw createFailure(
      `the master at ${running.join(' and ')} is running. If a majority is left, start this master and use keelson cluster remove; otherwise stop all masters first. Nothing was done`,
    );
}

/** Watches the archive, if it can be read. Errors: ExitError if the cluster writes to it; those of the store. */
export async function assertNoneWrites(master: StoppedMaster): Promise<void> {
  const { machine, record } = master;
  const values = readIntactCopy(machine)?.settings?.values ?? {};
  if (record.others.length === 0 || textIn(values, 'backup-url') === '') return;
  const cluster = await withIsolatedMember(master, (member) => member.cluster());
  const timelines = await useArchive(values, (archive) => archive.timelines(), { host: machine }).catch(() => []);
  // A trial restore has another cluster ID, and must not block the recovery of its original.
  const own = timelines.filter((timeline) => timeline.cluster === cluster);
  if (own.length === 0) return;
  const running: number[] = [];
  const watch = (archive: Archive): Promise<unknown> =>
    Promise.allSettled(
      own.map(async ({ number: timeline }) => {
        if (await findRunningSource(archive, { clock: machine.clock, quietMs: QUIET_MS, timeline }))
          running.push(timeline);
      }),
    );
  const watched = useArchive(values, watch, { host: machine, timeoutMs: QUIET_MS + RECOVERY_LIMITS.contactMs });
  await whileWaiting('Checking that the other masters have stopped', watched, machine).catch(() => undefined);
  if (running.length > 0)
    throw createFailure(
      `the cluster is still running: it writes to timeline ${running.join(' and ')} of the archive, so ${record.name} is only cut off from it. Repair the network, and start this master. Nothing was done`,
    );
}
