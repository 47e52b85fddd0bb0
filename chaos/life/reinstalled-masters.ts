/** A script in which each master is reinstalled while it cannot reach the others. */

import { assert } from '../../base/assert.ts';
import { apiUrlOf } from './lab.ts';
import { recordOf, type Script } from './life.ts';
import { LASTING_TOKEN, reinstall, START_MS } from './membership.ts';

/** An empty machine with the list of all masters must not found a second cluster, whatever its place in the list. */
export const reinstalledMasters: Script = async (life, recuperate) => {
  const { masters, lab } = life;
  assert(lab.controls !== undefined, 'the lab is simulated');
  for (const box of masters) {
    lab.note(`== ${box.name} is reinstalled`);
    await reinstall(life, box);
    box.history.isDamaged = true;
    box.flags = { join: masters.map(apiUrlOf).join(), ...LASTING_TOKEN };
    lab.controls.partition(
      [box],
      masters.filter((other) => other !== box),
    );
    box.start();
    if (await life.until(START_MS / 3, () => recordOf(box) !== undefined))
      return lab.fail(`${box.name} founds a cluster although the other masters do not respond`);
    await recuperate();
  }
};
