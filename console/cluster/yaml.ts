import { stringify } from 'yaml';
import { lineDiff } from '../../kube-client/objects/line-diff.ts';
import { masked } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import type { DiffLine } from '../page/contract.ts';

/** Formats an object as kubectl does: with sorted keys, and without managedFields, which the history shows. */
export function yamlOf({ metadata: { managedFields: _, ...metadata }, ...rest }: StoredObject): string {
  // YAML 1.1 quotes words such as `on` and `no`, which Kubernetes reads as booleans.
  const options = { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false, sortMapEntries: true } as const;
  return stringify({ metadata, ...rest }, options);
}

/**
 * Returns the diff of two versions, without the fields that change in every version. An undefined version did not exist.
 * A Secret's values are masked unless `reveals` is set.
 */
export function diffOf(
  before: StoredObject | undefined,
  after: StoredObject | undefined,
  { reveals = false, withStatus = false } = {},
): readonly DiffLine[] {
  const textOf = (object: StoredObject | undefined, base?: StoredObject): string => {
    if (object === undefined) return '';
    const { metadata, status, ...rest } = reveals ? object : masked(object, base);
    const { resourceVersion: _, generation: __, ...kept } = metadata;
    return yamlOf({ metadata: kept, ...rest, ...(withStatus && { status }) });
  };
  return lineDiff(textOf(before), textOf(after, before));
}
