/** `keelson secrets give-up`. */

import { hash } from 'node:crypto';
import { join } from 'node:path';
import { counted } from '../../../../base/counted.ts';
import { printable } from '../../../../base/printable.ts';
import { shell } from '../../../../base/shell-word.ts';
import { programName } from '../../../../config/program-name.ts';
import { createFailure, UsageError } from '../../../../config/usage-error.ts';
import { checkRollout, type RolloutIo, retryRollout, withRolloutIo } from '../../rollout/command.ts';
import { runAudited } from '../../state/audit/queue.ts';
import { type MasterMachine, requireRecord } from '../../state/directory.ts';
import { readRejectedKeys } from '../../state/kms.ts';
import { openRecord } from '../../state/settings/record.ts';
import { encryptionConfigOf, PROVIDER_CONFIG } from '../../state/settings/secret-keys.ts';
import type { ClusterSettings, Values } from '../../state/settings/values.ts';
import { checkOverrides, propose, readSettled, type Settled } from '../change.ts';
import { ENCRYPTION_FILE } from '../convert.ts';
import { deleteObjects, findLosses, type Loss, namesOf, withoutKms, withReplacement } from './losses.ts';
import { GIVE_UP_FLAG } from './restored.ts';
import { confirmOutage, confirmRejection } from './safety.ts';
import { pluginsOf, withStores } from './survey.ts';

interface GiveUpOptions {
  /** The code of the loss to accept. Without it, the losses are only printed. */
  readonly confirm?: string | undefined;
  readonly print: RolloutIo['print'];
}

interface Cluster extends RolloutIo {
  readonly machine: MasterMachine;
  readonly settled: Settled;
  findLosses(): Promise<readonly Loss[]>;
}

/** Prints what can be given up, or gives up one loss. It can be interrupted and repeated. Errors: UsageError, ExitError. */
export const giveUp = (machine: MasterMachine, { confirm, print }: GiveUpOptions): Promise<void> =>
  withRolloutIo(machine, { what: 'cannot give up objects', print }, async (io) => {
    const settled = await readSettled(io);
    assertSameKeys(io, settled);
    await assertPluginAgrees(io, requireRecord(machine).name);
    await withStores(settled.current, { ...io, machine }, async (stores) => {
      const cluster = { ...io, machine, settled, findLosses: () => findLosses(settled.current, stores, machine) };
      const losses = await cluster.findLosses();
      const loss = losses.find((each) => codeOf(each) === confirm);
      if (loss !== undefined) {
        const details = { loss: loss.title, objects: String(loss.objects.length) };
        return runAudited(machine, { verb: 'post', path: 'secrets/give-up', details }, () => accept(loss, cluster));
      }
      print(losses.map((each) => describeLoss(each, machine)).join('\n\n') || 'There is nothing to give up.');
      if (confirm !== undefined) throw createFailure('--confirm matches no current loss. Nothing was changed');
    });
  });

/**
 * Fails unless all masters use the same encryption keys. Otherwise the missing key may be in a master's own file, or in
 * a change that is under way.
 */
function assertSameKeys(io: RolloutIo, { state, current }: Settled): void {
  const other = state.masters.find(({ report }) => report?.differences.includes(PROVIDER_CONFIG));
  if (other !== undefined)
    throw new UsageError(
      `--${PROVIDER_CONFIG} on ${other.name} differs from the cluster's; remove it there and restart, then repeat this command`,
    );
  const { change = current } = openRecord(state.settings.record, io.sealKey()) ?? {};
  if (encryptionConfigOf(change) !== encryptionConfigOf(current))
    throw createFailure('the masters are changing their keys; repeat this command afterwards');
}

/** Fails if another master can use a KMS key that this machine cannot. Such a key is not lost. */
async function assertPluginAgrees({ kv }: RolloutIo, name: string): Promise<void> {
  for (const { provider, keyId, readers, rejecters } of await readRejectedKeys(kv))
    if (rejecters.includes(name) && readers.length > 0)
      throw createFailure(
        `the key ${JSON.stringify(keyId)} of the KMS ${provider} works on ${readers.join(', ')}, so it is not lost; give the plugin on this machine access to it`,
      );
}

/**
 * Returns the code that confirms a loss. It covers the objects, so that it confirms only those that the operator has
 * seen.
 */
const codeOf = (loss: Loss): string => hash('sha256', JSON.stringify([loss.title, namesOf(loss)])).slice(0, 12);

const ADVICE: Readonly<Record<Loss['fault'], readonly [alternative: string, condition: string]>> = {
  unavailable: [
    'Nothing is lost if the KMS returns. API servers that ran before the outage may still serve these objects, so try to save them with kubectl before you restart any master.',
    'Only if it is lost for good, and a local key should replace it,',
  ],
  'missing-key': [
    'Nothing is lost if the key returns to the KMS or to the file of keys.',
    'Only if it is lost for good,',
  ],
  damaged: ['A backup may have earlier versions.', 'To delete these values,'],
};

const REWRITE =
  'API servers that ran before the loss may still read these objects. Before you restart any master, try to rewrite them with the current key, as in: kubectl get secrets --all-namespaces -o json | kubectl replace -f -';

const CONSEQUENCES =
  'Controllers will then delete the dependents of these objects, and the volumes of deleted claims unless their reclaim policy is Retain.';

function describeLoss(loss: Loss, { root, environment }: MasterMachine): string {
  const [alternative, condition] = ADVICE[loss.fault];
  const lines = [
    `${loss.title}. Giving up costs ${counted(loss.objects.length, 'object')}.`,
    ...namesOf(loss).map((name) => `  ${name}`),
    ...(loss.objects.length > 0 ? [alternative] : []),
    ...(loss.seed === undefined ? [] : [REWRITE]),
    ...(namesOf(loss).every((name) => /\/(?:secrets|configmaps)\//.test(name)) ? [] : [CONSEQUENCES]),
    `${condition} run ${programName(environment)} ${shell`secrets give-up --confirm ${codeOf(loss)} --data-dir ${root}`}`,
  ];
  return lines.map(printable).join('\n');
}

async function accept(loss: Loss, cluster: Cluster): Promise<void> {
  const { provider, seed } = loss;
  if (provider !== undefined && loss.fault === 'unavailable') return leaveKms({ ...loss, provider }, cluster);
  const plugin = pluginsOf(cluster.settled.current, cluster.machine).find(({ name }) => name === provider);
  if (plugin !== undefined && seed !== undefined) await confirmRejection(cluster, plugin.name, seed);
  cluster.print(`Deleted ${counted(await deleteObjects(loss.objects), 'object')}.`);
}

/**
 * Removes a lost KMS provider from the cluster's settings. The first change also restarts the API servers, so that none
 * can write with a seed of the KMS afterwards.
 */
async function leaveKms(loss: Loss & { readonly provider: string }, cluster: Cluster): Promise<void> {
  const { provider } = loss;
  const { machine, settled, print } = cluster;
  if (requireRecord(machine).state === 'founding')
    throw new UsageError(`this master has not completed its first start; stop it, and add --${GIVE_UP_FLAG}`, {
      action: 'give-up-at-restore',
    });
  if (loss.objects.length > 0 && settled.state.masters.some(({ report }) => report?.sources[PROVIDER_CONFIG]))
    print('warning: after a restart, an API server no longer reads the listed objects, so save them just before it');
  checkOverrides(cluster, settled, {
    name: PROVIDER_CONFIG,
    value: withoutKms(settled.current, provider)[PROVIDER_CONFIG],
  });
  await checkRollout(cluster, 'settings');
  await confirmOutage(cluster, provider);
  await changeKeys(cluster, 'giving the masters a local key', (current) => withReplacement(current, provider));
  const now = (await cluster.findLosses()).find(({ title }) => title === loss.title);
  if (now === undefined) throw createFailure(`the KMS ${provider} has returned. Nothing was deleted`);
  const confirmed = new Set(namesOf(loss));
  if (!namesOf(now).every((name) => confirmed.has(name))) {
    print(describeLoss(now, machine));
    throw createFailure('further objects were written meanwhile. Nothing was deleted');
  }
  await confirmOutage(cluster, provider);
  print(`Deleted ${counted(await deleteObjects(now.objects), 'object')}.`);
  await changeKeys(cluster, `removing the KMS ${provider}`, (current) => withoutKms(current, provider));
  print(
    `The cluster's keys are now those in ${join(machine.root, 'settings', ENCRYPTION_FILE)}. If you keep a copy of ${machine.pki} for snapshots, copy it again now.`,
  );
}

const changeKeys = (io: RolloutIo, notice: string, edit: (current: ClusterSettings) => Values): Promise<unknown> =>
  retryRollout(async () => {
    await checkRollout(io, 'settings');
    const settled = await readSettled(io);
    const { current } = settled;
    const next = { ...current, values: edit(current), pinned: [...new Set([...current.pinned, PROVIDER_CONFIG])] };
    return propose(io, settled, { next, notice });
  });
