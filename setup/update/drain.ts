/** Takes a node out of service and returns it. A kubelet may cordon its own Node, and evict its own Pods. */

import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { createFailure } from '../../config/usage-error.ts';
import { interruptibly } from '../../io/node/signals.ts';
import { readPodsOn } from '../../server/check/survey.ts';
import { pending, waitFor } from '../../server/host/wait.ts';
import { NOT_FOUND } from '../../server/master/state/admin-api.ts';
import { podName } from '../../server/nodes/pod-state.ts';
import { SETUP_CORDON_ANNOTATION } from '../../workloads/components.ts';
import { hasEnded } from '../../workloads/controllers/core/pod-state.ts';
import { findPodLosses, ownerKindOf } from '../losses.ts';
import type { Print } from '../model.ts';
import { messageIn, type NodeApi } from '../node-api.ts';
import { printedWait } from '../wait.ts';

/** Reports whether a drain evicts a Pod. The others could not return elsewhere, and survive the restarts. */
export const isMovable = (pod: Pod): boolean =>
  !hasEnded(pod) && ![undefined, 'DaemonSet', 'Node'].includes(ownerKindOf(pod));

interface DrainOptions {
  readonly print: Print;
  readonly timeoutMs: number;
  readonly allowsDataLoss: boolean;
  /** The UIDs of the Pods that may lose data without that flag. */
  readonly acceptedPods?: readonly string[] | undefined;
}

/** Evicts the node's Pods as their budgets allow. If that fails, the node takes Pods again. Errors: ExitError. */
export async function drain(api: NodeApi, name: string, wait: DrainOptions): Promise<void> {
  const path = `/api/v1/nodes/${name}`;
  const node = await api.read<Node>(path);
  if (node === undefined) throw createFailure(`the cluster has no node ${name}; restart the kubelet to register it`);
  const wasInService = node.spec.unschedulable !== true;
  const cordon = { metadata: { annotations: { [SETUP_CORDON_ANNOTATION]: 'true' } }, spec: { unschedulable: true } };
  await interruptibly(createFailure('the drain was interrupted'), async (signal) => {
    try {
      if (wasInService) await api.call('PATCH', path, cordon);
      const pods = await readPodsOn(api.read, name);
      assertAccepted(pods, wait);
      await evictAll(api, pods, { ...wait, name, signal });
      signal.throwIfAborted();
    } catch (error) {
      if (wasInService) await uncordon(api, name).catch(() => wait.print(`  ${name} stays cordoned`));
      // The earlier run may have left the node half updated.
      else if (node.metadata.annotations?.[SETUP_CORDON_ANNOTATION] !== undefined)
        wait.print(`  an earlier update has cordoned ${name}, which stays so until an update finishes`);
      throw error;
    }
  });
}

/** Fails if a Pod that would lose data has arrived between the user's consent and the cordon. */
function assertAccepted(pods: readonly Pod[], { allowsDataLoss, acceptedPods = [] }: DrainOptions): void {
  const losses = findPodLosses(pods.filter((pod) => isMovable(pod) && !acceptedPods.includes(pod.metadata.uid ?? '')));
  if (losses.length > 0 && !allowsDataLoss)
    throw createFailure(`${losses.join('; ')}. No Pod was evicted; --allow-data-loss accepts the loss`);
}

async function evictAll(
  api: NodeApi,
  pods: readonly Pod[],
  { name, signal, ...wait }: { name: string; signal: AbortSignal; print: Print; timeoutMs: number },
): Promise<void> {
  for (const pod of pods.filter((each) => ownerKindOf(each) === undefined && !hasEnded(each)))
    wait.print(`  the Pod ${podName(pod)} has no controller, and keeps running`);
  // A Pod that tolerates the cordon may come back, and is evicted only once.
  const uids = new Set(pods.filter(isMovable).map(({ metadata }) => metadata.uid));
  const advice = 'if no other node can take its Pods, --drain=false keeps them running';
  if (uids.size > 0) wait.print(`  evicting the node's Pods; ${advice}`);
  await waitFor(printedWait(wait.print, wait.timeoutMs, advice), async () => {
    if (signal.aborted) return undefined;
    const left = (await readPodsOn(api.read, name)).filter(({ metadata }) => uids.has(metadata.uid));
    const refusals = [];
    for (const pod of left) if (pod.metadata.deletionTimestamp === undefined) refusals.push(await evict(api, pod));
    return left[0] && pending(refusals.find(Boolean) ?? `the Pod ${podName(left[0])} to stop`);
  });
}

/** Lifts the cordon of an update, and reports whether the node takes Pods. Errors: ExitError. */
export async function uncordon(api: NodeApi, name: string): Promise<boolean> {
  const path = `/api/v1/nodes/${name}`;
  const node = await api.read<Node>(path);
  if (node?.metadata.annotations?.[SETUP_CORDON_ANNOTATION] === undefined) return node?.spec.unschedulable !== true;
  await api.call('PATCH', path, {
    metadata: { annotations: { [SETUP_CORDON_ANNOTATION]: null } },
    spec: { unschedulable: null },
  });
  return true;
}

/** Asks for a Pod's eviction, and returns why it is refused. */
export async function evict(api: NodeApi, pod: Pod): Promise<string | undefined> {
  const { namespace, name, uid } = pod.metadata;
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { namespace, name },
    deleteOptions: { preconditions: { uid } },
  };
  const { status, body } = await api.send('POST', `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, eviction);
  return status < 300 || status === NOT_FOUND ? undefined : `the eviction of ${podName(pod)} (${messageIn(body)})`;
}
