import { once } from 'node:events';
import { resolve } from 'node:path';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { groupResource, metaOf } from '../../apiserver/registry/object-meta.ts';
import { decodeUnconverted } from '../../apiserver/registry/stored-form.ts';
import { writeJson } from '../../apiserver/scheme/exact-json.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { yaml } from '../../apiserver/scheme/yaml-library.ts';
import { adviseOnKeys } from '../../apiserver/store/encryption/transformer.ts';
import { parseObjectPath, resourcePrefix } from '../../apiserver/store/keys.ts';
import {
  type CheckOptions,
  decrypted,
  resourceAt,
  storedResources,
  unreadableText,
} from '../../apiserver/store-check/stored-resources.ts';
import { counted } from '../../base/counted.ts';
import { printable } from '../../base/printable.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import type { Flags } from '../../config/values.ts';
import { resourceText } from '../../history/reports.ts';
import { DiskError } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { findKind } from '../../kube-client/kind-names.ts';
import type { KeyValue } from '../../proto/gen/etcd.ts';
import { whileWaiting } from '../../server/archive/progress.ts';
import { type CurrentValues, currentValues } from '../../storage/etcd-file/current-values.ts';
import { EtcdFileError } from '../../storage/etcd-file/etcd-file-error.ts';
import type { STORED_DATA_FLAGS } from '../flags/check-store-flags.ts';
import { storedDataOf } from '../flags/stored-data.ts';
import { columns } from '../run/columns.ts';
import { splitName } from './names.ts';

export interface InspectOptions {
  readonly namespace?: string;
  readonly output: 'text' | 'yaml' | 'json';
}

type Selection = InspectOptions & CheckOptions & { readonly kind?: string; readonly name?: string | undefined };

interface Found {
  readonly definition: ResourceDefinition;
  readonly namespace: string;
  readonly name: string;
  readonly stored: KeyValue;
}

/** Prints the selected objects of a snapshot file. Errors: UsageError; ExitError after the readable objects. */
export async function inspectSnapshot(
  path: string,
  {
    words,
    flags,
    ...options
  }: InspectOptions & { readonly words: readonly string[]; readonly flags: Flags<typeof STORED_DATA_FLAGS> },
): Promise<void> {
  const selection: Selection = {
    ...options,
    ...(words.length > 0 && splitName(words)),
    ...storedDataOf(flags),
  };
  const problems = new Map<string, number>();
  const report = (problem: string): void => void problems.set(problem, (problems.get(problem) ?? 0) + 1);
  const selected = withValues(resolve(path), async (values) => ({
    found: await select(values, selection, report),
    revision: values.revision,
  }));
  const { found, revision } = await whileWaiting('Reading the snapshot', selected);
  const { kind, name, output } = selection;
  if (name !== undefined && found.length === 0) throw new ExitError(EXIT.failure, `${kind}/${name} is not in ${path}`);
  if (output === 'text') await write(`${kind === undefined ? summaryText(found, revision) : namesText(found)}\n`);
  else
    await writeObjects(decoded(found, selection, report), { output, isList: name === undefined || found.length > 1 });
  if (problems.size === 0) return;
  const texts = [...problems].map(([problem, count]) => `${problem} (${counted(count, 'object')})`);
  throw new ExitError(EXIT.failure, printable(`not shown in full: ${texts.join('; ')}`));
}

async function withValues<T>(path: string, work: (values: CurrentValues) => Promise<T>): Promise<T> {
  try {
    const file = await nodeDisk.open(path, 'read');
    try {
      return await work(await currentValues(file));
    } finally {
      await file.close();
    }
  } catch (error) {
    if (error instanceof EtcdFileError) throw new UsageError(error.in(path).message);
    throw error instanceof DiskError ? new UsageError(error.message, { cause: error }) : error;
  }
}

/** Returns the selected values in key order. The text formats need no content, and keep none. */
async function select(
  values: CurrentValues,
  selection: Selection,
  report: (problem: string) => void,
): Promise<Found[]> {
  const { prefix, kind, output } = selection;
  const resources = await storedResources(values.under, selection);
  const wanted =
    kind === undefined
      ? undefined
      : findKind(
          [...resources.values()].map(([storage]) => storage),
          kind,
        );
  if (kind !== undefined && wanted === undefined)
    throw new UsageError(`neither a built-in kind nor a readable CRD in the snapshot has the name "${kind}"`);
  const found: Found[] = [];
  for await (const stored of values.under(wanted === undefined ? `${prefix}/` : resourcePrefix(prefix, wanted))) {
    const versions = resourceAt(resources, stored.key.slice(prefix.length + 1));
    if (typeof versions === 'string') report(versions);
    if (typeof versions !== 'object') continue;
    const [definition] = versions;
    const { namespace, name } = parseObjectPath(
      definition,
      stored.key.slice(resourcePrefix(prefix, definition).length),
    );
    const isInPlace = [undefined, namespace].includes(selection.namespace) || wanted?.scope === 'Cluster';
    if (!isInPlace || (selection.name ?? name) !== name) continue;
    const value = output === 'text' ? new Uint8Array() : stored.value.slice();
    found.push({ definition, namespace, name, stored: { ...stored, value } });
  }
  return found.sort((a, b) => (a.stored.key < b.stored.key ? -1 : 1));
}

async function* decoded(
  found: readonly Found[],
  selection: Selection,
  report: (problem: string) => void,
): AsyncGenerator<KubeObject> {
  for (const { definition, stored } of found) {
    const resource = resourceText(groupResource(definition));
    try {
      const { object, unknown } = decodeUnconverted(definition, await decrypted(definition, stored, selection));
      if (unknown.length > 0) report(`${resource}: fields that this version does not know are left out`);
      metaOf(object).resourceVersion = String(stored.modRevision);
      yield object;
    } catch (error) {
      const advice = adviseOnKeys(error);
      const hint = advice === undefined ? '' : `, ${advice}`;
      report(`${resource}: ${unreadableText(error)}${hint}`);
    }
  }
}

/** Writes one object, or a List as kubectl does, an item at a time. */
async function writeObjects(
  objects: AsyncIterable<KubeObject>,
  { output, isList }: { readonly output: 'yaml' | 'json'; readonly isList: boolean },
): Promise<void> {
  // YAML 1.1 quotes words such as `on` and `no`, which Kubernetes reads as booleans.
  const style = {
    version: '1.1',
    lineWidth: 0,
    aliasDuplicateObjects: false,
    sortMapEntries: true,
    indentSeq: false,
  } as const;
  const isYaml = output === 'yaml';
  let count = 0;
  if (isList)
    await write(isYaml ? 'apiVersion: v1\nkind: List\nitems:' : '{"apiVersion": "v1", "kind": "List", "items": [');
  for await (const object of objects) {
    const separator = !isList ? '' : count === 0 ? '\n' : isYaml ? '' : ',\n';
    await write(separator + (isYaml ? yaml().stringify(isList ? [object] : object, style) : writeJson(object, 2)));
    count++;
  }
  if (isYaml) await write(isList && count === 0 ? ' []\n' : '');
  else await write(isList ? '\n]}\n' : '\n');
}

function summaryText(found: readonly Found[], revision: number): string {
  if (found.length === 0) return `No objects at revision ${revision}. Are --etcd-prefix and --namespace right?`;
  const counts = new Map<ResourceDefinition, number>();
  for (const { definition } of found) counts.set(definition, (counts.get(definition) ?? 0) + 1);
  const rows = [...counts].map(([one, count]) =>
    [resourceText(groupResource(one)), one.kind, String(count)].map(printable),
  );
  return `${columns([['RESOURCE', 'KIND', 'OBJECTS'], ...rows])}\n${found.length} objects at revision ${revision}.`;
}

function namesText(found: readonly Found[]): string {
  const rows = found.map(({ namespace, name, stored }) =>
    [namespace || '-', name, String(stored.modRevision)].map(printable),
  );
  return rows.length === 0 ? 'No objects.' : columns([['NAMESPACE', 'NAME', 'REVISION'], ...rows]);
}

async function write(text: string): Promise<void> {
  if (!process.stdout.write(text)) await once(process.stdout, 'drain');
}
