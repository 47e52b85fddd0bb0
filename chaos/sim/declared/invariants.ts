/** What must hold whenever the members of a chart have settled. */

import type { Pod } from './pod.ts';
import type { Scene } from './scene.ts';

export const isReady = ({ serving }: Pod): boolean => serving?.hasLeader() === true;

/** `ready` has the Pods through which a key has just been written. */
export function checkInvariants(scene: Scene, ready: readonly Pod[]): void {
  const { pods } = scene.release;
  const histories = new Set(ready.map((pod) => keysOf(scene, pod).join()));
  if (histories.size > 1) fail(scene, 'ready members serve different histories');
  const running = pods.filter(({ exists, isPending }) => exists && !isPending);
  const intact = running.filter((pod) => hasMajority(scene, pod, running));
  // A member stays down for another cluster that it cannot ask, or that has lost its majority but not all its data.
  const hasRemains = (pod: Pod): boolean =>
    pods.some((other) => !running.includes(other) || (isOfOtherCluster(scene, pod, other) && !intact.includes(other)));
  const mustServe = intact.filter((pod) => !(/keeps its data/.test(pod.advice) && hasRemains(pod)));
  if (ready.length === 0 && mustServe.length > 0) fail(scene, 'an intact majority is not ready');
  for (const name of scene.ledger.discarders) fail(scene, `${name} has given up its data by itself`);
  checkWrites(scene, { ready, intact });
  for (const pod of running) checkAdvice(scene, pod);
}

/** A write that the ready members lack must be on a volume that keeps its data. */
function checkWrites(scene: Scene, { ready, intact }: Readonly<Record<'ready' | 'intact', readonly Pod[]>>): void {
  const { release, ledger, hasArchive } = scene;
  const holders = (key: string): readonly Pod[] => release.pods.filter((pod) => keysOf(scene, pod).includes(key));
  const isServed = (key: string): boolean => ready.every((pod) => holders(key).includes(pod));
  const isFoundedOver = (holder: Pod): boolean => !isServed(keysOf(scene, holder)[0] ?? '');
  // Without an archive, nothing shows empty members that stopped ones have data. A majority of those prevails later.
  const mustPrevail = (holder: Pod): boolean => hasArchive || (intact.includes(holder) && isOldest(scene, holder));
  const isKept = (key: string): boolean => holders(key).some((pod) => !(isFoundedOver(pod) && mustPrevail(pod)));
  const lost = ledger.promised.filter((key) => !isServed(key) && !isKept(key));
  if (lost.length > 0) fail(scene, `${lost.join()} were acknowledged, and no step has announced their loss`);
}

/** Advice to recover must name the voters that still have data. */
function checkAdvice(scene: Scene, pod: Pod): void {
  const { release, ledger } = scene;
  const own = ledger.heldBy(pod);
  if (own === undefined || !/set recover-at/.test(pod.advice) || /another cluster/.test(pod.advice)) return;
  for (const other of release.pods) {
    const { generation, id = 0n } = ledger.heldBy(other) ?? {};
    if (generation === own.generation && own.voters.includes(id) && !pod.advice.includes(other.name))
      fail(scene, `${pod.name} advises a recovery, and omits ${other.name}`);
  }
}

function isOfOtherCluster({ ledger }: Scene, own: Pod, other: Pod): boolean {
  const generation = ledger.heldBy(other)?.generation;
  return generation !== undefined && generation !== ledger.heldBy(own)?.generation;
}

const keysOf = ({ ledger }: Scene, pod: Pod): readonly string[] => [...(ledger.heldBy(pod)?.keys ?? [])];

/** Reports whether no volume has data of an earlier founding than this Pod's. Keys end with a serial number. */
function isOldest(scene: Scene, pod: Pod): boolean {
  const numberOf = (each: Pod): number => Number(keysOf(scene, each)[0]?.split('/')[1] ?? Number.POSITIVE_INFINITY);
  return scene.release.pods.every((other) => numberOf(other) >= numberOf(pod));
}

function hasMajority({ ledger }: Scene, pod: Pod, running: readonly Pod[]): boolean {
  const { generation, voters = [] } = ledger.heldBy(pod) ?? {};
  const mates = running.flatMap((each) => ledger.heldBy(each) ?? []).filter((held) => held.generation === generation);
  return 2 * mates.filter((held) => voters.includes(held.id)).length > voters.length;
}

/** Reports a violation, with what each Pod says. */
export function fail({ site, release }: Scene, text: string): void {
  const states = release.pods.map((pod) => `${pod.name}: ${isReady(pod) ? 'ready' : pod.advice}`);
  site.world.violations.push(`${text} (${states.join('; ')})`);
}
