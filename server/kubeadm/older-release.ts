/** The stored objects as kubeadm's release reads them on the way back, if that is older than the cluster's. */

import { type ControllerRevision, controllerRevisions } from '../../apiserver/api/apps/controller-revision.ts';
import { statefulSet } from '../../apiserver/api/apps/stateful-set.ts';
import { findFields, shapeSearch } from '../../apiserver/api/gates/fields.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { groupResource } from '../../apiserver/registry/object-meta.ts';
import { bytesForStore } from '../../apiserver/registry/stored-form.ts';
import { readStoredObject } from '../../apiserver/registry/stored-object.ts';
import { isEnvelope } from '../../apiserver/scheme/envelope.ts';
import { type Features, featuresOf, isAvailable } from '../../apiserver/scheme/features.ts';
import { isObject, type JsonObject, type KubeObject } from '../../apiserver/scheme/json.ts';
import { minorOf, RELEASES } from '../../apiserver/scheme/releases.ts';
import type { Schema } from '../../apiserver/scheme/schema.ts';
import { type UnservedField, unservedFields } from '../../apiserver/scheme/served-shapes.ts';
import { resourcePrefix } from '../../apiserver/store/keys.ts';
import { ObjectStore } from '../../apiserver/store/object-store.ts';
import { checkStore } from '../../apiserver/store-check/check-store.ts';
import { type CheckOptions, decrypted, unreadableText } from '../../apiserver/store-check/stored-resources.ts';
import { createFailure } from '../../config/usage-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { nodeClock } from '../../io/node/clock.ts';
import type { KeyValue } from '../../proto/gen/etcd.ts';
import { ADOPT_LIMITS } from './limits.ts';
import { valuesIn } from './stored-values.ts';

/** A store, and the release that is going to read it. */
export interface OlderReader extends CheckOptions {
  readonly minor: number;
  readonly print: (line: string) => void;
}

/** What 1.34 has added. The shapes do not say it, because Keelson serves no older release. */
const NEW_IN_1_34 = {
  fields: ['extendedResourceClaimStatus', 'fileKeyRef', 'hostnameOverride', 'podCertificate', 'restartPolicyRules'],
  /** 1.33 has these only in beta versions. */
  kinds: /^(?:resource\.k8s\.io\/|storage\.k8s\.io\/volumeattributesclasses$)/,
};
/** The places at which 1.33 writes `creationTimestamp: null` into a revision. */
const TEMPLATE_METADATA = [
  'spec.template.metadata',
  'spec.template.spec.volumes.ephemeral.volumeClaimTemplate.metadata',
];

const searchGated = shapeSearch(({ gate }) => gate !== undefined);
const featuresAt = (minor: number): Features =>
  featuresOf(RELEASES.findLast((one) => minorOf(one) <= minor) ?? RELEASES[0]);

/** Returns the fields of a built-in object that a release drops when it reads the object. */
function findUnknown(object: JsonObject, schema: Schema, minor: number): readonly UnservedField[] {
  const unnamed = (minor < 34 ? searchGated(schema) : [])
    .filter(([path]) => NEW_IN_1_34.fields.includes(path.slice(path.lastIndexOf('.') + 1)))
    .flatMap(([path]) => findFields(object, path))
    .map((found) => ({ ...found, isUnset: false }));
  return [...unservedFields(object, schema, featuresAt(minor)), ...unnamed];
}

const knowsKind = ({ group, plural, availability = {} }: ResourceDefinition, minor: number): boolean =>
  isAvailable({ ...featuresAt(minor), disabledGates: [] }, availability) &&
  (minor >= 34 || !NEW_IN_1_34.kinds.test(`${group}/${plural}`));

/** Returns a clause for each object that the release cannot read, or reads only in part. Errors: StoreError. */
export async function findLosses(kv: KvClient, reader: OlderReader): Promise<readonly string[]> {
  const { minor } = reader;
  const { findings } = await checkStore(valuesIn(kv), reader, ([definition], value) => {
    // Protobuf is what the kube-apiserver has left.
    if (!definition.builtIn || isEnvelope(value)) return undefined;
    if (!knowsKind(definition, minor)) return { problem: 'changed', reason: 'cannot read it' };
    const unknown = findUnknown(readStoredObject(definition, value).object, definition.schema, minor);
    const names = new Set(unknown.flatMap(({ name, isUnset }) => (isUnset ? [] : name)));
    return names.size === 0 ? undefined : { problem: 'changed', reason: `drops ${[...names].join(', ')}` };
  });
  const losses = findings.filter(({ problem }) => problem === 'changed');
  const { listedLosses } = ADOPT_LIMITS;
  const listed = losses.slice(0, listedLosses).map(({ key, reason }) => `${key}: Kubernetes 1.${minor} ${reason}`);
  const more = losses.length - listed.length;
  return more === 0 ? listed : [...listed, `${more} more objects have such differences`];
}

/**
 * Runs `save` while the revisions of StatefulSets and DaemonSets have the bytes that the release computes from their
 * templates. Its controllers take any other revision for an old one, and replace the Pods. No API server may run.
 * Errors: StoreError, ExitError, and those of `save`.
 */
export async function withOlderRevisions<T>(kv: KvClient, reader: OlderReader, save: () => Promise<T>): Promise<T> {
  const store = new ObjectStore(kv, { ...reader, clock: nodeClock });
  const call = { resource: groupResource(controllerRevisions) };
  const write = async (key: string, value: Buffer, expected: number): Promise<number> => {
    const result = await store.update(key, value, expected, 0, call).catch((error: Error) => error);
    if ('revision' in result) return result.revision;
    const why = result instanceof Error ? result.message : 'it has changed';
    throw createFailure(`cannot write ${key}: ${why}; run this command again`);
  };
  const undo: (() => Promise<unknown>)[] = [];
  let count = 0;
  try {
    for await (const stored of valuesIn(kv)(resourcePrefix(reader.prefix, controllerRevisions))) {
      const { value, object } = (await readRevision(stored, reader)) ?? {};
      if (value === undefined || object === undefined) continue;
      const change = convertRevision(object as ControllerRevision, reader.minor);
      if (change === undefined) continue;
      const revision = await write(stored.key, bytesForStore(controllerRevisions, object), stored.modRevision);
      // The export may be undone, and Keelson's controllers ignore null times but not a missing field.
      if (change === 'fields') undo.push(() => write(stored.key, value, revision));
      count++;
    }
    if (count > 0)
      reader.print(`converted ${count} revisions for 1.${reader.minor}, so that no StatefulSet or DaemonSet rolls out`);
    return await save();
  } finally {
    for (const restore of undo) await restore();
  }
}

/**
 * Reads a ControllerRevision, or prints a warning and returns undefined. An unreadable one must not prevent the return
 * to kubeadm.
 */
async function readRevision(
  stored: KeyValue,
  reader: OlderReader,
): Promise<{ readonly value: Buffer; readonly object: KubeObject } | undefined> {
  try {
    const value = await decrypted(controllerRevisions, stored, reader);
    return { value, object: readStoredObject(controllerRevisions, value).object };
  } catch (error) {
    reader.print(`${stored.key}: ${unreadableText(error)}; its workload may roll out`);
    return undefined;
  }
}

/** Changes a revision in place, and returns the greatest change, if there is one. */
function convertRevision({ metadata, data }: ControllerRevision, minor: number): 'fields' | 'times' | undefined {
  const isWorkloads = metadata.ownerReferences?.some(
    ({ apiVersion, kind }) => apiVersion.startsWith('apps/') && ['StatefulSet', 'DaemonSet'].includes(kind),
  );
  if (!isWorkloads || !isObject(data)) return undefined;
  // The data is a patch of the workload, and both kinds have their template at the same place.
  const unknown = findUnknown(data, statefulSet, minor);
  for (const { parent, name } of unknown) delete parent[name];
  const untimed = (minor < 34 ? TEMPLATE_METADATA : [])
    .flatMap((path) => findFields(data, path))
    .flatMap(({ value }) => (isObject(value) && value['creationTimestamp'] === undefined ? [value] : []));
  for (const templateMetadata of untimed) templateMetadata['creationTimestamp'] = null;
  if (unknown.length > 0) return 'fields';
  return untimed.length > 0 ? 'times' : undefined;
}
