/** The checks before a command removes a key. One machine's plugin proves nothing about the KMS. */

import type { WrappedSeed } from '../../../../apiserver/store/encryption/kms-protocol.ts';
import { shell } from '../../../../base/shell-word.ts';
import { programName } from '../../../../config/program-name.ts';
import { UsageError } from '../../../../config/usage-error.ts';
import { type RolloutIo, readClusterWhen } from '../../rollout/command.ts';
import type { MasterState } from '../../state/cluster.ts';
import type { MasterMachine } from '../../state/directory.ts';
import { readKmsRecord, sampleOf } from '../../state/kms.ts';
import { PROVIDER_CONFIG } from '../../state/settings/secret-keys.ts';
import type { Encrypting } from '../stored-secrets.ts';
import { KEY_LIMITS } from './limits.ts';
import { findOutages, findWorse, nameObjects, pluginsOf, surveyObjects, valuesIn } from './survey.ts';

interface NewKeys {
  readonly machine: MasterMachine;
  readonly current: Encrypting;
  readonly next: Encrypting;
  readonly isForced?: boolean;
}

/** Implements `ChangeOptions.checkKeys`. Errors: UsageError; ExitError; StoreError. */
export async function checkNewKeys(
  io: RolloutIo,
  { machine, current, next, isForced }: NewKeys,
): Promise<readonly string[]> {
  const kept = pluginsOf(next, machine).map(({ name }) => name);
  const lost = [...(await findOutages(pluginsOf(current, machine).filter(({ name }) => !kept.includes(name)))).keys()];
  const source = { under: valuesIn([io.kv]), host: machine };
  const worse = await findWorse(await surveyObjects(next, source), current, source);
  const advice =
    lost.length === 0
      ? 'rewrite the objects first'
      : `if the KMS is lost for good, run ${programName(machine.environment)} ${shell`secrets give-up --data-dir ${machine.root}`}`;
  if (worse.length > 0)
    throw new UsageError(`${PROVIDER_CONFIG}: ${nameObjects(worse)} would be unreadable; ${advice}`);
  if (!isForced) return [];
  for (const provider of lost) await confirmOutage(io, provider);
  return lost;
}

/** Waits until every master reports that its plugin is down. Errors: ExitError; StoreError. */
export const confirmOutage = (io: RolloutIo, provider: string): Promise<unknown> =>
  awaitMasters(io, `that the KMS ${provider} is unavailable`, async () => {
    const { down } = (await readKmsRecord(io.kv, provider)).record;
    // A master that still counts as ready would revert a change after which it is not.
    return ({ name, health }) => down.includes(name) && health?.problem !== undefined;
  });

/** Waits until the plugin of every master has rejected a seed. Errors: ExitError; StoreError. */
export function confirmRejection(io: RolloutIo, provider: string, seed: WrappedSeed): Promise<unknown> {
  const question = sampleOf(seed);
  let isAsked = false;
  return awaitMasters(io, `that the KMS ${provider} rejects the key`, async () => {
    const { record, replace } = await readKmsRecord(io.kv, provider);
    const verdicts =
      isAsked && record.question?.ciphertext === question.ciphertext ? record.question.verdicts : undefined;
    if (verdicts === undefined) isAsked = await replace({ ...record, question });
    return ({ name }) => verdicts?.[name] === false;
  });
}

const awaitMasters = (io: RolloutIo, claim: string, read: () => Promise<(master: MasterState) => boolean>) =>
  readClusterWhen(
    { ...io, timeoutMs: KEY_LIMITS.confirmMs },
    {
      findAwaited: async ({ masters }) => {
        const confirms = await read();
        const names = masters.filter((master) => !confirms(master)).map(({ name }) => name);
        return names.length === 0 ? undefined : `waiting for ${names.join(', ')} to confirm ${claim}`;
      },
      explain: (awaited) =>
        `timed out ${awaited}. If the KMS works there, nothing is lost: repair the plugin on this machine. Otherwise, restart or upgrade those masters`,
    },
  );
