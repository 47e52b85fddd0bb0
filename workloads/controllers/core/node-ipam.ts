import { type Node, node as nodeShape } from '../../../apiserver/api/core/node.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { isNotFound, unless } from '../../../apiserver/controller-api/calls.ts';
import { type ControllerRecord, defineController } from '../../../apiserver/controller-api/record.ts';
import { keyOf, related } from '../../../apiserver/controller-api/watches.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import type { PodNetwork } from '../../node-settings.ts';
import { NodeRanges } from './node-ranges.ts';

/** Gives each node without `spec.podCIDRs` one range of each network. Source: pkg/controller/nodeipam. */
export function nodeIpamController(networks: readonly PodNetwork[]): ControllerRecord {
  let allocations = new Allocations([]);
  return defineController({
    name: 'node-ipam',
    component: 'node-controller',
    begin: () => {
      allocations = new Allocations(networks);
    },
    watches: [
      related(nodeShape, (node, _, { now }) => {
        if (now !== undefined && !hasRanges(now)) return [keyOf(node)];
        allocations.record(keyOf(node).name, now?.spec.podCIDRs ?? []);
        return [];
      }),
    ],
    async reconcile({ name }, tools) {
      const node = tools.get(nodeShape, '', name);
      if (node === undefined || hasRanges(node) || node.metadata.deletionTimestamp) return;
      const cidrs = allocations.reserve(name);
      if (cidrs === undefined) {
        const message = `No range of ${networks.map(({ cidr }) => cidr).join()} is free for node ${name}`;
        tools.event(node, { type: 'Warning', reason: 'CIDRNotAvailable', message });
        return tools.again(WORKLOAD_LIMITS.fullNetworkRetryMs);
      }
      const assign = (draft: Node): void => {
        if (!hasRanges(draft)) Object.assign(draft.spec, { podCIDR: cidrs[0], podCIDRs: [...cidrs] });
      };
      await unless(tools.update(nodeShape, node, assign), isNotFound);
    },
  });
}

const hasRanges = ({ spec }: Node): boolean => (spec.podCIDRs?.length ?? 0) > 0;

/** The ranges that nodes have or are about to get. */
class Allocations {
  readonly #networks: readonly NodeRanges[];
  readonly #byNode = new Map<string, readonly string[]>();

  constructor(networks: readonly PodNetwork[]) {
    this.#networks = networks.map((network) => new NodeRanges(network));
  }

  /**
   * Returns the ranges for a node, or undefined if a network is full. They stay reserved after a failed write, which
   * may still be committed.
   */
  reserve(name: string): readonly string[] | undefined {
    const cidrs = this.#byNode.get(name) ?? this.#networks.flatMap((network) => network.nextFree() ?? []);
    if (cidrs.length < this.#networks.length) return undefined;
    this.record(name, cidrs);
    return cidrs;
  }

  /** Replaces a node's ranges. */
  record(name: string, cidrs: readonly string[]): void {
    const before = this.#byNode.get(name) ?? [];
    if (same(before, cidrs)) return;
    for (const network of this.#networks) {
      network.count(before, -1);
      network.count(cidrs, 1);
    }
    if (cidrs.length > 0) this.#byNode.set(name, cidrs);
    else this.#byNode.delete(name);
  }
}
