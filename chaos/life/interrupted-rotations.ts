/** Scripts that aim at the moments in which a master switches its keys. */

import { assert } from '../../base/assert.ts';
import { sleep } from '../../io/timers.ts';
import { pending, waitFor } from '../../server/host/wait.ts';
import { SHARED_FILES } from '../../server/master/state/keys/authorities.ts';
import type { Box } from './lab.ts';
import { type Life, recordOf, type Script } from './life.ts';
import { joinBox, retire, START_MS } from './membership.ts';

/** About the time in which a master writes its keys and certificates. */
const SWITCH_MS = 60;
/** The time in which a record that is visible becomes durable. */
const SYNC_MS = 5;
const STAGES = 3;

/** Each master loses power in each stage of a rotation, at a drawn point of its writes. */
export const powerCutsInRotation: Script = async (life) => {
  const { lab, prng } = life;
  let isOver = false;
  const cutRepeatedly = async (box: Box): Promise<void> => {
    for (let stage = 1; stage <= STAGES; stage++) {
      await untilSwitching(life, box);
      await sleep(lab.clock, SWITCH_MS * prng.unit());
      if (isOver) return;
      lab.note(`! ${box.name} loses power while it switches its keys`);
      await box.powerOff();
      box.start();
      await life.until(START_MS, () => box.isReady);
    }
  };
  for (const box of life.masters) void cutRepeatedly(box);
  await rotate(life);
  isOver = true;
};

/** A master obtains the old keys, and continues its join when one, two or all masters have begun to trust new ones. */
export const joinsInRotation: Script = async (life, recuperate) => {
  const { masters, lab } = life;
  const joiner = lab.boxes.find((box) => !life.wanted.has(box));
  assert(joiner !== undefined, 'a lab has an empty machine');
  for (let awaited = 1; awaited <= masters.length; awaited++) {
    await joinBox(life, joiner);
    await waitFor(
      { clock: lab.clock, timeoutMs: START_MS, pauseMs: 5 },
      async (isLast) => (await recordOf(joiner)) ?? (isLast || pending()),
    );
    await sleep(lab.clock, SYNC_MS);
    await joiner.powerOff();
    let switching = 0;
    for (const box of masters)
      void untilSwitching(life, box).then(() => {
        if (++switching !== awaited) return;
        lab.note(`== ${joiner.name} continues its join after ${awaited} masters`);
        joiner.start();
      });
    await rotate(life);
    await recuperate();
    await retire(life, joiner);
  }
};

function untilSwitching({ lab: { controls } }: Life, box: Box): Promise<void> {
  assert(controls !== undefined, 'the lab is simulated');
  return controls.untilWriting(
    box,
    SHARED_FILES.map((name) => `${box.paths.pki}/${name}`),
  );
}

/** The repair at the end of a life finishes a rotation that has stopped. */
async function rotate(life: Life): Promise<void> {
  const [on] = life.hosts;
  life.hasRotated = true;
  // A command ends with its machine's power.
  for (const line of [['--ca'], ['--ca', '--finish', '--allow-lockout']])
    for (let attempt = 1; attempt <= STAGES; attempt++)
      if ((await life.run(['certs rotate', ...line, '--timeout=90s'], { on })).code !== undefined) break;
}
