/** A script in which the operator recovers masters that are only cut off, and the checks get slow answers or none. */

import { assert } from '../../base/assert.ts';
import { sleep } from '../../io/timers.ts';
import { checkServes, forbid } from './balancers.ts';
import { issue, withdraw } from './credentials.ts';
import { keepUpTo, loseCluster, startSuccessor } from './disasters.ts';
import { awaitWrites } from './episodes/sides.ts';
import { ARCHIVE, type Box, type Controls } from './lab.ts';
import { type Life, runOrFail, type Script } from './life.ts';
import { START_MS } from './membership.ts';

type Mistake = (life: Life, controls: Controls, masters: readonly [Box, Box, ...Box[]]) => Promise<void>;

/** Each reply of the slow archive takes this long. */
const SLOW_MS = 7000;

export const MISTAKES: Readonly<Record<string, Mistake>> = {
  'a recovery behind a slow archive': async (life, controls, [box, ...majority]) => {
    controls.partition([box], majority);
    controls.delayArchive(box, SLOW_MS);
    await box.powerOff();
    const { code, message } = await life.run(['cluster recover'], { on: box });
    if (code === 0 || !message.includes('is still running')) life.lab.fail(`a slow archive hides a running cluster`);
    controls.delayArchive(box, 0);
  },

  'a start after an interrupted recovery': async (life, controls, [box, ...majority]) => {
    controls.partition([box], [...majority, ARCHIVE]);
    await box.powerOff();
    const recovered = life.run(['cluster recover', '--allow-data-loss'], { on: box });
    // The store records its fork, and the master's record is written once more at the end.
    await controls.untilWriting(box, [`${box.paths.store}/FOUNDING`]);
    await controls.untilWriting(box, [box.paths.record]);
    await box.powerOff();
    await recovered;
    life.lab.heal({ disturbsSteps: false });
    box.history.isReplaced = true;
    box.start();
    await life.until(START_MS, () => box.isReady || box.exit !== undefined);
    if (!box.exit?.message.includes(`run keelson cluster remove ${box.name}`))
      life.lab.fail(`a start finishes an interrupted recovery beside a running majority: ${box.exit?.message}`);
    await runOrFail(life, majority[0], ['cluster remove', box.name]);
  },

  'a recovery beside a majority that elects a leader': async (life, controls, [box, ...majority]) => {
    assert(life.balancer !== undefined, 'the lab is simulated');
    const allow = forbid(life, life.balancer, box);
    controls.partition([box], [...majority, ARCHIVE]);
    await box.powerOff();
    box.history.isReplaced = true;
    await runOrFail(life, box, ['cluster recover', '--allow-data-loss']);
    box.start();
    // After both restarts, no process is left that has seen the whole period.
    for (const other of majority) {
      await other.powerOff();
      other.start();
      await awaitWrites(life, majority);
    }
    await checkServes(life, life.balancer, { boxes: majority, phase: 'after a rolling restart' });
    await box.powerOff();
    allow();
    await runOrFail(life, majority[0], ['cluster remove', box.name]);
  },

  'a recovery on both sides': async (life, controls, [kept, abandoned]) => {
    const credential = await issue(life);
    assert(credential !== undefined, 'a healthy cluster issues certificates');
    await sleep(life.lab.clock, 2000);
    keepUpTo(life, await loseCluster(life), life.replicated);
    controls.partition([abandoned], [kept, ARCHIVE]);
    for (const box of [kept, abandoned]) await runOrFail(life, box, ['cluster recover', '--allow-data-loss']);
    abandoned.start();
    await startSuccessor(life, [kept]);
    await awaitWrites(life, [kept, abandoned]);
    life.lab.heal({ disturbsSteps: false });
    const advises = async (): Promise<boolean> =>
      (await life.status(kept))?.problems.some(({ remedy }) => remedy.includes('also resume')) === true;
    if (!(await life.until(START_MS, advises))) life.lab.fail('the status does not advise a resume');
    const revocation = ['certs revoke', `--user=${credential.user}`, '--unlisted'] as const;
    await runOrFail(life, abandoned, revocation);
    withdraw(life, credential);
    await sleep(life.lab.clock, 10_000);
    await Promise.all([kept.powerOff(), abandoned.powerOff()]);
    await runOrFail(life, kept, ['cluster resume', '--allow-data-loss']);
    await startSuccessor(life, [kept]);
  },
};

export const mistakenRecoveries: Script = async (life, recuperate) => {
  const { controls } = life.lab;
  assert(controls !== undefined, 'the lab is simulated');
  for (const [name, play] of Object.entries(MISTAKES)) {
    life.lab.note(`== ${name}`);
    await play(life, controls, life.masters as [Box, Box, ...Box[]]);
    await recuperate();
  }
};
