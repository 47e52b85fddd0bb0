/** The nodes' balancers, and the checks that they serve the right cluster. */

import { every } from '../../io/timers.ts';
import type { Balancer, Box } from './lab.ts';
import type { Life } from './life.ts';

/** The time in which a balancer leaves masters that have lost their quorum. */
const FOLLOW_MS = 25_000;

/** The place of a balancer that reaches all masters. */
export const NODE = { name: 'a node', address: 'node' } as const;

/** Starts or restarts the balancer that lasts for the whole life. It does not list the box for trials. */
export function restartBalancer(life: Life): void {
  life.balancer?.stop();
  life.balancer = life.lab.controls?.startBalancer(NODE, life.lab.boxes.slice(0, -1));
}

/** Fails the life unless a balancer soon serves some of these boxes, and no others. */
export async function checkServes(
  life: Life,
  balancer: Balancer,
  { boxes, phase }: { readonly boxes: readonly Box[]; readonly phase: string },
): Promise<void> {
  const isRight = (): boolean => balancer.serves().length > 0 && balancer.serves().every((box) => boxes.includes(box));
  if (await life.until(FOLLOW_MS, isRight)) return;
  life.lab.fail(`${phase}, a balancer serves ${namesOf(balancer.serves())} instead of ${namesOf(boxes)}`);
}

/** Fails the life whenever a balancer serves `stranger`, until the returned function is called. */
export function forbid({ lab }: Life, balancer: Balancer, stranger: Box): () => void {
  return every(lab.clock, 500, () => {
    if (balancer.serves().includes(stranger)) lab.fail(`a balancer has left a running majority for ${stranger.name}`);
  });
}

const namesOf = (boxes: readonly Box[]): string => boxes.map(({ name }) => name).join(', ') || 'nobody';
