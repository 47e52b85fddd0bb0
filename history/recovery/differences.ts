/** Judges one object by its state at the restored point and in a later history. */

import type { Deployment } from '../../apiserver/api/apps/deployment.ts';
import type { CronJob } from '../../apiserver/api/batch/cron-job.ts';
import type { Job } from '../../apiserver/api/batch/job.ts';
import type { Node } from '../../apiserver/api/core/node.ts';
import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Secret } from '../../apiserver/api/core/secret.ts';
import type { VolumeAttachment } from '../../apiserver/api/storage/volume-attachment.ts';
import { sameJson } from '../../apiserver/patch/json-patch.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { diskOf } from '../forecast/disks.ts';
import { endOfJob, hasProgressed, runsOnce } from '../forecast/finished-work.ts';
import type { Kind } from '../forecast/model.ts';
import { hasController, hasEnded, isTerminating } from '../undelete/item.ts';
import type { Fate } from './counts.ts';
import { type Finding, patching } from './effects.ts';

/** The rules of a kind. An object that was replaced under its name was both deleted and created. */
export interface Rules<T = KubeObject> {
  /** `last` is its last known state, which may be that of the point. */
  deleted?(old: T, last: T): Finding | false;
  created?(later: T): Finding | false;
  changed?(old: T, later: T): Finding | false;
  /** Takes the place of `deleted` and `created`. */
  replaced?(old: T, later: T): Finding | false;
  /** Applies if the later state is unknown. */
  alone?(old: T): Finding | false;
  /** Applies if the content of a state is unknown. */
  readonly unread?: Readonly<Partial<Record<Fate, Finding>>>;
}

// Paused controllers remove no finalizer.
const DELETE = ['delete', '--wait=false'] as const;
const SUSPEND = patching({ spec: { suspend: true } });

const claimOf = ({ spec: { claimRef } }: PersistentVolume): string =>
  claimRef ? `claim ${claimRef.namespace}/${claimRef.name}` : 'no claim';
const describeVolume = (volume: PersistentVolume): string => `${claimOf(volume)}, ${diskOf(volume) ?? 'unknown disk'}`;

function volumeChange(old: PersistentVolume, later: PersistentVolume): Finding | false {
  if (diskOf(old) !== diskOf(later) || claimOf(old) !== claimOf(later))
    return { effect: 'volume-changed', detail: `later: ${describeVolume(later)}` };
  const size = later.spec.capacity?.['storage'];
  return size !== old.spec.capacity?.['storage'] && { effect: 'volume-changed', detail: `resized to ${size}` };
}

const volume: Rules<PersistentVolume> = {
  deleted: (old) => ({ effect: 'volume-returns', detail: describeVolume(old) }),
  created: (later) => ({ effect: 'volume-forgotten', detail: describeVolume(later) }),
  changed: volumeChange,
  replaced: volumeChange,
};

const attachmentChange =
  (verb: string) =>
  ({ spec }: VolumeAttachment): Finding => ({
    effect: 'attachment-changed',
    detail: `${spec.source.persistentVolumeName ?? 'an inline volume'} was ${verb} ${spec.nodeName}`,
  });

const attachment: Rules<VolumeAttachment> = {
  deleted: attachmentChange('detached from'),
  created: attachmentChange('attached to'),
  replaced: () => false,
};

const returning = (old: KubeObject): Finding | false =>
  !isTerminating(old) && !hasController(old) && { effect: 'work-returns', detail: 'deleted', kubectl: DELETE };
const forgotten = (later: KubeObject): Finding | false => !hasController(later) && { effect: 'work-forgotten' };
const suspended = (old: Job | CronJob, later: Job | CronJob): Finding | false =>
  !old.spec.suspend && later.spec.suspend === true && { effect: 'work-returns', detail: 'suspended', kubectl: SUSPEND };
const repeating = (detail: string): Finding => ({ effect: 'work-repeats', detail, kubectl: DELETE });
/** Reports whether a Job has work left. */
export const isOpen = (old: Job): boolean => endOfJob(old) === undefined && !isTerminating(old);

const job: Rules<Job> = {
  deleted: (old, last) => isOpen(old) && repeating(endOfJob(last) ?? 'deleted'),
  created: (later) => ({ effect: 'work-forgotten', detail: endOfJob(later) }),
  changed: (old, later) =>
    isOpen(old) && (hasProgressed(old, later) ? repeating(endOfJob(later) ?? 'partly done') : suspended(old, later)),
  alone: (old) => isOpen(old) && { effect: 'work-unfinished', kubectl: DELETE },
};

function scheduleChange(old: CronJob, later: CronJob): Finding | false {
  const { lastScheduleTime } = later.status;
  const hasRun = (lastScheduleTime ?? '') > (old.status.lastScheduleTime ?? '');
  const kubectl = patching({ status: { lastScheduleTime } }, '--subresource=status');
  return suspended(old, later) || (hasRun && { effect: 'work-repeats', detail: `at ${lastScheduleTime}`, kubectl });
}

const cronJob: Rules<CronJob> = {
  deleted: returning,
  created: forgotten,
  changed: scheduleChange,
  replaced: scheduleChange,
  alone: (old) => !old.spec.suspend && { effect: 'work-unfinished', kubectl: SUSPEND },
};

const isPendingWork = (old: Pod): boolean => runsOnce(old) && !isTerminating(old);

const pod: Rules<Pod> = {
  deleted: (old) => (isPendingWork(old) ? repeating('deleted') : !hasEnded(old) && returning(old)),
  created: (later) =>
    !hasEnded(later) &&
    (forgotten(later) || (!!later.spec.nodeName && { effect: 'pod-replaced', detail: `on ${later.spec.nodeName}` })),
  changed: (old, later) => isPendingWork(old) && hasEnded(later) && repeating(later.status.phase ?? ''),
  alone: (old) => isPendingWork(old) && { effect: 'work-unfinished', kubectl: DELETE },
};

const scaledToZero = (old: Deployment, later: Deployment): Finding | false =>
  later.spec.replicas === 0 &&
  old.spec.replicas !== 0 &&
  !hasController(old) && { effect: 'work-returns', detail: 'scaled to 0', kubectl: ['scale', '--replicas=0'] };

const workload: Rules<Deployment> = {
  deleted: returning,
  created: forgotten,
  changed: scaledToZero,
  replaced: scaledToZero,
};

/** Labels select a namespace's level of Pod security, and the policies and webhooks that apply to it. */
const relabeled = (old: KubeObject, later: KubeObject): Finding | false =>
  !sameJson(old.metadata?.labels, later.metadata?.labels) && { effect: 'access-changed', detail: 'other labels' };
const namespace: Rules = {
  deleted: (old) => !isTerminating(old) && { effect: 'namespace-returns' },
  created: () => ({ effect: 'namespace-forgotten' }),
  changed: relabeled,
  replaced: relabeled,
};

/** Operators write the status themselves, but take their orders from labels and annotations too. */
function customChange(old: KubeObject, later: KubeObject): Finding | false {
  const fields = Object.keys({ ...old, ...later }).filter((key) => !['apiVersion', 'metadata', 'status'].includes(key));
  const changed = [
    ...fields.filter((field) => !sameJson(old[field], later[field])),
    ...(['labels', 'annotations', 'finalizers', 'ownerReferences', 'deletionTimestamp'] as const).filter(
      (field) => !sameJson(old.metadata?.[field], later.metadata?.[field]),
    ),
  ];
  return changed.length > 0 && { effect: 'custom-changed', detail: changed.join(', ') };
}

/** The rules of all custom resources. They advise no command, because an operator may react to it by destroying data. */
export const CUSTOM_RULES: Rules = {
  deleted: (old) => !isTerminating(old) && { effect: 'custom-returns' },
  created: () => ({ effect: 'custom-forgotten' }),
  changed: customChange,
  replaced: () => ({ effect: 'custom-changed', detail: 'replaced' }),
  unread: {
    forgotten: { effect: 'custom-forgotten' },
    returned: { effect: 'custom-returns' },
    changed: { effect: 'custom-changed' },
  },
};

const crd: Rules = {
  ...CUSTOM_RULES,
  created: () => ({ effect: 'crd-forgotten' }),
  unread: { ...CUSTOM_RULES.unread, forgotten: { effect: 'crd-forgotten' } },
};

/** Controllers derive the other taints from a node's conditions. */
const ownTaints = ({ spec: { taints = [] } }: Node): string =>
  taints
    .filter(({ key }) => !key.startsWith('node.kubernetes.io/') || key.endsWith('/out-of-service'))
    .map(({ key, effect }) => `${key}:${effect}`)
    .sort()
    .join(' ');

const node: Rules<Node> = {
  deleted: () => ({ effect: 'node-returns', kubectl: DELETE }),
  created: () => ({ effect: 'node-forgotten' }),
  replaced: () => ({ effect: 'node-changed', detail: 'joined again' }),
  changed(old, later) {
    const verb = later.spec.unschedulable ? 'cordon' : 'uncordon';
    const isSwitched = !old.spec.unschedulable !== !later.spec.unschedulable;
    const changes = [
      isSwitched && `${verb}ed`,
      ownTaints(old) !== ownTaints(later) && `later taints: ${ownTaints(later) || 'none'}`,
      !sameJson(old.metadata.labels, later.metadata.labels) && 'other labels',
    ];
    const detail = changes.filter(Boolean).join(', ');
    return detail !== '' && { effect: 'node-changed', detail, kubectl: isSwitched ? [verb] : undefined };
  },
};

/** Returns the rules of a kind whose `fields` restrict access. */
function restricting(...fields: readonly string[]): Rules {
  const changed = (old: KubeObject, later: KubeObject): Finding | false =>
    fields.some((field) => !sameJson(old[field], later[field])) && { effect: 'access-changed' };
  const deleted = (): Finding => ({ effect: 'policy-returns', kubectl: DELETE });
  return { created: () => ({ effect: 'access-forgotten' }), deleted, changed, replaced: changed };
}

const REGRANTED: Finding = { effect: 'access-returns', kubectl: DELETE };
const granting = (...fields: readonly string[]): Rules => ({ ...restricting(...fields), deleted: () => REGRANTED });

const TOKEN_TYPES = ['kubernetes.io/service-account-token', 'bootstrap.kubernetes.io/token'];
/** Reports whether the API server accepts the token in a Secret only while that Secret exists. */
export const isToken = ({ type = '' }: Secret): boolean => TOKEN_TYPES.includes(type);
const isHelmRecord = ({ type }: Secret): boolean => type === 'helm.sh/release.v1';
const secretChange = (old: Secret, later: Secret): Finding | false =>
  !isHelmRecord(old) && !sameJson(old.data, later.data) && { effect: 'access-changed' };

const secret: Rules<Secret> = {
  deleted: (old) => isToken(old) && { ...REGRANTED, detail: 'a token' },
  created: (later) =>
    isToken(later)
      ? { effect: 'access-forgotten', detail: 'a token' }
      : !isHelmRecord(later) && { effect: 'secret-forgotten' },
  changed: secretChange,
  replaced: secretChange,
  unread: { forgotten: { effect: 'secret-forgotten' } },
};

/** The built-in kinds that are judged, in that order. The numerous ones are last, because the comparison has a deadline. */
export const RULES: ReadonlyMap<Kind, Rules> = new Map<Kind, Rules>([
  ['PersistentVolume', volume],
  ['PersistentVolumeClaim', {}], // for `endangered.ts`
  ['VolumeAttachment', attachment],
  ['Node', node],
  ['Namespace', namespace],
  ['CustomResourceDefinition', crd],
  ['ClusterRoleBinding', granting('subjects', 'roleRef')],
  ['RoleBinding', granting('subjects', 'roleRef')],
  ['ClusterRole', granting('rules')],
  ['Role', granting('rules')],
  // Tokens name their account's UID, so replacing the account revokes them.
  ['ServiceAccount', { ...granting(), replaced: () => ({ ...REGRANTED, detail: 'replaced' }) }],
  ['NetworkPolicy', restricting('spec')],
  ['ValidatingAdmissionPolicy', restricting('spec')],
  ['ValidatingAdmissionPolicyBinding', restricting('spec')],
  ['ValidatingWebhookConfiguration', restricting('webhooks')],
  ['MutatingAdmissionPolicy', restricting('spec')],
  ['MutatingAdmissionPolicyBinding', restricting('spec')],
  ['MutatingWebhookConfiguration', restricting('webhooks')],
  ['CronJob', cronJob],
  ['Job', job],
  ['StatefulSet', workload],
  ['Deployment', workload],
  ['DaemonSet', workload],
  ['ReplicationController', workload],
  ['ReplicaSet', workload],
  ['Secret', secret],
  ['Pod', pod],
]);

/** An object at the point, and its last known state in a later history. */
export interface Difference<T = KubeObject> {
  readonly old: T | undefined;
  readonly last: T;
  readonly isDeleted: boolean;
}

/** Returns the effects of going back on one object. */
export function judge(rules: Rules, { old, last, isDeleted }: Difference): readonly Finding[] {
  const apply = () => {
    if (old === undefined) return [rules.created?.(last)];
    const isSame = old.metadata?.uid === last.metadata?.uid;
    if (isDeleted) return [rules.deleted?.(old, isSame ? last : old)];
    if (isSame) return [rules.changed?.(old, last)];
    return rules.replaced ? [rules.replaced(old, last)] : [rules.deleted?.(old, old), rules.created?.(last)];
  };
  return apply().flatMap((finding) => finding || []);
}
