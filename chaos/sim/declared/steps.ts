/** The steps of which the enumeration builds its sequences: what an operator does to a chart, and what happens to it. */

import { findRemedies } from './advice.ts';
import type { Pod } from './pod.ts';
import type { Scene } from './scene.ts';

export interface Step {
  applies(scene: Scene): boolean;
  play(scene: Scene): Promise<unknown>;
  /** Whether a cluster that was ready must stay so, unless the step leaves no replica. */
  readonly isHarmless?: boolean;
}

const PARTITION_MS = 10_000;

const scale = (replicas: number, { isForced = false, isJobCut = false } = {}): Step => ({
  applies: ({ release }) => (isForced || isJobCut ? release.replicas > replicas : release.replicas !== replicas),
  isHarmless: !isForced,
  play: async ({ site: { world }, release }) => {
    if (isJobCut) for (const { name } of release.pods) world.network.filter('hook', name);
    await release.tryUpgrade({ replicas }, { isForced });
    world.network.heal();
  },
});

const podsOf = ({ release }: Scene, ordinals: readonly number[]): readonly Pod[] =>
  release.pods.filter((_, ordinal) => ordinals.includes(ordinal));

const lose = (ordinals: readonly number[], { pends = false } = {}): Step => ({
  applies: (scene) => podsOf(scene, ordinals).every((pod) => scene.ledger.hasData(pod) && !(pends && pod.isPending)),
  play: async (scene) => {
    const pods = podsOf(scene, ordinals);
    scene.ledger.announceLoss(pods);
    for (const pod of pods) pod.isPending ||= pends;
    await scene.release.replaceVolumes(pods);
  },
});

const pend = (ordinals: readonly number[]): Step => ({
  applies: (scene) => podsOf(scene, ordinals).every(({ isPending }) => !isPending),
  play: (scene) => Promise.all(podsOf(scene, ordinals).map((pod) => pod.unschedule())),
});

const start = (ordinals: readonly number[]): Step => ({
  applies: (scene) => podsOf(scene, ordinals).some(({ isPending, exists }) => isPending && exists),
  play: async (scene) => {
    for (const pod of podsOf(scene, ordinals)) pod.schedule();
  },
});

/** The operator takes a partition for a loss, and starts the first Pod once with `--force-new-cluster`. */
const FORCE_WHILE_CUT_OFF: Step = {
  applies: ({ release }) => release.pods.every(({ serving }) => serving?.member.machine.conf().voters.length === 3),
  play: async ({ site: { world }, release, ledger }) => {
    const [forced, ...majority] = release.pods as [Pod, ...Pod[]];
    world.network.partition(
      [forced.name],
      majority.map(({ name }) => name),
    );
    await forced.restartForced();
    await world.clock.sleep(PARTITION_MS);
    ledger.observe();
    await ledger.write(forced);
    ledger.observe();
    world.network.heal();
    await world.clock.sleep(PARTITION_MS);
    if (!majority.every(({ serving }) => serving?.hasLeader()))
      world.violations.push('a majority that ran throughout has stopped');
  },
};

const follow = (choice: number): Step => ({
  applies: (scene) => findRemedies(scene).length > choice,
  play: async (scene) => findRemedies(scene)[choice]?.perform(),
});

/** The Pods 1 and 2 are alike, so 2 is never affected alone. */
export const STEPS: Readonly<Record<string, Step>> = {
  'replicas-0': scale(0),
  'replicas-1': scale(1),
  'replicas-2': scale(2),
  'replicas-3': scale(3),
  'replicas-1-forced': scale(1, { isForced: true }),
  'replicas-1-job-cut': scale(1, { isJobCut: true }),
  rollback: {
    applies: ({ release }) => release.canRollBack,
    play: ({ release }) => release.rollBack(),
    isHarmless: true,
  },
  'lose-0': lose([0]),
  'lose-0-pending': lose([0], { pends: true }),
  'lose-1': lose([1]),
  'lose-1+2': lose([1, 2]),
  'lose-all': lose([0, 1, 2]),
  'pend-0': pend([0]),
  'pend-1+2': pend([1, 2]),
  'start-0': start([0]),
  'start-1+2': start([1, 2]),
  'force-0-while-cut-off': FORCE_WHILE_CUT_OFF,
  'set-restore-to': {
    applies: ({ release, hasArchive }) => hasArchive && release.values.restore === undefined,
    isHarmless: true,
    play: ({ release, ledger }) => {
      const revision = ledger.chooseRestorePoint();
      return release.tryUpgrade({ restore: { target: { type: 'revision', revision }, timeline: undefined } });
    },
  },
  'advice-1': follow(0),
  'advice-2': follow(1),
  'advice-3': follow(2),
};
