import { isUtf8 } from 'node:buffer';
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

/** Returns the decoded values of a Secret as a YAML comment, or '' for any other object. */
export function decodedValuesOf({ apiVersion, kind, data }: StoredObject): string {
  if (apiVersion !== 'v1' || kind !== 'Secret' || !data) return '';
  const values = Object.entries(data).map(([key, text]) => {
    const bytes = Buffer.from(String(text), 'base64');
    return [key, isUtf8(bytes) ? bytes.toString() : `(${bytes.length} bytes that are not text)`];
  });
  return `${stringify({ 'data, decoded': Object.fromEntries(values) }, { lineWidth: 0 }).replace(/^(?=.)/gm, '# ')}\n`;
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
