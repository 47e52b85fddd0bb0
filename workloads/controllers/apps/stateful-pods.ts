import type { ControllerRevision } from '../../../apiserver/api/apps/controller-revision.ts';
import { type StatefulSet, statefulSet } from '../../../apiserver/api/apps/stateful-set.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { isAlreadyThere } from '../../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { messageOf } from '../../../base/error-message.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { findNamed } from '../../lookups.ts';
import { podOf } from '../core/pod-control.ts';
import { REVISION_HASH, templateIn } from './revision-history.ts';
import { claimName, createClaims, recordEvent } from './stateful-claims.ts';

/** The Pods of a StatefulSet, each with a number, a name and claims of its own. Source: pkg/controller/statefulset/stateful_pod_control.go. */

const POD_NAME = 'statefulset.kubernetes.io/pod-name';
const POD_INDEX = 'apps.kubernetes.io/pod-index';

/** Returns the ordinal in a Pod's name, or -1 if the Pod does not belong to the set. */
export function ordinalOf({ metadata }: StatefulSet, { metadata: { name = '' } }: Pod): number {
  const prefix = `${metadata.name}-`;
  const rest = name.startsWith(prefix) ? name.slice(prefix.length) : '';
  return /^(?:0|[1-9]\d{0,9})$/.test(rest) ? Number(rest) : -1;
}

/** Creates the Pod with this number and the claims that it lacks. */
export async function createMember(
  tools: Tools,
  set: StatefulSet,
  { ordinal, revision }: { readonly ordinal: number; readonly revision: ControllerRevision },
): Promise<void> {
  const name = `${set.metadata.name}-${ordinal}`;
  try {
    const leaving = await createClaims(tools, set, { ordinal, pod: undefined });
    if (leaving !== undefined) {
      const why = `pvc ${leaving} is being deleted`;
      recordEvent(
        tools,
        set,
        'FailedCreate',
        `Create Pod ${name} in StatefulSet ${set.metadata.name} failed error: ${why}`,
      );
      return;
    }
    const template = templateIn(revision);
    template.metadata.labels = {
      ...template.metadata.labels,
      [POD_INDEX]: String(ordinal),
      [REVISION_HASH]: revision.metadata.name ?? '',
      [POD_NAME]: name,
    };
    const claims = (set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => ({
      name: metadata.name ?? '',
      persistentVolumeClaim: { claimName: claimName(set, metadata.name ?? '', ordinal) },
    }));
    const others = (template.spec.volumes ?? []).filter((volume) => findNamed(claims, volume.name) === undefined);
    if (claims.length + others.length > 0) template.spec.volumes = [...claims, ...others];
    template.spec.hostname = name;
    template.spec.subdomain = set.spec.serviceName ?? '';
    const { metadata } = podOf(statefulSet, set, template);
    await tools.create<Pod>(podShape, { metadata: { ...metadata, name }, spec: template.spec });
    recordEvent(tools, set, 'SuccessfulCreate', `Create Pod ${name} in StatefulSet ${set.metadata.name} successful`);
  } catch (error) {
    // The Pod with this name may belong to another owner, and then its deletion does not wake the set.
    if (isAlreadyThere(error)) return tools.again(WORKLOAD_LIMITS.takenNameMs);
    recordEvent(
      tools,
      set,
      'FailedCreate',
      `Create Pod ${name} in StatefulSet ${set.metadata.name} failed error: ${messageOf(error)}`,
    );
    throw error;
  }
}

/** Gives an adopted or edited Pod the labels by which a Service can select one member. */
export async function restoreIdentity(tools: Tools, set: StatefulSet, pod: Pod): Promise<void> {
  const { name = '', labels } = pod.metadata;
  if (labels?.[POD_NAME] === name) return;
  await tools.update<Pod>(podShape, pod, ({ metadata }) => {
    metadata.labels = { ...metadata.labels, [POD_NAME]: name, [POD_INDEX]: String(ordinalOf(set, pod)) };
  });
  recordEvent(tools, set, 'SuccessfulUpdate', `Update Pod ${name} in StatefulSet ${set.metadata.name} successful`);
}

/** Deletes a Pod; its claims stay, or go with it when they belong to it. */
export async function deleteMember(tools: Tools, set: StatefulSet, pod: Pod): Promise<void> {
  const action = `Delete Pod ${pod.metadata.name} in StatefulSet ${set.metadata.name}`;
  try {
    await tools.remove(podShape, pod);
    recordEvent(tools, set, 'SuccessfulDelete', `${action} successful`);
  } catch (error) {
    recordEvent(tools, set, 'FailedDelete', `${action} failed error: ${messageOf(error)}`);
    throw error;
  }
}
