/** The steps that lead to the situations of the kept lives. */

import { assert } from '../../base/assert.ts';
import { sleep } from '../../io/timers.ts';
import { CALL } from '../../server/host/limits.ts';
import { pending, waitFor } from '../../server/host/wait.ts';
import { keepUpTo, loseCluster } from '../life/disasters.ts';
import type { Box } from '../life/lab.ts';
import { type Life, recordOf, runOrFail, withStore } from '../life/life.ts';
import { joinBox, START_MS } from '../life/membership.ts';
import type { SimNetwork } from '../sim/network.ts';

/** A healthy cluster, one of its masters, and an empty machine. */
export interface Setup {
  readonly life: Life;
  readonly master: Box;
  readonly spare: Box;
  readonly network: SimNetwork;
}

export const KEPT_SCRIPTS = {
  async 'lost-file-in-rollout'({ life, master }) {
    // An API server cannot start without this file. The master that runs the command stays intact.
    for (const box of life.masters) if (box !== master) await lose(life, box, 'pki/admin.crt');
    await runOrFail(life, master, ['config set', 'coredns-image=other']);
  },

  async 'removed-learner'({ life, master, spare, network }) {
    for (const { address } of life.masters) network.filter(address, spare.address);
    await joinBox(life, spare);
    await withStore(life.lab, master, async (kv) => {
      const { ID } = await expectSoon(life, 'a learner is added', async () =>
        (await kv.memberList({ linearizable: true }, CALL)).members.find(({ isLearner }) => isLearner),
      );
      // The learner needs its own connections to start, and would hear of its removal on them.
      await sleep(life.lab.clock, 2000);
      for (const { address } of life.masters) network.filter(spare.address, address);
      await kv.memberRemove({ ID }, CALL);
    });
    await expectSoon(life, 'the join ends', () => spare.exit);
  },

  async 'join-without-settings'({ life, master, spare }) {
    await runOrFail(life, master, ['config set', 'service-node-port-range=30000-32768']);
    for (const box of life.masters) await lose(life, box, 'pki/cluster.json');
    await joinBox(life, spare);
    await expectSoon(life, 'the join ends', () => spare.isReady || spare.exit);
    if (spare.exit !== undefined) life.lab.fail(`the join fails: ${spare.exit.message}`);
  },

  async 'join-outlasts-cas'({ life, master, spare }) {
    await joinBox(life, spare);
    await expectSoon(life, 'the joining master has its keys', () => recordOf(spare));
    await spare.powerOff();
    await runOrFail(life, master, ['certs rotate', '--ca', '--timeout=90s']);
    await runOrFail(life, master, ['certs rotate', '--ca', '--finish', '--allow-lockout', '--timeout=90s']);
  },

  async 'shared-archive'({ life, spare, network }) {
    const { revision } = life.archived;
    const originals = life.masters.map(({ address }) => address);
    network.partition([spare.address], originals);
    // Keeps the clients on the original masters, which thus continue their timeline.
    spare.history.isReplaced = true;
    spare.archiveUrl = life.archiveUrl;
    await runOrFail(life, spare, ['backup restore', '--timeline=1', '--allow-data-loss']);
    spare.flags = { init: 'true' };
    spare.start();
    await expectSoon(life, 'the restored master is ready', () => spare.isReady || undefined);
    await life.until(START_MS, async () => (await life.status(spare))?.backup?.conflict === true);
    keepUpTo(life, await loseCluster(life), revision);
    spare.history.isReplaced = false;
    life.wanted.add(spare);
  },
} satisfies Record<string, (setup: Setup) => Promise<void>>;

function lose({ lab }: Life, box: Box, path: string): Promise<void> {
  lab.note(`! ${box.name} loses ${path}`);
  return box.remove(path);
}

async function expectSoon<T>(
  { lab }: Life,
  what: string,
  find: () => Promise<T | undefined> | T | undefined,
): Promise<T> {
  const wait = { clock: lab.clock, timeoutMs: START_MS, pauseMs: 50, onTimeout: () => undefined };
  const found = await waitFor(wait, async () => (await find()) ?? pending());
  assert(found !== undefined, what);
  return found;
}
