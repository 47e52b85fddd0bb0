/** What the removal of a node's Pods destroys. */

import type { Pod } from '../apiserver/api/core/pod.ts';
import { printable } from '../base/printable.ts';
import type { Consent } from '../config/consent.ts';
import { terminalUser } from '../io/node/terminal.ts';
import { isCritical, podName } from '../server/nodes/pod-state.ts';
import { listNames } from '../server/nodes/text.ts';
import { hasEnded } from '../workloads/controllers/core/pod-state.ts';

/** Returns the kind of the controller that would replace a Pod. */
export const ownerKindOf = ({ metadata }: Pod): string | undefined =>
  metadata.ownerReferences?.find(({ controller }) => controller)?.kind;

/** A node's agents, such as a network plugin, start again with empty volumes on every new node. */
const isAgent = (pod: Pod): boolean => ownerKindOf(pod) === 'DaemonSet' && isCritical(pod);

const hasVolume = ({ spec }: Pod, type: 'emptyDir' | 'ephemeral'): boolean =>
  spec.volumes?.some((volume) => volume[type] !== undefined) === true;

const LOSSES: readonly (readonly [effect: string, applies: (pod: Pod) => boolean])[] = [
  ['lose the data in their emptyDir volumes', (pod) => hasVolume(pod, 'emptyDir')],
  ['lose the data in their ephemeral volumes', (pod) => hasVolume(pod, 'ephemeral')],
  ['lose the progress of their Jobs', (pod) => ownerKindOf(pod) === 'Job'],
  ['not be replaced, because they have no controller', (pod) => ownerKindOf(pod) === undefined],
];

/** Returns one clause for each kind of loss that the removal of these Pods causes. */
export function findPodLosses(pods: readonly Pod[]): readonly string[] {
  const running = pods.filter((pod) => !hasEnded(pod) && !isAgent(pod) && !pod.metadata.deletionTimestamp);
  return LOSSES.flatMap(([effect, applies]) => {
    const names = running.filter(applies).map(podName);
    return names.length === 0 ? [] : `these Pods would ${effect}: ${printable(listNames(names))}`;
  });
}

/** Returns the consent that a flag or this terminal can give. A dry run only reports the losses. */
export const consentOf = (flag: string, isGiven: boolean, { isDryRun }: { readonly isDryRun: boolean }): Consent => ({
  flag,
  isGiven: isGiven || isDryRun,
  ask: terminalUser(),
  warn: (line) => process.stderr.write(`  warning: ${line}${isGiven ? '' : `; ${flag} accepts the loss`}\n`),
});
