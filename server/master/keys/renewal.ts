import { WRONG_DATE } from '../../../etcd-client/wrong-clock.ts';
import type { Host } from '../../host/host.ts';
import { createIdleTimer } from '../../host/wait.ts';
import { AGAIN, type Reconciler } from '../reconciler/reconciler.ts';
import { auditOwn, runAudited } from '../state/audit/queue.ts';
import { type MasterMachine, readRecord } from '../state/directory.ts';
import { writeAdminKubeconfig } from '../state/keys/credentials.ts';
import { certificateAt, type Ensured, ensureLeaves, type Leaf } from '../state/keys/leaves.ts';
import type { RunningMaster } from '../state/master.ts';

/** The members need a few seconds to notice that a date has jumped. */
const DATE_CHECK_MS = 4_000;

export interface RenewalOptions extends Pick<Host, 'clock' | 'disk'> {
  readonly leaves: () => readonly Leaf[];
  /** Called after certificates were replaced on disk. It is retried if it fails. */
  readonly onRenewed: (leaves: readonly Leaf[]) => Promise<void>;
  /** Reports whether the date is known to be wrong. Certificates issued then would be valid for nobody else. */
  readonly isDateWrong?: () => Promise<boolean>;
}

/** Renews certificates before they expire. The date is an input, because it may jump, as after a suspend. */
export function renewalReconciler(options: RenewalOptions): Reconciler {
  const { clock, leaves, onRenewed, isDateWrong } = options;
  const idleMsOf = createIdleTimer(clock);
  let valid: Pick<Ensured, 'fromMs' | 'dueMs'> = { fromMs: 0, dueMs: 0 };
  let unreported: readonly Leaf[] = [];
  const isDue = (): boolean => clock.wallMs() < valid.fromMs || clock.wallMs() >= valid.dueMs;
  const reconcile = async (): Promise<unknown> => {
    const mayRenew = isDue() && (await isDateWrong?.()) !== true;
    const idleMs = idleMsOf(mayRenew);
    if (!mayRenew || (isDateWrong !== undefined && idleMs < DATE_CHECK_MS)) return isDue() && AGAIN;
    const ensured = await ensureLeaves(leaves(), options);
    unreported = [...new Set([...unreported, ...ensured.issued])];
    if (unreported.length > 0) await onRenewed(unreported);
    [unreported, valid] = [[], ensured];
    return undefined;
  };
  return { name: 'certificates', inputs: { local: isDue }, isExclusive: true, maxBackoffMs: 60_000, reconcile };
}

/** Returns the renewal of a master's certificates. */
export const masterRenewal = (master: RunningMaster): Reconciler =>
  renewalReconciler({
    ...master.machine,
    leaves: () => master.leaves,
    isDateWrong: async () => (await master.kv.status().catch(() => undefined))?.errors.includes(WRONG_DATE) === true,
    onRenewed: async (renewed) => {
      await writeAdminKubeconfig(master.machine, master.record.apiUrl);
      master.logger.info({ files: renewed.map(({ path }) => `${path}.crt`) }, 'renewed certificates');
      await auditOwn(master, { verb: 'post', path: 'certificates/rotate' });
    },
  });

/** Runs `keelson certs rotate`, and returns the files. Servers keep their names. Errors: UsageError; ExitError; DiskError. */
export function reissueLeaves(
  machine: MasterMachine,
  { leaves, apiUrl }: { readonly leaves: readonly Leaf[]; readonly apiUrl: string },
): Promise<readonly string[]> {
  const namesOf = ({ path }: Leaf) =>
    (certificateAt(path, machine.files).subjectAltName?.split(', ') ?? []).map((name) =>
      name.replace(/^(?:DNS|IP Address):/, ''),
    );
  const named = leaves.map((leaf) => (leaf.hosts === undefined ? leaf : { ...leaf, hosts: namesOf(leaf) }));
  const reissue = async (): Promise<readonly string[]> => {
    const { issued } = await ensureLeaves(named, machine, { isForced: true });
    await writeAdminKubeconfig(machine, apiUrl);
    return [...issued.map(({ path }) => `${path}.crt`), machine.kubeconfig];
  };
  // `keelson up` has no audit events.
  return readRecord(machine) === undefined
    ? reissue()
    : runAudited(machine, { verb: 'post', path: 'certificates/rotate' }, reissue);
}
