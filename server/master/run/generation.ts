import { archiveSettings } from '../../../config/backup-options.ts';
import type { Components } from '../../components.ts';
import type { OpenMember } from '../../member/open.ts';
import type { Ending } from '../../process/shutdown.ts';
import type { ArchiveAccess } from '../generation/archived.ts';
import { GenerationGuard } from '../generation/guard.ts';
import { Scout } from '../generation/scout.ts';
import { checkStart, type GenerationHost, synchronize } from '../generation/start.ts';
import type { Reconciler } from '../reconciler/reconciler.ts';
import { withIsolatedMember } from '../recovery/isolated-member.ts';
import { completeResume } from '../recovery/resume.ts';
import type { Generation } from '../state/generation/generation.ts';
import { readGeneration } from '../state/generation/records.ts';
import { readSealKey } from '../state/keys/authorities.ts';
import { type Master, updateRecord } from '../state/master.ts';
import { connectTo } from '../state/store-client.ts';

interface Guarded {
  readonly member: OpenMember;
  readonly reconcilers: readonly Reconciler[];
  /** Needs the reconcilers to run. */
  untilAnnounced(): Promise<void>;
}

/**
 * Calls `start` unless a later generation has replaced the master's cluster. The member that it returns also ends when
 * the master learns of one. Errors: ExitError; those of `start`.
 */
export async function startGuarded(
  master: Master,
  { start, components }: { readonly start: () => Promise<OpenMember>; readonly components: Components },
): Promise<Guarded> {
  let backup: OpenMember['backup'] | undefined;
  const host = hostOf(master, () => backup?.workingTimeline);
  const readStored = (): Promise<Generation> =>
    components.start(
      () => withIsolatedMember(master, async ({ kv }) => (await readGeneration(kv)).generation),
      () => undefined,
    );
  const survey = await checkStart(host, readStored);
  const member = await start();
  backup = member.backup;
  await completeResume(master, member);
  // A fenced member serves no reads.
  await synchronize(host, member.kv, { mayWrite: false }).catch(() => undefined);
  const timeline = (): number => (member.backup.isLeader ? (member.backup.status()?.timeline ?? 0) : 0);
  const guard = new GenerationGuard(host, { ...member, timeline }, survey);
  member.addMetrics(() => [{ ...CONFLICTS_METRIC, value: guard.conflicts }]);
  const superseded = guard.superseded.then(({ code, message, action }): Ending => ({ code, reason: message, action }));
  return {
    member: { ...member, ended: Promise.race([member.ended, superseded]) },
    reconcilers: [...guard.reconcilers, splitOffReconciler(master, member)],
    untilAnnounced: () => guard.untilAnnounced(),
  };
}

function splitOffReconciler(master: Master, member: OpenMember): Reconciler {
  const reconcile = (): Promise<void> => {
    const urls = member.splitOffUrls();
    return updateRecord(master, { seceded: urls.length > 0 ? urls : undefined });
  };
  return { name: 'seceded-peers', inputs: { local: () => member.splitOffUrls() }, reconcile };
}

function hostOf(master: Master, ownTimeline: () => ArchiveAccess['own']): GenerationHost {
  const { machine, logger } = master;
  const scout = new Scout({
    clock: machine.clock,
    connect: (url) => connectTo(machine, [url]),
    openArchive: () => {
      const settings = archiveSettings(master.settings, machine.environment);
      return (
        settings && {
          sealKey: readSealKey(machine),
          own: ownTimeline(),
          store: machine.openArchive(settings, { attempts: 1 }).store,
        }
      );
    },
  });
  return {
    root: machine.root,
    clock: machine.clock,
    logger,
    scout,
    record: () => master.record,
    updateRecord: (change) => updateRecord(master, change),
  };
}

/** The metric behind the alert on two generations. */
export const CONFLICTS_METRIC = {
  name: 'keelson_master_generation_conflicts',
  help: 'Other generations of this cluster that are running, or that claim in the archive to replace it.',
  type: 'gauge',
} as const;
