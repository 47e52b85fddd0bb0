import { encryptionSettings } from '../../../config/apiserver/encryption-options.ts';
import { backupSettings } from '../../../config/backup-options.ts';
import { requireConsent } from '../../../config/consent.ts';
import { rowOf } from '../../../config/setting.ts';
import { SETTINGS, type SettingName, Settings } from '../../../config/settings.ts';
import { suggestion } from '../../../config/suggest.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { checkNewArchive } from '../../archive/new-archive.ts';
import { consentOn } from '../../host/consent.ts';
import { type RolloutIo, withRolloutIo } from '../rollout/command.ts';
import { runAudited } from '../state/audit/queue.ts';
import type { MasterMachine } from '../state/directory.ts';
import { RELEASE_FLAG } from '../state/settings/release.ts';
import { CLUSTER_NAMES } from '../state/settings/topics.ts';
import type { ClusterSettings } from '../state/settings/values.ts';
import { findBackupLosses } from './backup-losses.ts';
import { type ChangeOptions, changeSettings, rotateSecretKey } from './change.ts';
import { captureValue, isShareable, trySettings } from './convert.ts';
import { checkNewKeys } from './encryption/safety.ts';
import { SETTINGS_LIMITS } from './limits.ts';

type Print = RolloutIo['print'];

/** Returns the name of one of the cluster's settings. Errors: UsageError. */
export function requireClusterName(text: string): SettingName {
  const spelled = text.replaceAll('_', '-');
  const row = rowOf(SETTINGS, spelled);
  const name = CLUSTER_NAMES.find((each) => each === (row?.renamed ?? spelled));
  if (name !== undefined) return name;
  if (spelled === RELEASE_FLAG) return RELEASE_FLAG;
  if (row === undefined) throw new UsageError(`unknown setting "${text}"${suggestion(spelled, CLUSTER_NAMES)}`);
  throw new UsageError(`${text} belongs to each machine, not to the cluster; set it in a master's file or flags`);
}

/** Sets the cluster's settings; one without a text gets its default. Errors: UsageError, ExitError. */
export async function setSettings(
  machine: MasterMachine,
  texts: ReadonlyMap<SettingName, string | undefined>,
  options: Pick<ChangeOptions, 'isForced' | 'isDryRun'> & { readonly print: Print; readonly allowsDataLoss?: boolean },
): Promise<void> {
  if (texts.has(RELEASE_FLAG))
    throw new UsageError(`${RELEASE_FLAG} needs checks of the nodes and objects; run keelson upgrade --to RELEASE`);
  const given = Settings.of(
    'master',
    new Map([...texts].flatMap(([name, text]) => (text === undefined ? [] : [[name, text] as const]))),
  ).on(machine.files);
  encryptionSettings(given.without(['encryption-provider-config-automatic-reload']));
  if (given.get('controllers').every((name) => name.startsWith('-')))
    options.print(
      `warning: this stops all controllers; to keep the others, begin with ${Settings.of('master').textOf('controllers')}`,
    );
  const changes = Object.fromEntries([...texts.keys()].map((name) => [name, captureValue(given, name)]));
  const [large] = Object.entries(changes).find(([, value]) => !isShareable(value)) ?? [];
  if (large !== undefined)
    throw new UsageError(
      `${large} is larger than ${SETTINGS_LIMITS.valueBytes / 1024} KiB; give it to each master as a flag`,
    );
  const validate = async (settings: ClusterSettings): Promise<void> => {
    const read = (resolved: Settings) => backupSettings(resolved, machine.environment);
    const archive = await trySettings(settings, { machine, given, read });
    if (given.has('backup-url')) await checkNewArchive(archive, machine);
  };
  const consent = consentOn(machine, 'allow-data-loss', options.allowsDataLoss || options.isDryRun);
  const change = (): Promise<void> =>
    withChangeIo(machine, options.print, (io) =>
      changeSettings(io, changes, {
        ...options,
        validate,
        confirm: (current, next) =>
          requireConsent(consent, () => findBackupLosses(current.values, next.values, machine)),
        checkKeys: (current, next) => checkNewKeys(io, { ...options, machine, current, next }),
      }),
    );
  const details = { names: Object.keys(changes).join() };
  await (options.isDryRun ? change() : runAudited(machine, { verb: 'post', path: 'settings', details }, change));
}

/** Replaces the key of the Secrets, and returns its name. Errors: UsageError, ExitError. */
export const rotateSecrets = (machine: MasterMachine, print: Print): Promise<string> =>
  runAudited(machine, { verb: 'post', path: 'secrets/rotate' }, () => withChangeIo(machine, print, rotateSecretKey));

/** Runs a change through a master. Errors: UsageError, ExitError. */
export const withChangeIo = <T>(
  machine: MasterMachine,
  print: Print,
  work: (io: RolloutIo) => Promise<T>,
): Promise<T> => withRolloutIo(machine, { what: "cannot change the cluster's settings", print }, work);
