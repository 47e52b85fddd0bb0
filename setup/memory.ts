/** The memory that Pods may not use. The master is no Pod, so the scheduler does not count it. */

import { publicFile } from './contents.ts';
import type { Choices, Facts, FileSpec, Role, SetupState } from './model.ts';
import { FILES } from './places.ts';
import { when } from './steps.ts';

export const MIB = 2 ** 20;

/**
 * Returns the memory for the kernel, the kubelet, containerd and the balancer. With only 384 MiB, a Pod could exhaust a
 * small node.
 */
const systemMibOf = ({ memoryBytes }: Facts): number => Math.min(640 + (0.03 * memoryBytes) / MIB, 4096);

/** Returns the default, which leaves Pods at least half of the machine. */
function defaultReservedMib(role: Role, facts: Facts): number {
  const totalMib = facts.memoryBytes / MIB;
  const masterMib = role === 'master' ? Math.min(totalMib / 4, 8192) : 0;
  return Math.floor(Math.min(systemMibOf(facts) + masterMib, totalMib / 2));
}

/**
 * Returns the reservation that the flag gives, or the default for a new node. An existing node gets the default only in
 * an update, because a kubelet that restarts rejects the Pods that no longer fit.
 */
export const reservationOf = ({ request, facts }: SetupState): Choices['reservedMib'] =>
  request.reservedMib ?? (facts.isNode ? undefined : 'default');

/** Returns the amount that is reserved. */
export function reservedMibOf(state: SetupState): number {
  const chosen = reservationOf(state) ?? 0;
  return chosen === 'default' ? defaultReservedMib(state.request.role, state.facts) : chosen;
}

/** Returns the drop-ins that keep the services' memory, which has Secrets, out of the swap. Only a new node gets them. */
export function swapFiles({ request, facts }: SetupState): readonly FileSpec[] {
  const paths = [FILES.kubeletSwap, FILES.containerdSwap, ...when(request.role === 'master', FILES.masterSwap)];
  return when(!facts.isNode, ...paths).map((path) => publicFile(path, ['[Service]', 'MemorySwapMax=0']));
}

/** Returns the drop-ins that keep the kernel from reclaiming the reserved memory. */
export function protectionFiles(state: SetupState): readonly FileSpec[] {
  const reservedMib = reservedMibOf(state);
  const masterMib = Math.floor(reservedMib / 2);
  return [
    publicFile(FILES.systemMemory, ['[Slice]', `MemoryMin=${reservedMib}M`]),
    ...when(state.request.role === 'master', publicFile(FILES.masterMemory, ['[Service]', `MemoryMin=${masterMib}M`])),
  ];
}
