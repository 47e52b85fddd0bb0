import type { Body } from '../kinds.ts';
import { create, patch, remove, type Write } from '../steps.ts';
import type { Draw, Family, Move } from './draw.ts';
import { createNodes, nodeMoves } from './nodes.ts';
import { createBudget, drawPod, LABELS, podMoves, relabel } from './pods.ts';

/** Creates the Service `web`. */
export function createService(draw: Draw): Write {
  const spec = {
    selector: LABELS,
    clusterIP: draw.maybe('None'),
    ports: [{ name: 'web', port: 80, targetPort: draw.one('http', 8080), appProtocol: draw.maybe('http') }],
    publishNotReadyAddresses: draw.maybe(true),
    trafficDistribution: draw.maybe('PreferClose', 'PreferSameZone', 'PreferSameNode'),
  };
  return create('services', 'web', { spec });
}

/** Services over differing Pods, and Endpoints that a user maintains. */
export const services: Family = (draw) => {
  let count = 0;
  const addPod = (): Write => {
    const name = `pod${count++}`;
    const spec = {
      nodeName: draw.scoped(draw.one('node0', 'node1')),
      ...draw.maybe({ hostname: name, subdomain: 'web' }),
    };
    const ports = [{ name: draw.one('http', 'http', 'admin'), containerPort: draw.one(8080, 9090) }];
    return create('pods', name, drawPod(draw, spec, { ports }));
  };
  const change = (spec: Body): Write => patch('services', 'web', { spec });
  const moves: readonly Move[] = [
    addPod,
    () => change({ selector: draw.one({ app: 'other' }, LABELS) }),
    () =>
      change({ ports: [{ name: 'admin', port: 81, targetPort: draw.one('admin', 81), protocol: draw.maybe('UDP') }] }),
    () =>
      change({ publishNotReadyAddresses: draw.one(true, false), trafficDistribution: draw.one(null, 'PreferClose') }),
    () => patch(draw.one('services' as const, 'endpoints' as const), 'manual', { metadata: { labels: { tier: 'a' } } }),
    () => patch('services', 'web', { metadata: { labels: { tier: draw.one('a', 'b', null) } } }),
    () => patch('endpoints', 'manual', { subsets: drawSubsets(draw) }),
    () => remove(draw.one('services' as const, 'endpoints' as const, 'endpointslices' as const), draw.target()),
  ];
  const manual = create('services', 'manual', { spec: { ports: [{ port: 80 }] } });
  return {
    setup: [
      [...createNodes(draw), createService(draw), createBudget(draw), manual],
      [addPod(), addPod(), addPod(), create('endpoints', 'manual', { subsets: drawSubsets(draw) })],
    ],
    moves: [...moves, ...podMoves(draw), relabel(draw), ...nodeMoves(draw)],
  };
};

const drawSubsets = (draw: Draw): Body =>
  Array.from({ length: draw.between(1, 3) }, (_, i) => ({
    addresses: [{ ip: draw.one(`203.0.113.${i + 1}`, `2001:db8::${i + 1}`), hostname: draw.maybe('host') }],
    notReadyAddresses: draw.maybe([{ ip: '203.0.113.9' }]),
    ports: [{ port: draw.one(80, 443) }],
  }));
