import { type Lease, lease as leaseShape } from '../../apiserver/api/coordination/lease.ts';
import { namespace as namespaceShape } from '../../apiserver/api/core/namespace.ts';
import { type Node, node as nodeShape } from '../../apiserver/api/core/node.ts';
import { forEachBounded, isAlreadyThere, isNotFound, unless } from '../../apiserver/controller-api/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../../apiserver/controller-api/record.ts';
import { related, type Watch } from '../../apiserver/controller-api/watches.ts';
import { NODE_LIMITS } from './limits.ts';
import {
  hasNewResources,
  hasOtherRelease,
  needsHeartbeat,
  nodeObject,
  nodeStatus,
  type SimulatedNode,
} from './node-objects.ts';
import { POWER } from './simulation.ts';

const LEASES = 'kube-node-lease';

/** A group of nodes whose leases are renewed together, so that their writes share disk syncs. */
interface NodeGroup {
  readonly name: string;
  readonly nodes: readonly SimulatedNode[];
  /** When in each period its leases are renewed, so that the groups of a large cluster follow each other. */
  readonly phaseMs: number;
}

/**
 * Creates the Node objects of simulated nodes and keeps them alive as kubelets do, by renewing a lease and periodically
 * updating the status. These are the server's own writes and bypass admission, so nodes are ready when they appear.
 */
export function nodeHeartbeat(nodes: readonly SimulatedNode[]): ControllerRecord {
  const groups = groupsOf(nodes);
  const byName = new Map(groups.map((group) => [group.name, group]));
  const groupOf = new Map(groups.flatMap((group) => group.nodes.map(({ name }) => [name, group.name])));
  return defineController({
    name: 'simulated-nodes',
    component: 'kubelet',
    fieldManager: 'kubelet',
    concurrency: NODE_LIMITS.groupsAtOnce,
    watches: [
      always(groups),
      related(nodeShape, ({ metadata: { name = '' } }, _, { now, before }) => {
        const group = groupOf.get(name);
        // Its own heartbeats must not wake it.
        const isNews =
          now === undefined ||
          hasNewResources(now) ||
          now.metadata.annotations?.[POWER] !== before?.metadata.annotations?.[POWER];
        return group !== undefined && isNews ? [{ namespace: '', name: group }] : [];
      }),
    ],
    async reconcile({ name }, tools) {
      const group = byName.get(name);
      if (group === undefined) return;
      tools.again(untilNextMs(group, tools.clock.wallMs()));
      await forEachBounded(group.nodes, NODE_LIMITS.groupSize, (node) => keepAlive(tools, node, nodes.length));
    },
  });
}

function groupsOf(nodes: readonly SimulatedNode[]): readonly NodeGroup[] {
  const count = Math.ceil(nodes.length / NODE_LIMITS.groupSize);
  return Array.from({ length: count }, (_, i) => {
    const own = nodes.slice(i * NODE_LIMITS.groupSize, (i + 1) * NODE_LIMITS.groupSize);
    return { name: own[0]?.name ?? '', nodes: own, phaseMs: (i / count) * NODE_LIMITS.renewMs };
  });
}

/** Until the next moment of the group that is not too soon: between a quarter of the period and five. */
function untilNextMs({ phaseMs }: NodeGroup, nowMs: number): number {
  const { renewMs, freshMs } = NODE_LIMITS;
  const leftMs = renewMs - ((nowMs - phaseMs) % renewMs);
  return leftMs < freshMs ? leftMs + renewMs : leftMs;
}

/** Waits for the caches of the existing objects, and also wakes the groups whose nodes do not exist yet. */
const always =
  (groups: readonly NodeGroup[]): Watch =>
  (caches) => {
    const used = [caches.of(nodeShape), caches.of(leaseShape), caches.of(namespaceShape)];
    if (used.includes(undefined)) return undefined;
    return {
      ready: async () => {
        await Promise.all(used.map((cache) => cache?.cache.ready()));
      },
      start: (add) => {
        for (const { name } of groups) add({ namespace: '', name });
        return () => undefined;
      },
    };
  };

async function keepAlive(tools: Tools, simulated: SimulatedNode, count: number): Promise<void> {
  const nowMs = tools.clock.wallMs();
  const { features } = tools;
  const node =
    tools.get(nodeShape, '', simulated.name) ??
    (await unless(
      tools.as('simulated-nodes').create(nodeShape, nodeObject(simulated, { nowMs, features })),
      isAlreadyThere,
    ));
  // A powered-off node sends no heartbeats. Its annotation wakes this controller when it is powered on.
  if (node === undefined || node.metadata.annotations?.[POWER] === 'off') return;
  await unless(renew(tools, node, nowMs), isNotFound);
  const { statusMs: everyMs } = NODE_LIMITS;
  const phaseMs = Math.floor(((simulated.index / count) * everyMs) / 1000) * 1000;
  if (hasNewResources(node) || hasOtherRelease(node, features) || needsHeartbeat(node, { nowMs, everyMs, phaseMs }))
    await unless(
      tools.update<Node>(
        nodeShape,
        node,
        (draft) => {
          draft.status = { ...draft.status, ...nodeStatus(simulated, draft, { nowMs, features }) };
        },
        { subresource: 'status' },
      ),
      isNotFound,
    );
}

async function renew(tools: Tools, { metadata: { name = '', uid = '' } }: Node, nowMs: number): Promise<void> {
  const renewTime = `${new Date(nowMs).toISOString().slice(0, -1)}000Z`;
  const known = tools.get(leaseShape, LEASES, name);
  if (known !== undefined) {
    // A time in the future comes from a wrong clock.
    if (Math.abs(nowMs - (Date.parse(known.spec.renewTime ?? '') || 0)) < NODE_LIMITS.freshMs) return;
    await tools.update<Lease>(leaseShape, known, ({ spec }) => {
      spec.holderIdentity = name;
      spec.leaseDurationSeconds = NODE_LIMITS.leaseSeconds;
      spec.renewTime = renewTime;
    });
    return;
  }
  const home = tools.get(namespaceShape, '', LEASES);
  // A new cluster creates its namespaces shortly.
  if (home === undefined) return tools.again(NODE_LIMITS.namespaceMs);
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid }];
  const spec = { holderIdentity: name, leaseDurationSeconds: NODE_LIMITS.leaseSeconds, renewTime };
  await unless(
    tools.create<Lease>(leaseShape, { metadata: { name, namespace: LEASES, ownerReferences }, spec }),
    isAlreadyThere,
  );
}
