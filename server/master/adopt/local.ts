/** The effects of an adoption on the start and the end of one master's process. */

import { join } from 'node:path';
import type { SettingName, Settings } from '../../../config/settings.ts';
import { createFailure, EXIT, ExitError, UsageError } from '../../../config/usage-error.ts';
import type { Host } from '../../host/host.ts';
import { pending, waitFor } from '../../host/wait.ts';
import { ADOPT_LIMITS } from '../../kubeadm/limits.ts';
import { ACTIVE, ASIDE, COMPONENTS, moveManifests } from '../../kubeadm/manifests.ts';
import { lockedDirectory } from '../../process/locked-directory.ts';
import type { Ending } from '../../process/shutdown.ts';
import type { Reconciler } from '../reconciler/reconciler.ts';
import type { MemberRuntime } from '../start/voter.ts';
import { isOnEtcd } from '../state/adoption.ts';
import { writeText } from '../state/checked-files.ts';
import type { KubeadmRecord, MasterMachine, MasterRecord } from '../state/directory.ts';
import { pick } from '../state/settings/values.ts';
import { etcdAccess } from './kubeadm.ts';

/** Adds the settings from the manifests that the user does not override. Errors: UsageError. */
export function withKubeadmSettings(
  settings: Settings,
  kubeadm: Pick<KubeadmRecord, 'settings'> | undefined,
): Settings {
  const texts = kubeadm?.settings ?? {};
  const source = { kind: 'file', place: "kubeadm's manifests" } as const;
  const merged = settings.withTexts(
    pick(texts, (name) => !settings.has(name as SettingName)),
    source,
  );
  // Existing kubeconfigs depend on these names, so a flag only adds to them.
  const names = texts['tls-san']?.split(',');
  return merged.with({ 'tls-san': names && [...new Set([...names, ...settings.get('tls-san')])] });
}

/** Returns the function that takes the port from the kube-apiserver, if that may still run. Its errors: ExitError. */
export function portTakerOf(
  { kubeadm, adoption }: MasterRecord,
  { clock, bindOnce }: Host,
): ((host: string, port: number) => Promise<void>) | undefined {
  if (kubeadm === undefined || !isOnEtcd(adoption)) return undefined;
  return async (host, port) => {
    await moveManifests(kubeadm.directory, ['kube-apiserver'], ASIDE);
    const wait = { clock, timeoutMs: ADOPT_LIMITS.releaseMs, pauseMs: ADOPT_LIMITS.portPollMs, onTimeout: () => false };
    if (await waitFor(wait, async () => (await bindOnce(host, port)) !== 'EADDRINUSE' || pending())) return;
    await moveManifests(kubeadm.directory, ['kube-apiserver'], ACTIVE);
    throw createFailure(
      `port ${port} stayed in use without the kube-apiserver's manifest, which is now back; check that the kubelet runs`,
    );
  };
}

/** Sets aside the manifests of all programs that the master replaces. Errors: DiskError. */
export const stopReplaced = ({ directory, kept }: KubeadmRecord): Promise<void> =>
  moveManifests(
    directory,
    COMPONENTS.filter((name) => !kept.includes(name)),
    ASIDE,
  );

/**
 * Returns the path of the file `retired`. It is separate from the master's record, because a command writes it while
 * the master runs.
 */
const retiredFile = ({ root }: MasterMachine): string => join(root, 'retired');
const retiredText = ({ root }: MasterMachine): string =>
  `this master has gone back to kubeadm; to adopt it again, delete ${root}`;

/** Reports whether the master has begun to go back to kubeadm. */
export const isRetired = (machine: MasterMachine): boolean => machine.files.exists(retiredFile(machine));

/** Keeps a retired master from starting. Errors: ExitError, with a code after which systemd does not retry. */
export function assertNotRetired(machine: MasterMachine): void {
  if (isRetired(machine)) throw new ExitError(EXIT.removed, retiredText(machine));
}

/** Calls `end` when a command retires the running master. */
export const retirementReconciler = (machine: MasterMachine, end: (ending: Ending) => void): Reconciler => ({
  name: 'retirement',
  inputs: { local: () => isRetired(machine) },
  reconcile: async () => isRetired(machine) && end({ code: EXIT.removed, reason: retiredText(machine) }),
});

/** Stops the master for good, and resolves when it has exited. Errors: UsageError if it keeps running. */
export async function retire(machine: MasterMachine): Promise<void> {
  await writeText(retiredFile(machine), `${retiredText(machine)}\n`, machine.disk);
  const isTransient = (error: unknown): boolean => error instanceof UsageError;
  const wait = { clock: machine.clock, timeoutMs: ADOPT_LIMITS.stepMs, isTransient };
  const lock = await waitFor(wait, () => lockedDirectory(machine.root, machine.disk));
  await lock.release();
}

/** Returns a runtime whose member follows kubeadm's etcd, if that is still the master's store. */
export const followingEtcd = (runtime: MemberRuntime, { kubeadm, adoption }: MasterRecord): MemberRuntime =>
  kubeadm && isOnEtcd(adoption)
    ? {
        ...runtime,
        runMember: (options, logger) => runtime.runMember({ ...options, takeover: etcdAccess(kubeadm) }, logger),
      }
    : runtime;
