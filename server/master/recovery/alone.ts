/** Checks that a cluster is lost before one master replaces it. Two that both continue would diverge. */

import type { Timeline } from '../../../backup/archive.ts';
import { type Checked, unknown, yes } from '../../../base/checked.ts';
import { peerAddressOf } from '../../../member/config.ts';
import { whileWaiting } from '../../archive/progress.ts';
import type { Host } from '../../host/host.ts';
import { urlIn } from '../backup/naming.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { readIntactCopy } from '../state/settings/copy.ts';
import { memberResponds } from '../state/store-client.ts';
import { findWriter } from './archive-checks.ts';
import type { StoppedMaster } from './isolated-member.ts';

/** Returns a clause that names the other masters that respond, if any does. Errors: UsageError. */
export async function findResponding({ machine, record }: StoppedMaster): Promise<string | undefined> {
  const responses = await Promise.all(record.others.map((url) => memberResponds(machine, [url])));
  const running = record.others.filter((_, i) => responses[i]);
  return running.length === 0 ? undefined : `the master at ${running.join(' and ')} is running`;
}

/**
 * Returns a clause if the other masters run although none responds. It depends on no clock. `cluster` is the identity
 * that the timelines record.
 */
export async function findCutOff({ machine, record }: StoppedMaster, cluster: string): Promise<Checked<string>> {
  const values = readIntactCopy(machine)?.settings?.values ?? {};
  // A trial restore has another cluster ID, and must not block the recovery of its original.
  const includes = (timeline: Timeline): boolean => timeline.cluster === cluster;
  const watched = urlIn(values) === '' ? undefined : findWriter(values, machine, includes);
  const writer = watched && (await whileWaiting('Checking that the other masters have stopped', watched, machine));
  const listening = await Promise.all(record.others.map((url) => isListening(url, machine)));
  const mute = record.others.find((_, i) => listening[i]);
  const ofMute =
    mute && unknown(`${mute} accepts connections but no request, as when a clock is wrong or the CAs were replaced`);
  if (writer === undefined) return ofMute || unknown('this master knows no archive');
  return writer.match({
    yes: (timeline) =>
      yes(`the cluster is still running: it writes to ${timeline}, so ${record.name} is only cut off from it`),
    no: () => ofMute || writer,
    unknown: () => writer,
  });
}

const isListening = (url: string, { network }: Host): Promise<boolean> =>
  network.connect(peerAddressOf(url), { timeoutMs: MASTER_LIMITS.respondMs }).then(
    (connection) => {
      connection.close();
      return true;
    },
    () => false,
  );
