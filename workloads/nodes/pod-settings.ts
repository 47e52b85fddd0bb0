import { type Pod, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { same } from '../../apiserver/api/meta/rules.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import { EARLIER_ATTEMPTS, isPerAttempt, settingProblem, settingsOf } from './simulation.ts';
import { annotationsUnder, type SimulationRule } from './simulation-rules.ts';

const INDEX = 'batch.kubernetes.io/job-completion-index';
/** Annotations with the prefix that are not settings of a Pod. */
const OTHERS = ['from-file', 'earlier-attempts', 'address'];

/** Reports whether a Pod's annotations, which are all that its simulation depends on, are out of date. */
export const needsAnnotations = (tools: Tools, pod: Pod, rules: readonly SimulationRule[]): boolean =>
  !same(annotationsOf(tools, pod, rules), pod.metadata.annotations ?? {});

/** Copies the settings of the rules, and the number of earlier attempts, to a Pod's annotations. */
export async function annotate(tools: Tools, pod: Pod, rules: readonly SimulationRule[]): Promise<void> {
  await tools.update<Pod>(podShape, pod, (draft) => {
    draft.metadata.annotations = annotationsOf(tools, draft, rules);
  });
}

function annotationsOf(tools: Tools, pod: Pod, rules: readonly SimulationRule[]): Record<string, string> {
  const annotations = annotationsUnder(pod, rules) ?? {};
  if (pod.status.startTime) return annotations;
  const earlier = earlierAttempts(tools, { ...pod, metadata: { ...pod.metadata, annotations } });
  return earlier === 0 ? annotations : { [EARLIER_ATTEMPTS]: String(earlier), ...annotations };
}

/** Counts the failed Pods of the same Job and completion index, if the Pod has a setting that depends on them. */
function earlierAttempts(tools: Tools, pod: Pod): number {
  const { namespace = '', ownerReferences, annotations } = pod.metadata;
  const owner = ownerReferences?.find(({ controller, kind }) => controller === true && kind === 'Job');
  if (owner === undefined || !settingsOf(pod).some(([name, text]) => isPerAttempt(name) && text.includes(',')))
    return 0;
  return tools
    .controlledBy(podShape, { metadata: { namespace, uid: owner.uid } })
    .filter(
      ({ metadata, status }) => status.phase === 'Failed' && metadata.annotations?.[INDEX] === annotations?.[INDEX],
    ).length;
}

/** Returns a message for each simulation annotation of a Pod that is invalid and therefore ignored. */
export const annotationProblems = (pod: Pod): readonly string[] =>
  settingsOf(pod).flatMap(([name, text]) => (OTHERS.includes(name) ? [] : (settingProblem(name, text) ?? [])));
