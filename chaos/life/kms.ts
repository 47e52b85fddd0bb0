/** The manual's procedures for a KMS. In a lab without one, they do nothing. */

import { sleep } from '../../io/timers.ts';
import { commandsIn } from '../../server/master/status/advice.ts';
import { changeProvider, providersOf, rewriteSecrets } from './encryption.ts';
import type { KmsKey } from './kms-services.ts';
import type { Box, CommandLine } from './lab.ts';
import { type Life, succeeds } from './life.ts';
import { findPrinted } from './printed.ts';

/** The time in which all masters notice a change of their plugins, and agree on it. */
export const NOTICE_MS = 45_000;

/** Returns a key that no service has. */
export function createKey(life: Life): KmsKey {
  const id = `k${life.nextNumber()}`;
  return { id, secret: id };
}

/** Moves the Secrets to a KMS unless they have one, and returns its name if that succeeds. */
export async function adoptKms(life: Life, run = life.run): Promise<string | undefined> {
  const { kms } = life.lab;
  if (kms === undefined) return undefined;
  const on = life.prng.pick(life.hosts);
  const known = providersOf(on)?.[0]?.kms?.name;
  if (known !== undefined) return kms.keys.has(known) ? known : undefined;
  const name = `kms-${life.nextNumber()}`;
  kms.keys.set(name, [createKey(life)]);
  if (providersOf(on) === undefined && !(await succeeds(life.run(['config set', 'secrets-encryption=false']))))
    return undefined;
  const added = { kms: { apiVersion: 'v2', name, endpoint: `unix:///${name}` } };
  return (await changeProvider(life, added, { on, run })) ? name : undefined;
}

/** Changes the key of the KMS. One master's plugin keeps the old key ID, or does not get the new key at all. */
export async function rotateKms(life: Life, run: Life['run']): Promise<boolean> {
  const [{ kms, clock }, name] = [life.lab, await adoptKms(life, run)];
  const old = kms?.keys.get(name ?? '');
  if (kms === undefined || name === undefined || old === undefined) return false;
  const [key, knowsKey] = [createKey(life), life.prng.chance(0.5)];
  kms.keys.set(name, [key, ...old]);
  kms.faults.set(life.prng.pick(life.hosts).address, (keys) =>
    keys.includes(key) ? [...old, ...(knowsKey ? [key] : [])] : keys,
  );
  await life.unlessAbandoned(sleep(clock, NOTICE_MS * life.prng.unit()));
  await life.unlessAbandoned(rewriteSecrets(life, life.prng.pick(life.hosts)).catch(() => undefined));
  return true;
}

/** Lists the losses with `line`, and runs the commands that the list prints. Reports whether any of them succeeded. */
export async function giveUp(
  life: Life,
  on: Box,
  { line = ['secrets give-up'], killAfterMs }: { readonly line?: CommandLine; readonly killAfterMs?: number } = {},
): Promise<boolean> {
  const { output } = await life.run(line, { on });
  noteCost(life, output);
  let isDone = false;
  for (const command of commandsIn(output))
    isDone = (await succeeds(life.run(findPrinted(command, line[0]), { on, killAfterMs }))) || isDone;
  return isDone;
}

/** Accepts the loss of the Secrets that some output lists, if the life has destroyed anything. */
function noteCost({ lab: { kms } }: Life, output: string): void {
  if (kms?.hasLoss) for (const [name] of output.matchAll(/(?<=\/secrets\/default\/)\w+/g)) kms.givenUp.add(name);
}

/** Repeats the first start of a restored master with the flag that its message names, if a KMS is really lost. */
export async function giveUpAtRestore(life: Life, box: Box): Promise<void> {
  const flag = /add --([\w-]+)$/.exec(box.exit?.message ?? '')?.[1];
  life.lab.kms?.faults.clear();
  if (flag === undefined || life.lab.kms?.hasLoss !== true) return;
  await box.powerOff();
  box.flags = { ...box.flags, [flag]: 'true' };
  box.start();
  await life.until(NOTICE_MS, () => box.isReady);
  noteCost(life, box.output);
}
