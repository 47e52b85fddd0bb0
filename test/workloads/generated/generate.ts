import { Prng } from '../../../base/prng.ts';
import { daemonSets, deployments, replicaSets, statefulSets } from './families/apps.ts';
import { cronJobs, jobs } from './families/batch.ts';
import { Draw, type Family } from './families/draw.ts';
import { services } from './families/network.ts';
import { scheduling } from './families/scheduling.ts';
import { attachments, claims } from './families/storage.ts';
import type { Scenario } from './steps.ts';

export const FAMILIES = {
  deployments,
  replicaSets,
  statefulSets,
  daemonSets,
  jobs,
  cronJobs,
  services,
  scheduling,
  claims,
  attachments,
};
export const FAMILY_NAMES = Object.keys(FAMILIES);

/** Returns one scenario of a seed. The families take turns. */
export function generate(seed: number, number: number): Scenario {
  const [family, plan] = Object.entries(FAMILIES)[number % FAMILY_NAMES.length] as [string, Family];
  const draw = new Draw(new Prng(new Prng(seed).uint32() + number), `s${number}x`);
  const { setup, moves } = plan(draw);
  const changes = Array.from({ length: draw.between(4, 7) }, () => [draw.one(...moves)()].flat());
  const steps = [
    ...setup.map((writes) => ({ writes, rounds: 4 })),
    ...changes.map((writes, i) => ({ writes, rounds: i === changes.length - 1 ? 12 : draw.one(0, 1, 4, 4) })),
  ];
  return { family, namespace: draw.namespace, steps };
}
