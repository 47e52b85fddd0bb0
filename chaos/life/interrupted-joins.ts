/** A script that disturbs each change of the members in a join, with each later fate of the joining machine. */

import { assert } from '../../base/assert.ts';
import { CALL } from '../../server/host/limits.ts';
import { withTimeout } from '../../server/host/wait.ts';
import type { Box, CallFault, Controls } from './lab.ts';
import { type Life, type Script, withStore } from './life.ts';
import { joinBox, retire, START_MS } from './membership.ts';
import { completionOf } from './story.ts';

interface Scene {
  readonly life: Life;
  readonly controls: Controls;
  readonly master: Box;
  readonly joiner: Box;
  /** A second empty machine. */
  readonly spare: Box;
}

const METHODS = ['memberAdd', 'memberPromote'] as const;
const FAULTS: readonly CallFault[] = ['lost response', 'late arrival'];

/** What happens to the joining machine at the moment of the fault. Afterwards it runs. */
const FATES = {
  continues: async () => undefined,
  async reboots({ joiner }) {
    await joiner.powerOff();
    joiner.start();
  },
  async 'stays off while another joins'(scene) {
    await scene.joiner.powerOff();
    await joinBox(scene.life, scene.spare);
    await expectReady(scene, scene.spare);
    await expectNoLearner(scene);
    await retire(scene.life, scene.spare);
    scene.joiner.start();
  },
} satisfies Record<string, (scene: Scene) => Promise<void>>;

export const JOIN_INTERRUPTIONS = METHODS.flatMap((method) =>
  FAULTS.flatMap((fault) =>
    Object.entries(FATES).map(([fate, play]) => ({ name: `${fault} of ${method}, ${fate}`, method, fault, play })),
  ),
);

/** Every join must end without the operator's help, and leave no learner behind. */
export const interruptedJoins: Script = async (life) => {
  const { controls, boxes, clock } = life.lab;
  const [master] = life.masters;
  const [joiner, spare] = boxes.filter((box) => !life.wanted.has(box));
  assert(controls !== undefined && master !== undefined, 'a simulated cluster is founded');
  assert(joiner !== undefined && spare !== undefined, 'a lab has two empty machines');
  const scene = { life, controls, master, joiner, spare };
  for (const { name, method, fault, play } of JOIN_INTERRUPTIONS) {
    life.lab.note(`== ${name}`);
    const hit = controls.disturbCall(joiner, method, fault).then(() => true);
    await joinBox(life, joiner);
    assert(await withTimeout(clock, START_MS, hit, () => false), `the join calls ${method}`);
    await play(scene);
    if (!(await expectReady(scene, joiner))) return;
    await expectNoLearner(scene);
    await retire(life, joiner);
    life.lab.note(completionOf(name));
  }
};

async function expectReady({ life }: Scene, box: Box): Promise<boolean> {
  const isReady = await life.until(START_MS, () => box.isReady);
  if (!isReady) life.lab.fail(`${box.name} does not finish its join: ${box.exit?.message ?? 'it keeps waiting'}`);
  return isReady;
}

async function expectNoLearner({ life, controls, master }: Scene): Promise<void> {
  await controls.drain();
  const hasNone = async (): Promise<boolean> => {
    const { members } = await withStore(life.lab, master, (kv) => kv.memberList({ linearizable: true }, CALL));
    return members.every(({ isLearner }) => !isLearner);
  };
  if (!(await life.until(START_MS, hasNone))) life.lab.fail('the learner of an interrupted join stays a member');
}
