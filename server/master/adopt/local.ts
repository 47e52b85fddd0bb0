/** The effects of an adoption on the start and the end of one master's process. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { SettingName, Settings } from '../../../config/settings.ts';
import { EXIT, ExitError, UsageError } from '../../../config/usage-error.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { every } from '../../../io/timers.ts';
import { ACTIVE, ASIDE, COMPONENTS, moveManifests } from '../../kubeadm/manifests.ts';
import { createFailure } from '../../membership/steps.ts';
import type { Parts } from '../../parts.ts';
import { lockedDirectory } from '../../process/locked-directory.ts';
import { bindOnce } from '../../process/preflight.ts';
import type { Ending } from '../../process/shutdown.ts';
import { isOnEtcd } from '../state/adoption.ts';
import { writeText } from '../state/checked-files.ts';
import type { KubeadmRecord, MasterPaths, MasterRecord } from '../state/directory.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { pick } from '../state/settings/values.ts';
import { ADOPT_LIMITS } from './limits.ts';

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

/** Rejects an action that kube-apiservers on the same data could not follow. Errors: UsageError. */
export function assertFinished({ adoption }: Pick<MasterRecord, 'adoption'>, action: string): void {
  if (adoption !== undefined && adoption.stage !== 'adopted')
    throw new UsageError(`${action} is possible only after keelson adopt --finish`);
}

/** Returns the function that takes the port from the kube-apiserver, if that may still run. Its errors: ExitError. */
export function portTakerOf({
  kubeadm,
  adoption,
}: MasterRecord): ((host: string, port: number) => Promise<void>) | undefined {
  if (kubeadm === undefined || !isOnEtcd(adoption)) return undefined;
  return async (host, port) => {
    await moveManifests(kubeadm.directory, ['kube-apiserver'], ASIDE);
    for (
      const untilMs = performance.now() + ADOPT_LIMITS.releaseMs;
      performance.now() < untilMs;
      await pause(ADOPT_LIMITS.portPollMs)
    )
      if ((await bindOnce(host, port)) !== 'EADDRINUSE') return;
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

/** It is a file of its own, because a command writes it while the master runs. */
const retiredFile = ({ root }: MasterPaths): string => join(root, 'retired');
const retiredText = ({ root }: MasterPaths): string =>
  `this master has gone back to kubeadm; to adopt it again, delete ${root}`;

/** Reports whether the master has begun to go back to kubeadm. */
export const isRetired = (paths: MasterPaths): boolean => existsSync(retiredFile(paths));

/** Keeps a retired master from starting. Errors: ExitError, with a code after which systemd does not retry. */
export function assertNotRetired(paths: MasterPaths): void {
  if (isRetired(paths)) throw new ExitError(EXIT.removed, retiredText(paths));
}

/** Resolves when a command retires the running master. */
export function untilRetired(
  { paths, record }: { readonly paths: MasterPaths; readonly record: MasterRecord },
  parts: Parts,
): Promise<Ending> {
  return new Promise((resolve) => {
    const check = (): unknown => isRetired(paths) && resolve({ code: EXIT.removed, reason: retiredText(paths) });
    if (record.kubeadm !== undefined) parts.add(() => every(nodeClock, MASTER_LIMITS.upkeepMs, check));
  });
}

/** Stops the master for good, and resolves when it has exited. Errors: UsageError if it keeps running. */
export async function retire(paths: MasterPaths): Promise<void> {
  await writeText(retiredFile(paths), `${retiredText(paths)}\n`);
  for (const untilMs = performance.now() + ADOPT_LIMITS.stepMs; ; await pause(MASTER_LIMITS.retryMs)) {
    try {
      return await (await lockedDirectory(paths.root, 'stop it, and run this command again')).release();
    } catch (error) {
      if (!(error instanceof UsageError) || performance.now() > untilMs) throw error;
    }
  }
}
