import { UsageError } from '../../../config/usage-error.ts';
import type { Components } from '../../components.ts';
import { lockedDirectory } from '../../process/locked-directory.ts';
import { assertNotRetired, withKubeadmSettings } from '../adopt/local.ts';
import { beginAtStart } from '../recovery/begin.ts';
import { initialSettings } from '../settings/convert.ts';
import { LocalSettings } from '../settings/local.ts';
import { repairKeys } from '../start/file-check.ts';
import { type MasterCommand, type MasterPlan, planMaster } from '../start/plan.ts';
import { auditOwn } from '../state/audit/queue.ts';
import { assertNotForeign, type MasterRecord, readRecord, writeRecord } from '../state/directory.ts';
import { placeAuthorities } from '../state/keys/authorities.ts';
import { ensureLeaves } from '../state/keys/leaves.ts';
import { leavesOf } from '../state/keys/own-leaves.ts';
import type { Master } from '../state/master.ts';
import { readStartCopy } from '../state/settings/copy.ts';
import { withoutDetached } from '../state/settings/topics.ts';
import type { MasterRuntime } from './runtime.ts';

/** A master whose member has not started yet. */
export interface OpenDirectory extends Pick<MasterPlan, 'preshared'> {
  readonly master: Master;
  readonly local: LocalSettings;
}

interface Opening {
  readonly components: Components;
  readonly runtime: MasterRuntime;
  loggerOf(base: Readonly<Record<string, string>>): Master['logger'];
}

/** Plans the start, locks the directory, and writes the record, the keys and the certificates. */
export async function openDirectory(
  command: MasterCommand,
  { components, loggerOf, runtime }: Opening,
): Promise<OpenDirectory> {
  const { machine } = command;
  await assertNotForeign(machine, machine.disk, { isJoining: command.settings.has('join') });
  machine.checkDirectory('data-dir', machine.root);
  const known = readRecord(machine);
  const print = (line: string): void => loggerOf({}).info({}, line);
  const plan = await planStart(command, known, { print, runtime });
  const settings = withKubeadmSettings(command.settings, plan.record.kubeadm);
  const logger = loggerOf({ server: plan.record.address });
  await components.start(
    () => lockedDirectory(machine.root, machine.disk),
    (lock) => lock.release(),
  );
  assertNotRetired(machine);
  if (readRecord(machine)?.state !== known?.state)
    throw new UsageError(`--data-dir: another process has just used ${machine.root}`, { isTransient: true });
  if (plan.authorities !== undefined) await placeAuthorities(machine, plan.authorities);
  await repairKeys(machine, logger);
  const lineage = await components.start(
    () => beginAtStart({ machine, record: plan.record }, { given: settings, print: machine.print }),
    () => undefined,
  );
  const copy = plan.cluster ?? readStartCopy(machine, plan.record)?.settings ?? initialSettings(plan.record.shared);
  const values = plan.record.state === 'founding' ? withoutDetached(copy.values) : copy.values;
  const local = new LocalSettings(settings, { machine, copy: { ...copy, values } });
  if (plan.cluster !== undefined) await local.keep(plan.cluster);
  const placed = {
    machine,
    settings: await local.resolve(local.copy),
    record: await writeRecord(machine, { ...plan.record, lineage }, known),
  };
  const master: Master = { ...placed, leaves: leavesOf(placed), logger };
  const { issued } = await ensureLeaves(master.leaves, machine);
  if (known !== undefined && issued.length > 0) await auditOwn(master, { verb: 'post', path: 'certificates/rotate' });
  return { master, local, preshared: plan.preshared };
}

async function planStart(
  command: MasterCommand,
  known: MasterRecord | undefined,
  { print, runtime }: Pick<Opening, 'runtime'> & { print(line: string): void },
): Promise<MasterPlan> {
  const { settings, machine } = command;
  assertNotRetired(machine);
  if (known === undefined && settings.has('adopt'))
    return (await import('../adopt/plan.ts')).planAdoption(command, print);
  if (settings.has('restore') || settings.has('restore-timeline'))
    await runtime.restoreMaster(command, () => planMaster(command, print));
  return planMaster({ ...command, settings: withKubeadmSettings(settings, known?.kubeadm) }, print);
}
