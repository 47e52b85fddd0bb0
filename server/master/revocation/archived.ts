import { METRIC_PREFIX } from '../../../backup/write/status.ts';
import { sleep } from '../../../io/timers.ts';
import { pending, waitFor } from '../../host/wait.ts';
import { type MasterMachine, requireRecord, storeAccess } from '../state/directory.ts';
import { REVOCATION_LIMITS as LIMITS } from './limits.ts';

const ARCHIVED_REVISION = new RegExp(`^${METRIC_PREFIX}revision (\\d+)$`, 'm');

/**
 * Waits until the archive has the revocation at `revision`, and returns a line that reports the result. In an incident,
 * the next step may be to stop the masters and restore an earlier time.
 */
export async function awaitArchived(machine: MasterMachine, revision: number): Promise<string> {
  const { clock } = machine;
  const filesDueMs = clock.nowMs() + LIMITS.archiveMs;
  const wait = { clock, timeoutMs: LIMITS.archiveMs, pauseMs: LIMITS.metricsMs / 2, onTimeout: () => false };
  if (!(await waitFor(wait, async () => (await readArchivedRevision(machine)) >= revision || pending())))
    return `warning: no master confirms that the archive has this, so a restore may undo it; the masters keep trying. To see whether the backup has reached revision ${revision}, run keelson status`;
  await sleep(clock, Math.max(0, filesDueMs - clock.nowMs()));
  return 'The archive has this.';
}

/** Returns the newest revision that any master reports as restorable, or 0. */
async function readArchivedRevision(machine: MasterMachine): Promise<number> {
  const { endpoints, tls } = storeAccess(machine, requireRecord(machine));
  const [ca, cert, key] = [tls?.ca, tls?.cert, tls?.key].map((pem) => pem && Buffer.from(pem).toString());
  const ask = async (url: string): Promise<number> => {
    const request = { url: new URL('/metrics', url).href, accept: 'text/plain', timeoutMs: LIMITS.metricsMs };
    const response = await machine.send({ ca, cert, key }, request).catch(() => undefined);
    return Number(ARCHIVED_REVISION.exec(response?.text ?? '')?.[1] ?? 0);
  };
  return Math.max(...(await Promise.all(endpoints.map(ask))));
}
