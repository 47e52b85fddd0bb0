import type { PodRequirements } from './filters.ts';
import type { NodeInfo } from './node-info.ts';
import type { ScoringStrategy } from './profile.ts';

const DEFAULT_RESOURCES: NonNullable<ScoringStrategy['resources']> = [{ name: 'cpu' }, { name: 'memory' }];

/**
 * Returns a node's 0 to 100 points under a configured strategy, and a fraction of a point that breaks ties in the same
 * direction. Source: pkg/scheduler noderesources.
 */
export function strategyPoints(strategy: ScoringStrategy, requirements: PodRequirements, nodeInfo: NodeInfo): number {
  const { type, resources = DEFAULT_RESOURCES } = strategy;
  const curve = strategy.requestedToCapacityRatio?.shape;
  let sum = 0;
  let exactSum = 0;
  let weights = 0;
  for (const { name = '', weight = 1 } of resources) {
    const [wanted, total] = loadOf(name, requirements, nodeInfo);
    if (total === 0) continue;
    const used = Math.min(wanted, total);
    const percent = (100 * (type === 'LeastAllocated' ? total - used : used)) / total;
    const points = curve ? pointsAt(curve, Math.floor(percent)) : percent;
    if (curve && points === 0) continue;
    sum += weight * Math.floor(points);
    exactSum += weight * points;
    weights += weight;
  }
  return weights === 0 ? 0 : (curve ? Math.round : Math.floor)(sum / weights) + exactSum / weights / 1000;
}

/** Returns the use of a resource with the Pod on the node, and the node's amount, which is 0 if it does not count. */
function loadOf(
  name: string,
  { requests, modestRequests, devices }: PodRequirements,
  { node, allocatable, used, modestlyUsed }: NodeInfo,
): readonly [used: number, total: number] {
  if (name === 'cpu' || name === 'memory') return [modestlyUsed[name] + modestRequests[name], allocatable[name]];
  const wanted = requests.other(name);
  if (wanted === 0 && name !== 'ephemeral-storage') return [0, 0];
  const provider = allocatable.other(name) === 0 ? devices?.providers.get(name) : undefined;
  const counts = provider && node && devices?.countOn(node, provider);
  return counts ? [counts.used + wanted / 1000, counts.total] : [used.other(name) + wanted, allocatable.other(name)];
}

type Curve = NonNullable<NonNullable<ScoringStrategy['requestedToCapacityRatio']>['shape']>;

/** Interpolates between the points of a curve, which is level beyond its ends. */
function pointsAt(curve: Curve, percent: number): number {
  const left = curve.findLast(({ utilization = 0 }) => utilization <= percent) ?? curve[0];
  const { utilization: x0 = 0, score: y0 = 0 } = left ?? {};
  const { utilization: x1 = 0, score: y1 = 0 } =
    curve.find(({ utilization = 0 }) => utilization >= percent) ?? left ?? {};
  return 10 * y0 + (x0 === x1 ? 0 : Math.trunc((10 * (y1 - y0) * (percent - x0)) / (x1 - x0)));
}
