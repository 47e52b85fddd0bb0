/** What a recording leaves out. */

import { findKind, type KindNames } from '../../kube-client/kind-names.ts';
import { isCopy, isSecret } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { ALL, type Omissions, VALUES_OMITTED } from './format.ts';

/** A shorter value may be in an annotation by chance. */
const MIN_COPY = 5;

const decoded = (base64: string): string => Buffer.from(base64, 'base64').toString().trim();

/** Returns the name that stands for all resources of a group. */
export const wholeGroup = (group: string): string => `${ALL}.${group}`;

export const isNamedBy = (kind: KindNames, text: string): boolean =>
  text === wholeGroup(kind.group) || findKind([kind], text) !== undefined;

export const isOmitted = (kind: KindNames, { resources }: Omissions): boolean =>
  resources.some((text) => isNamedBy(kind, text));

/** Returns an object as it is recorded, or undefined if it is left out. */
export function recordedForm(object: StoredObject, omissions: Omissions): StoredObject | undefined {
  if (omissions.namespaces.includes(object.metadata.namespace ?? '')) return undefined;
  return omissions.secretValues && isSecret(object) ? withoutValues(object) : object;
}

/** Keeps the names of the values. */
function withoutValues(object: StoredObject): StoredObject {
  const values = Object.values(object['data'] ?? {}).flatMap((value) => [String(value), decoded(String(value))]);
  const repeats = (text: string): boolean => values.some((value) => value.length >= MIN_COPY && text.includes(value));
  const all = Object.entries(object.metadata['annotations'] ?? {});
  const kept = all.filter(([name, text]) => !isCopy(name, text) && !repeats(String(text)));
  const annotations = { ...Object.fromEntries(kept), [VALUES_OMITTED]: 'true' };
  const emptied = ['data', 'binaryData'].flatMap((field) =>
    object[field] ? [[field, Object.fromEntries(Object.keys(object[field]).map((name) => [name, '']))]] : [],
  );
  return { ...object, ...Object.fromEntries(emptied), metadata: { ...object.metadata, annotations } };
}

/** Returns a phrase such as `the namespace ci and the values of Secrets`, or '' for nothing. */
export function describeOmissions({ namespaces, resources, secretValues }: Omissions): string {
  const parts = [
    ...namespaces.map((name) => `the namespace ${name}`),
    ...resources,
    ...(secretValues ? ['the values of Secrets'] : []),
  ];
  return parts.length === 0 ? '' : new Intl.ListFormat('en').format(parts);
}
