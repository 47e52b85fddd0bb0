import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cp, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { createInstallation } from '../kit/installation.ts';
import { output } from '../kit/process.ts';
import { IS_RELEASE_RUN } from '../kit/variants.ts';
import { Libraries } from './failover/libraries.ts';
import { WITHOUT_PROOFS } from './lean-masters.ts';
import { untilHealthy } from './master-status.ts';
import { observeLateRevocation } from './recovery-pairs/late-revocation.ts';
import { type Cluster, type Masters, type Observer, observe, untilRestorable } from './recovery-pairs/observer.ts';
import { observeRevokingPage } from './recovery-pairs/revoking-page.ts';
import { createNode, observeScheduler } from './recovery-pairs/scheduler.ts';

/**
 * Takes three masters through a recovery and a restore, and before a release through every ordered pair of the commands
 * that begin a generation. Masters are costly, so several observers share them. The tests build on each other.
 */

const installation = await createInstallation(3, [
  '--token-file=../token',
  '--controllers=',
  WITHOUT_PROOFS,
  '--disable-admission-plugins=ServiceAccount',
]);
const cluster: Cluster = { ...installation, machines: installation.machines as Masters };
const { archiveFlags: ARCHIVE, at, machines } = cluster;
const [first, second, third] = machines;
const libraries = new Libraries(cluster);
after(() => libraries.stop().then(installation.close));

/** Each starts the first master on data that lacks the last writes, and leaves the others to start or join. */
const COMMANDS = {
  async restore(point: number): Promise<void> {
    await first.start(['server', `--restore=${point}`, ...ARCHIVE]);
  },
  /** Always the same snapshot, with the keys from before all revocations. */
  async snapshot(): Promise<void> {
    await output(first.keelson('snapshot', 'restore', at('snapshot.db'), `--pki=${at('pki')}`));
    await first.start(['server', '--init', ...ARCHIVE]);
  },
  async recover(): Promise<void> {
    await cp(`${first.dataDir}.last`, first.dataDir, { recursive: true });
    assert.match(
      await output(first.keelson('cluster', 'recover', '--allow-data-loss')),
      /the archive is ahead of this master/,
    );
    await first.start(['server']);
  },
  /** Returns to the generation that the previous command has replaced. */
  async resume(): Promise<void> {
    for (const { dataDir } of machines) await rename(`${dataDir}.replaced`, dataDir);
    await Promise.all(machines.map((machine) => output(machine.keelson('cluster', 'resume', '--allow-data-loss'))));
    first.launch(['server']);
  },
};

/** A de Bruijn sequence, in which each of the 16 pairs occurs once. */
const ALL_PAIRS = '00102031121322330';
const SEQUENCE = [...(IS_RELEASE_RUN ? ALL_PAIRS : '01')].map(
  (digit) => (['recover', 'restore', 'snapshot', 'resume'] as const)[Number(digit)] ?? 'recover',
);
const FIRST_RESTORE = SEQUENCE.indexOf('restore');
/** To a client, every recovery is a new generation that lacks writes. */
const LAST_WITH_LIBRARIES = IS_RELEASE_RUN ? FIRST_RESTORE : 0;

before(async () => {
  assert.equal(
    new Set([...ALL_PAIRS.slice(1)].map((to, i) => ALL_PAIRS[i] + to)).size,
    Object.keys(COMMANDS).length ** 2,
  );
  await libraries.build();
  await writeFile(at('token'), randomBytes(32).toString('hex'), { mode: 0o600 });
  await first.start(['server', '--init', ...installation.founderFlags]);
  await startOthers();
  await installation.assertInEffect(machines);
  await createNode(second);
  await output(first.keelson('snapshot', 'save', at('snapshot.db')));
  await cp(join(first.dataDir, 'pki'), at('pki'), { recursive: true });
});

test('client libraries fill their caches, and elect leaders', () => libraries.start());

test("client libraries' caches and leaders follow the writes while masters are killed", async (t) => {
  await libraries.killMasters();
  t.diagnostic(`leaders: ${libraries.describeLeaders()}`);
});

test("another replica takes over from each client library's killed leader", () => libraries.killLeaders());

for (const [step, name] of SEQUENCE.entries())
  test(`${name} after ${SEQUENCE[step - 1] ?? 'the founding'}`, { concurrency: true }, async (t) => {
    if (step === LAST_WITH_LIBRARIES) t.after(() => libraries.stop());
    let observers: readonly Observer[] = [
      observeScheduler(t, cluster, step),
      observeLateRevocation(cluster, step),
      ...(step <= LAST_WITH_LIBRARIES ? [libraries.observeRecovery()] : []),
      ...(step === FIRST_RESTORE ? [observeRevokingPage(cluster)] : []),
    ];
    observers = await observe(t, observers, 'beforePoint');
    const point = await untilRestorable(second);
    observers = await observe(t, observers, 'afterPoint');
    await first.server?.stop();
    observers = await observe(t, observers, 'withoutFirst');
    await untilRestorable(second);
    await loseMasters();
    await COMMANDS[name](point);
    await startOthers();
    await observe(t, observers, 'afterRecovery');
  });

test('the cluster is healthy, and each generation has written a sound timeline', async () => {
  await installation.assertInEffect(machines);
  await untilHealthy(first);
  await output(first.keelson('backup', 'drill', ...ARCHIVE));
  const { latest } = JSON.parse(await output(first.keelson('backup', 'verify', ...ARCHIVE, '-o', 'json')));
  assert.equal(latest.timeline, SEQUENCE.length + 1);
});

async function startOthers(): Promise<void> {
  for (const machine of [second, third]) machine.launch(['server', `--join=${first.url}`]);
  await Promise.all(machines.map((machine) => machine.untilReady()));
}

/** Kills the masters, and keeps the directories of their generation and of the one before. */
async function loseMasters(): Promise<void> {
  await Promise.all(machines.map(({ server }) => server?.stop('SIGKILL')));
  for (const { dataDir } of machines) {
    await mkdir(`${dataDir}.last`, { recursive: true });
    await rm(`${dataDir}.replaced`, { recursive: true, force: true });
    await rename(`${dataDir}.last`, `${dataDir}.replaced`);
    await rename(dataDir, `${dataDir}.last`);
  }
}
