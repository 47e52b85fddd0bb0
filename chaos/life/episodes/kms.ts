/** A KMS fails, differs between masters, or is lost. */

import { sleep } from '../../../io/timers.ts';
import { GIVE_UP_FLAG } from '../../../server/master/settings/encryption/restored.ts';
import { SECRETS_ENCRYPTION } from '../../../server/master/state/settings/secret-keys.ts';
import { pick } from '../../../server/master/state/settings/values.ts';
import { commit, put } from '../../../server/master/state/store.ts';
import type { ProblemKind } from '../../../server/master/status/problems.ts';
import { SECRETS_PATH } from '../clients.ts';
import { awaitArchive, keepUpTo, loseCluster, restore, startSuccessor } from '../disasters.ts';
import { adoptKms, createKey, giveUp, NOTICE_MS } from '../kms.ts';
import type { KmsServices } from '../kms-services.ts';
import type { Box } from '../lab.ts';
import { callApi, type Life, withStore } from '../life.ts';
import { reinstall } from '../membership.ts';
import { repair } from '../operator.ts';
import { drawOriginals, type Episode } from './sides.ts';

/** A healthy cluster whose Secrets the service `name` encrypts, and one of its masters. */
interface Scene {
  readonly life: Life;
  readonly kms: KmsServices;
  readonly name: string;
  readonly box: Box;
}

/** Returns an episode that moves the Secrets to a KMS, and plays one of these variants. */
const oneOf =
  (variants: Readonly<Record<string, (scene: Scene) => Promise<unknown>>>): Episode =>
  async (life) => {
    await dropOwnEncryption(life);
    const [{ kms }, name] = [life.lab, await adoptKms(life)];
    if (kms === undefined || name === undefined) return life.lab.fail('a healthy cluster cannot move to a KMS');
    const [title, play] = life.prng.pick(Object.entries(variants));
    life.lab.note(`== ${title}`);
    await play({ life, kms, name, box: life.prng.pick(life.masters) });
  };

/** One master's plugin differs from the others. The operator may take that for a loss, but nothing is lost. */
export const divergeKms = oneOf({
  'an outage of one plugin': async ({ life, kms, box }) => {
    kms.faults.set(box.address, () => []);
    await restart([box]);
    // A server reports only the objects that it has tried to read.
    await life.until(10_000, async () => (await callApi(life, box, { path: SECRETS_PATH })) !== undefined);
    await expectStatus(life, { kind: 'kms-unavailable', unready: [box] });
    if (await giveUp(life, box)) life.lab.fail('a KMS was given up that works on other masters');
  },
  'a master with another key': async ({ life, kms, box }) => {
    const [key, hasSameId] = [createKey(life), life.prng.chance(0.5)];
    kms.faults.set(box.address, ([current = key]) => [{ ...key, ...(hasSameId && { id: current.id }) }]);
    await restart([box]);
    await expectStatus(life, { kind: 'kms-differs', unready: [box] });
    if (await giveUp(life, box)) life.lab.fail('a key was given up that other masters have');
    kms.faults.clear();
    const name = `s${life.nextNumber()}`;
    const request = { method: 'POST', path: SECRETS_PATH, body: { metadata: { name }, data: { value: btoa(name) } } };
    await life.until(NOTICE_MS, async () => (await callApi(life, box, request)) !== undefined);
    for (const reader of life.masters)
      if (!(await callApi(life, reader, { path: `${SECRETS_PATH}/${name}` })))
        life.lab.fail(`${reader.name} cannot read what ${box.name} has written after the repair of its plugin`);
    life.lab.note(`== ${box.name} writes after a repair, with ${hasSameId ? 'the same' : 'another'} key ID`);
  },
  'a rotation that begins on one master': async ({ life, kms, name, box }) => {
    const [key, old = []] = [createKey(life), kms.keys.get(name)];
    kms.faults.set(box.address, () => [key, ...old]);
    await expectStatus(life, { kind: 'kms-differs', unready: [] });
    kms.keys.set(name, [...old, key]);
    await expectStatus(life, { unready: [] });
    kms.keys.set(name, [key, ...old]);
  },
});

/** A key or the whole KMS never returns. */
export const loseKeys = oneOf({
  'a lost key': async ({ life, kms, name }) => {
    const [key, isRotated] = [createKey(life), life.prng.chance(0.5)];
    kms.keys.set(name, [key, ...(kms.keys.get(name) ?? [])]);
    if (isRotated) await sleep(life.lab.clock, NOTICE_MS);
    kms.keys.set(name, [key]);
    kms.hasLoss = true;
    await restart(life.masters);
    if (isRotated) await expectStatus(life, { kind: 'key-missing', unready: [] });
    else await sleep(life.lab.clock, NOTICE_MS);
  },
  'a lost KMS': async (scene) => {
    const { life } = scene;
    await drawOriginals(life);
    await loseKms(scene);
    await restart(life.masters.filter(() => life.prng.chance(0.5)));
    await expectStatus(life, { kind: 'kms-unavailable', unready: life.masters });
    // The repair continues after this interruption.
    const killAfterMs = 10_000 * life.prng.unit();
    if (life.prng.chance(0.5)) await giveUp(life, life.prng.pick(life.masters), { killAfterMs });
  },
});

/** The cluster is lost together with a Secret or with its KMS. */
export const restoreUnreadable = oneOf({
  'a restore with a damaged Secret': async ({ life, name, box }) => {
    await withStore(life.lab, box, (kv) =>
      commit(kv, [put('/registry/secrets/default/bad', `k8s:enc:kms:v2:${name}:?`)]),
    );
    await awaitArchive(life);
    const writes = await loseCluster(life);
    await reinstall(life, box);
    box.flags = { restore: 'latest', 'restore-timeline': String(life.archived.timeline) };
    if (!(await startSuccessor(life, [box])) || GIVE_UP_FLAG in box.flags)
      life.lab.fail('one damaged Secret blocks a restore');
    keepUpTo(life, writes, life.archived.revision);
    // The status shows the damage only once a client has listed the Secrets.
    await sleep(life.lab.clock, NOTICE_MS);
  },
  'a restore without the KMS': async (scene) => {
    const { life, box } = scene;
    await loseKms(scene);
    await awaitArchive(life);
    await restore(life, { box, run: life.run });
  },
});

/** A master's own flag would keep the cluster from changing to a file of keys. */
async function dropOwnEncryption(life: Life): Promise<void> {
  const flagged = life.masters.filter(({ flags }) => SECRETS_ENCRYPTION in flags);
  if (flagged.length === 0) return;
  for (const box of flagged) box.flags = pick(box.flags, (name) => name !== SECRETS_ENCRYPTION);
  await restart(flagged);
  await repair(life);
}

async function loseKms({ life, kms, name }: Scene): Promise<void> {
  kms.keys.delete(name);
  kms.hasLoss = true;
  await life.pause(NOTICE_MS);
}

const restart = (boxes: readonly Box[]): Promise<unknown> =>
  Promise.all(boxes.map((box) => box.powerOff().then(() => box.start())));

/** Fails the life unless the status has only that kind of problem, and exactly those masters are unready. */
async function expectStatus(
  life: Life,
  { kind, unready }: { readonly kind?: ProblemKind; readonly unready: readonly Box[] },
): Promise<void> {
  await sleep(life.lab.clock, NOTICE_MS);
  const { problems = [], apiServers = [], unreadable } = (await life.status()) ?? {};
  const describe = (kinds: readonly unknown[], masters: readonly unknown[]): string =>
    `problems [${[...new Set(kinds)]}] and unready masters [${masters.toSorted()}]`;
  const found = describe(
    problems.map((each) => each.kind),
    apiServers.flatMap(({ ready, master }) => (ready ? [] : master)),
  );
  const expected = describe(
    [kind],
    unready.map(({ name }) => name),
  );
  if (found !== expected) life.lab.fail(`the status has ${found} instead of ${expected}`);
  if (unready.length === 0 && kind !== 'key-missing' && unreadable !== undefined)
    life.lab.fail('a master has written what the others cannot read');
}
