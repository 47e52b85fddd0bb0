import type { Node } from '../apiserver/api/core/node.ts';
import type { Pod } from '../apiserver/api/core/pod.ts';
import { explainKubelet } from '../server/check/causes.ts';
import { nodeStateOf } from '../server/nodes/node-state.ts';
import { podName } from '../server/nodes/pod-state.ts';
import { abridge } from '../server/nodes/text.ts';

/** The result of `findAwaited` while a node has no Pod network. */
export const NETWORK = 'the network plugin';

/** Returns what a node still lacks, or undefined if it is ready. */
export function findAwaited(node: Node): string | undefined {
  const { health, detail } = nodeStateOf(node);
  if (health === 'ready') return undefined;
  return health === 'no-network' ? NETWORK : `the kubelet (${abridge(detail) || 'no status'})`;
}

/** Names an awaited Pod, with the likely cause of its error. */
export function describeAwaitedPod(pod: Pod, error: string | undefined): string {
  if (error === undefined) return `the Pod ${podName(pod)}`;
  const { cause, evidence, remedy } = explainKubelet(error, 'critical-pod');
  return `the Pod ${podName(pod)}: ${cause} (${evidence}); ${remedy}`;
}

/** Returns the last error of a Pod in the kubelet's journal. */
export function findLoggedError({ metadata }: Pod, journal: string): string | undefined {
  const isOwn = (line: string): boolean =>
    line.includes('"Error syncing pod') && line.includes(`podUID="${metadata.uid}"`);
  const error = / err="(.*)" pod=/.exec(journal.split('\n').findLast(isOwn) ?? '')?.[1];
  return error?.replaceAll('\\', '').replace(/^.*? desc = |"$/g, '');
}
