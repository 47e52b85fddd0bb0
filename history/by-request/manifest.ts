/** The form in which an archived object is created, and what must be written after that. */

import type { CronJob } from '../../apiserver/api/batch/cron-job.ts';
import type { Job } from '../../apiserver/api/batch/job.ts';
import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import type { ApiError } from '../../apiserver/errors.ts';
import { sameJson } from '../../apiserver/patch/json-patch.ts';
import { copyObject, metaOf } from '../../apiserver/registry/object-meta.ts';
import { isObject, type JsonObject, type KubeObject } from '../../apiserver/scheme/json.ts';
import type { KnownKind } from '../../apiserver/scheme/known-kinds.ts';
import { changesBetween } from '../../kube-client/objects/changes.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { endOfJob } from '../forecast/finished-work.ts';
import { isKind } from '../objects.ts';
import { contentOf } from '../revert/undo.ts';
import { accountOf, type Item, UNFINISHED } from '../undelete/item.ts';
import { REQUEST_LIMITS } from './limits.ts';
import { addFormerUid } from './uids.ts';

const JOB_LABELS = ['controller-uid', 'batch.kubernetes.io/controller-uid'];
const BINDING = ['pv.kubernetes.io/bind-completed', 'pv.kubernetes.io/bound-by-controller'];
const PROVISIONING = [
  'volume.kubernetes.io/selected-node',
  'volume.kubernetes.io/storage-provisioner',
  'volume.beta.kubernetes.io/storage-provisioner',
];

function remove(map: Record<string, string> | undefined, names: readonly string[]): void {
  for (const name of names) delete map?.[name];
}

const RULES: Partial<Record<KnownKind['kind'], (object: never, item: Item) => void>> = {
  Job: ({ metadata, spec }: Job) => {
    if (spec.manualSelector) return;
    delete spec.selector;
    // A Job without labels gets those of its template, with the new UID.
    if (sameJson(metadata.labels, spec.template.metadata?.labels)) delete metadata.labels;
    for (const { labels } of [metadata, spec.template.metadata ?? {}]) remove(labels, JOB_LABELS);
  },
  // A claim that is marked as bound while its volume names another UID is lost for good.
  PersistentVolumeClaim: ({ metadata, spec }: PersistentVolumeClaim) =>
    remove(metadata.annotations, spec.volumeName ? BINDING : [...BINDING, ...PROVISIONING]),
  // A released volume keeps its reference, or a new claim of that name would get its data.
  PersistentVolume: ({ spec }: PersistentVolume, { object }) => {
    if ((object as PersistentVolume).status.phase === 'Released') return;
    delete spec.claimRef?.uid;
    delete spec.claimRef?.resourceVersion;
  },
  Pod: ({ spec }: Pod, { object }) => {
    delete spec.ephemeralContainers;
    if (!JSON.stringify(object.metadata?.managedFields ?? []).includes('"f:nodeName"')) delete spec.nodeName;
  },
  Secret: (secret: KubeObject, item) => {
    if (accountOf(item, secret) !== undefined) delete secret['data'];
  },
};

/** Without its status, a Job or CronJob would repeat work. */
export const isSuspendedAtFirst = (item: Item): boolean =>
  isKind(item, 'Job', 'CronJob') && statusOf(item) !== undefined;

/** Returns the body of an item's creation, without owners. */
export function manifestOf(item: Item): KubeObject {
  const object = copyObject(item.object);
  const { name, namespace, generateName, labels, annotations: old, finalizers } = metaOf(object);
  const { [UNFINISHED]: _, ...annotations } = old ?? {};
  object.metadata = { name: name ?? item.name, annotations };
  Object.assign(object.metadata, namespace && { namespace }, generateName && { generateName });
  Object.assign(object.metadata, labels && { labels }, finalizers && { finalizers });
  addFormerUid(object, item.uid);
  if (item.definition.builtIn) {
    delete object['status'];
    if (isSuspendedAtFirst(item)) (object as Job | CronJob).spec.suspend = true;
    RULES[item.definition.kind as KnownKind['kind']]?.(object as never, item);
  }
  return object;
}

/**
 * Returns the status that is written back: that of a custom resource, and the progress of a Job or CronJob. The built-in
 * controllers derive every other one again.
 */
export function statusOf(item: Item): JsonObject | undefined {
  const { definition, object } = item;
  if (isKind(item, 'Job')) {
    const job = object as Job;
    if (endOfJob(job) !== undefined) return job.status;
    const { succeeded, completedIndexes } = job.status;
    return succeeded ? { succeeded, ...(completedIndexes && { completedIndexes }) } : undefined;
  }
  const { status } = object;
  if (isKind(item, 'CronJob')) return isObject(status) && Object.keys(status).length > 0 ? status : undefined;
  const isSeparate = !definition.builtIn && definition.subresources.some(({ name }) => name === 'status');
  return isSeparate && isObject(status) ? status : undefined;
}

/** Returns the manager whose creation gives an item its field managers back, if it had only that one. */
export function soleManagerOf({ object }: Item): string | undefined {
  const [only, other] = (object.metadata?.managedFields ?? []).filter(({ subresource }) => subresource !== 'status');
  return other === undefined && only?.operation === 'Update' && !only.subresource ? only.manager : undefined;
}

/** Removes the addresses and ports of a Service that the cluster has rejected. Reports whether it had any. */
export function releaseRejected({ spec }: Service, { code, details }: ApiError): boolean {
  const fields = (details?.causes ?? []).map(({ field }) => field ?? '');
  const before = JSON.stringify(spec);
  if (spec.clusterIP !== 'None' && fields.some((field) => field.startsWith('spec.clusterIP'))) {
    delete spec.clusterIP;
    delete spec.clusterIPs;
  }
  for (const [i, port] of (spec.ports ?? []).entries())
    if (fields.includes(`spec.ports[${i}].nodePort`)) delete port.nodePort;
  // kube-apiserver reports a taken port of this field as an internal error.
  if (code === 500 || fields.includes('spec.healthCheckNodePort')) delete spec.healthCheckNodePort;
  return JSON.stringify(spec) !== before;
}

/** Returns a note on the fields that the cluster has changed in a manifest, as mutating webhooks do. */
export function admissionNote(item: Item, sent: KubeObject, stored: KubeObject): string | undefined {
  const before = contentOf(sent);
  const after = contentOf(stored);
  if (sameJson(before, after)) return undefined;
  // The server fills in what `RULES` and `releaseRejected` have removed.
  const isCompleted = isKind(item, 'Job', 'Service', 'PersistentVolumeClaim') || accountOf(item, sent) !== undefined;
  const paths = changesBetween(before as StoredObject, after as StoredObject)
    .filter((change) => change.before !== undefined || !isCompleted)
    .map(({ path }) => path);
  const more = paths.length > REQUEST_LIMITS.named ? ' and more' : '';
  return paths.length === 0 ? undefined : `admission changes ${paths.slice(0, REQUEST_LIMITS.named).join(', ')}${more}`;
}
