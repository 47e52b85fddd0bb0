import type { Body } from '../kinds.ts';
import { create, patch, remove, type Write } from '../steps.ts';
import type { Draw, Family, Move } from './draw.ts';
import { createNode, HOSTNAME, nodeMoves } from './nodes.ts';
import { drawPod } from './pods.ts';

/** Single Pods with requests, constraints and priorities on three small nodes. */
export const scheduling: Family = (draw) => {
  const taints = draw.maybe([{ key: 'special', effect: draw.one('NoSchedule', 'PreferNoSchedule') }]);
  const nodes = [
    createNode(draw, 0, { cpu: 2 }),
    createNode(draw, 1, { cpu: 3 }),
    createNode(draw, 2, { cpu: 4, taints }),
  ];
  let count = 0;
  const add = (): readonly Write[] => {
    const name = `pod${count++}`;
    const priorityClassName = draw.scoped(name);
    // No two priorities are equal, so the order of waiting Pods and the choice of victims are defined.
    const priority = { value: draw.between(1, 5) * 100 - count, preemptionPolicy: draw.maybe('Never') };
    const size = draw.one(500, 1000, 1500, 2000);
    const container = {
      resources: { requests: { cpu: `${size}m`, memory: `${size}Mi` } },
      ports: draw.maybe([{ containerPort: 80, hostPort: 80 }]),
    };
    const { spec } = drawPod(draw, { priorityClassName, ...drawConstraints(draw) }, container);
    if (draw.one(true, false)) spec.tolerations.push({ key: 'special', operator: 'Exists' });
    const metadata = { labels: { app: draw.one('web', 'db') } };
    return [create('priorityclasses', priorityClassName, priority), create('pods', name, { metadata, spec })];
  };
  const moves: readonly Move[] = [
    () => remove('pods', draw.target()),
    () => patch('pods', draw.target(), { spec: { schedulingGates: null } }),
    () => patch('nodes', draw.target(), { metadata: { labels: { disk: 'slow' } } }),
  ];
  return { setup: [nodes, add(), add()], moves: [...new Array<Move>(8).fill(add), ...moves, ...nodeMoves(draw)] };
};

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';

function drawConstraints(draw: Draw): Body {
  const term = {
    topologyKey: draw.one(HOSTNAME, 'rack'),
    labelSelector: { matchLabels: { app: draw.one('web', 'db') } },
  };
  const rule = draw.one({ [REQUIRED]: [term] }, { [PREFERRED]: [{ weight: 50, podAffinityTerm: term }] });
  const match = (key: string, value: string, operator = 'In'): Body => ({
    matchExpressions: [{ key, operator, values: [value] }],
  });
  const required = draw.one(match('disk', 'fast'), match('disk', 'slow'), match('rack', draw.scoped('rack1'), 'NotIn'));
  const first = draw.between(0, 2);
  const nodeAffinity = {
    [REQUIRED]: draw.maybe({ nodeSelectorTerms: [required] }),
    // Graded preferences make equal scores rare.
    [PREFERRED]: [100, 65, 30].map((weight, i) => ({
      weight,
      preference: match(HOSTNAME, draw.scoped(`node${(first + i) % 3}`)),
    })),
  };
  const spread = draw.one(
    { whenUnsatisfiable: 'DoNotSchedule', minDomains: draw.maybe(3), nodeTaintsPolicy: draw.maybe('Honor') },
    { whenUnsatisfiable: 'ScheduleAnyway' },
  );
  return {
    affinity: { nodeAffinity, ...draw.one({}, { podAffinity: rule }, { podAntiAffinity: rule }) },
    topologySpreadConstraints: draw.maybe([{ ...term, maxSkew: 1, ...spread }]),
    schedulingGates: draw.maybe(undefined, undefined, [{ name: 'example.com/gate' }]),
  };
}
