/** Finds what a plan would lose, as clauses for `requireConsent`. */

import type { Timeline } from '../../../backup/archive.ts';
import { messageOf } from '../../../base/error-message.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { whileWaiting } from '../../archive/progress.ts';
import type { Host } from '../../host/host.ts';
import { urlIn } from '../backup/naming.ts';
import { findWriter } from './archive-checks.ts';
import { describeLoss, lossesOf } from './describe.ts';
import type { GenerationPlan } from './plan.ts';

/** Returns the loss of a restore beside the cluster that some words name. */
export const describeTrial = (original: string): string =>
  `${original} is still running, and a copy would become a second cluster that can replace it. Stop it first, or try the backup with keelson backup drill`;

/** Ends a master's restore that has no consent. systemd would otherwise retry, and start it when its source goes down. */
export function rejectStart(error: unknown): never {
  throw new UsageError(`--restore: ${messageOf(error)}`);
}

/** Returns the later writes that a recovery or a resume drops, and the reasons why there may be more. */
export function findDroppedWrites(plan: GenerationPlan): readonly string[] {
  const advice = plan.source.kind === 'recovery' ? '. To keep them, restore the archive instead' : '';
  const dropped = lossesOf(plan).map((loss) => `these later writes would be lost: ${describeLoss(loss)}${advice}`);
  return [...dropped, ...findUnchecked(plan)];
}

/** Returns the risks of a restore. The operator has chosen its point, so the later writes are not among them. */
export function findRestoreRisks(plan: GenerationPlan): readonly string[] {
  const running = plan.evidence.histories.find(({ timeline }) => timeline === undefined);
  return [...(running ? [describeTrial(`the cluster of ${running.place}`)] : []), ...findUnchecked(plan)];
}

/** Like `findRestoreRisks`, and also watches the archives, because the original masters may be unreachable from here. */
export async function findSnapshotRisks(plan: GenerationPlan, host: Host): Promise<readonly string[]> {
  const risks = findRestoreRisks(plan);
  const { histories, asked } = plan.evidence;
  const last = histories.findLast(({ timeline }) => timeline !== undefined);
  const named = [plan.known.newest, plan.known.point, plan.source.settings].map(({ values }) => values);
  const values = last?.movedTo ?? named.find((each) => asked.includes(urlIn(each)));
  if (risks.length > 0 || last === undefined || values === undefined) return risks;
  const includes = (timeline: Timeline): boolean => timeline.id !== '';
  return (await whileWaiting('Checking that the source has stopped', findWriter(values, host, includes), host)).match({
    yes: (timeline) => [describeTrial(`the cluster that writes ${timeline}`)],
    no: () => [],
    unknown: (reason) => [`cannot check that the source has stopped: ${reason}`],
  });
}

function findUnchecked({ evidence: { unknown, lacksKey } }: GenerationPlan): readonly string[] {
  const reasons =
    unknown.length === 0 && lacksKey
      ? ['the archive continues under another key, which a newer copy of pki/ has']
      : unknown;
  return reasons.map((reason) => `later writes may be lost, and revoked credentials may work again: ${reason}`);
}
