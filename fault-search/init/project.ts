import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { UsageError } from '../../config/usage-error.ts';
import { groupOf, nameOf, ofKind, renderManifests } from '../pod/manifests.ts';
import { type Json, type JsonObject, objectsAt, textAt, valueAt } from '../state/entry.ts';
import { parseLeniently, readExamples } from './examples.ts';
import { itemsOf, withValue } from './values.ts';
import { RANKS, type Variation, variationsOf } from './variations.ts';

/** A file of manifests. Its path is relative to the project. */
export interface ManifestFile {
  readonly path: string;
  readonly objects: readonly JsonObject[];
}

/** A custom resource that a project provides as an example. */
export interface Sample {
  readonly file: ManifestFile;
  /** The object in the file, and the one to create. They differ if it names a node. */
  readonly written: JsonObject;
  readonly object: JsonObject;
  readonly definition: JsonObject;
  readonly schema: Json | undefined;
  readonly variations: readonly Variation[];
}

/** What an operator's repository contains. */
export interface Project {
  /** The paths of the manifests that install the operator, and their contents. */
  readonly deploy: readonly string[];
  readonly objects: readonly JsonObject[];
  readonly files: readonly ManifestFile[];
  /** The most suitable one is first. */
  readonly samples: readonly [Sample, ...Sample[]];
}

const CRD = 'CustomResourceDefinition';
/** The top-level folders that are searched first, and the depth of a search. */
const FOLDERS =
  /^(?:config|deploy|deployments?|manifests?|artifacts|install|dist|k8s|kubernetes|crds?|examples?|samples?|docs|charts?|helm|ya?mls?)$/;
const MAX_DEPTH = 6;

interface GivenPaths {
  readonly deploy: readonly string[];
  readonly sample: string | undefined;
}

/** Finds the manifests and samples of a project, unless they are given. Errors: UsageError. */
export function readProject(directory: string, given: GivenPaths): Promise<Project> {
  // The other folders come last, because those of tests have many samples that are meant to fail.
  return readFolders(directory, FOLDERS, given).catch(() => readFolders(directory, /./, given));
}

async function readFolders(directory: string, top: RegExp, given: GivenPaths): Promise<Project> {
  const read = (paths: readonly string[]): Promise<readonly JsonObject[]> =>
    renderManifests(paths.map((path) => resolve(directory, path)));
  const files: ManifestFile[] = [];
  // Templates, patches and other YAML files are not manifests.
  for (const path of await findFiles(directory, { name: /\.ya?ml$/i, top }))
    files.push({ path, objects: await read([path]).catch(() => []) });
  const found = existsSync(join(directory, 'config/default')) ? ['config/default'] : chooseInstallation(files);
  const deploy = [...(given.deploy.length > 0 ? given.deploy : found)];
  const objects = [...(await read(deploy))];
  if (ofKind(objects, CRD).length === 0 && existsSync(join(directory, 'config/crd'))) {
    deploy.unshift('config/crd');
    objects.push(...(await read(['config/crd'])));
  }
  const definitions = ofKind(objects, CRD);
  if (definitions.length === 0)
    throw new UsageError(
      `found no ${CRD} in ${deploy.join(', ') || directory}: name the operator's manifests with --deploy`,
    );
  const candidates = given.sample === undefined ? files : [{ path: given.sample, objects: await read([given.sample]) }];
  const everywhere = await findFiles(directory, { name: /\.(?:ya?ml|md)$/i, top: /./ });
  const examples = await readExamples(directory, {
    paths: [...new Set([...[...candidates, ...files].map(({ path }) => path), ...everywhere])],
    kinds: definitions.map((one) => textAt(one, 'spec', 'names', 'kind')),
  });
  const listed = await listedByKustomizations(directory, candidates);
  const [best, ...others] = sortBy(
    candidates.flatMap((file) => samplesIn(file, definitions, examples)),
    (sample) => drawbacksOf(sample, listed),
  );
  if (best === undefined)
    throw new UsageError(
      `found no object of ${definitions.map(nameOf).join(', ')} in ${given.sample ?? directory}: name a file that has one with --sample`,
    );
  return { deploy, objects, files, samples: [best, ...others] };
}

/** Returns one sample of each further kind next to the chosen one, which may refer to them. */
export function companionsOf(best: Sample, { samples }: Project): readonly Sample[] {
  const kinds = new Set(best.file.objects.map(({ kind }) => kind));
  return samples.filter((sample) => {
    const { path, objects } = sample.file;
    if (dirname(path) !== dirname(best.file.path) || isTask(sample) || objects.some(({ kind }) => kinds.has(kind)))
      return false;
    for (const { kind } of objects) kinds.add(kind);
    return true;
  });
}

/** Returns the paths of the files with a matching name, in the directory and below its matching folders. */
export async function findFiles(
  directory: string,
  wanted: { readonly name: RegExp; readonly top: RegExp },
  folder = '',
): Promise<readonly string[]> {
  const paths: string[] = [];
  const depth = folder === '' ? 0 : folder.split(sep).length;
  for (const entry of await readdir(join(directory, folder), { withFileTypes: true }).catch(() => [])) {
    const path = join(folder, entry.name);
    if (/^(?:\.|kustomization\.|node_modules$|vendor$)/.test(entry.name)) continue;
    if (entry.name === 'templates' && existsSync(join(directory, folder, 'Chart.yaml'))) continue;
    if (wanted.name.test(entry.name)) paths.push(path);
    else if (entry.isDirectory() && depth < MAX_DEPTH && (depth > 0 || wanted.top.test(entry.name)))
      paths.push(...(await findFiles(directory, wanted, path)));
  }
  return paths.sort();
}

/** Returns a file that installs everything, or else the definitions and the operator's files, without variants. */
function chooseInstallation(files: readonly ManifestFile[]): readonly string[] {
  const has = ({ objects }: ManifestFile, kind: RegExp): boolean =>
    objects.some((one) => kind.test(textAt(one, 'kind')));
  const hasDefinition = ({ objects }: ManifestFile): boolean => ofKind(objects, CRD).length > 0;
  const hasStatus = ({ objects }: ManifestFile): boolean =>
    objects.flatMap((one) => objectsAt(one, 'spec', 'versions')).some((one) => valueAt(one, 'subresources', 'status'));
  const sorted = sortBy(files, (file) => [!hasStatus(file), file.path.length]);
  const bundle = sorted.find((file) => hasDefinition(file) && hasDeployment(file));
  if (bundle !== undefined) return [bundle.path];
  const topOf = (file: ManifestFile | undefined): string | undefined => file && dirname(file.path).split(sep)[0];
  const top = topOf(sorted.find(hasDefinition));
  const taken = new Set<string>();
  const near = sorted.filter((file) => {
    const ids = file.objects.map((object) => `${object['kind']} ${nameOf(object)}`);
    const installs =
      hasDefinition(file) ||
      has(file, /^(?:Deployment|Service|ServiceAccount|(?:Cluster)?Role(?:Binding)?|\w+WebhookConfiguration)$/);
    if (!installs || topOf(file) !== top || ids.some((id) => taken.has(id))) return false;
    for (const id of ids) taken.add(id);
    return true;
  });
  const definitions = near.filter(hasDefinition);
  const distant = near.some(hasDeployment) ? undefined : sorted.find((file) => runsOperatorOf(file, definitions));
  return (distant === undefined ? near : [...definitions, distant]).map(({ path }) => path);
}

/** A Deployment without a selector is only a part of a kustomization. */
const hasDeployment = ({ objects }: ManifestFile): boolean =>
  ofKind(objects, 'Deployment').some((one) => valueAt(one, 'spec', 'selector'));

/** Reports whether a file has a Deployment, and a role for the API group of one of the definitions. */
function runsOperatorOf(file: ManifestFile, definitions: readonly ManifestFile[]): boolean {
  const granted = file.objects.flatMap((one) => objectsAt(one, 'rules')).flatMap(({ apiGroups }) => apiGroups);
  const groups = definitions.flatMap(({ objects }) => ofKind(objects, CRD)).map((one) => textAt(one, 'spec', 'group'));
  return hasDeployment(file) && groups.some((group) => granted.includes(group));
}

/** Returns the paths that the kustomizations beside some files, or one folder above them, name as resources. */
async function listedByKustomizations(directory: string, files: readonly ManifestFile[]): Promise<ReadonlySet<string>> {
  const listed = new Set<string>();
  for (const folder of new Set(files.flatMap(({ path }) => [dirname(path), dirname(dirname(path))])))
    for (const name of ['kustomization.yaml', 'kustomization.yml']) {
      const [kustomization] = parseLeniently(await readFile(resolve(directory, folder, name), 'utf8').catch(() => ''));
      for (const resource of itemsOf(valueAt(kustomization, 'resources'))) listed.add(join(folder, String(resource)));
    }
  return listed;
}

function samplesIn(
  file: ManifestFile,
  definitions: readonly JsonObject[],
  examples: readonly Json[],
): readonly Sample[] {
  return file.objects.flatMap((written) => {
    const object = withSimulatedNode(written);
    const definition = definitions.find(
      (one) =>
        textAt(one, 'spec', 'group') === groupOf(object) && textAt(one, 'spec', 'names', 'kind') === object['kind'],
    );
    const version = objectsAt(definition, 'spec', 'versions').find(
      ({ name, served }) => served && object['apiVersion'] === `${groupOf(object)}/${name}`,
    );
    if (definition === undefined || version === undefined) return [];
    const schema = valueAt(version, 'schema', 'openAPIV3Schema');
    const alike = examples.filter((one) => ['apiVersion', 'kind'].every((key) => valueAt(one, key) === object[key]));
    return { file, written, object, definition, schema, variations: variationsOf(object, schema, alike) };
  });
}

/** Replaces a node that the test's cluster does not have. The program's own Pod is on the first node. */
function withSimulatedNode(object: JsonObject): JsonObject {
  const name = textAt(object, 'spec', 'nodeName');
  return /^(?:node-[1-3])?$/.test(name) ? object : (withValue(object, ['spec', 'nodeName'], 'node-2') as JsonObject);
}

/** Such objects act on the data of another one. */
const isTask = ({ object }: Sample): boolean => /Backup|Restore|Snapshot/.test(textAt(object, 'kind'));

/** The authors keep a listed sample working. Of the others, the smallest needs the least from its environment. */
function drawbacksOf(sample: Sample, listed: ReadonlySet<string>): readonly (number | boolean)[] {
  const { file, variations } = sample;
  const text = JSON.stringify(file.objects);
  const likely = variations.filter(({ rank }) => rank <= RANKS.likely);
  const types = new Set(
    likely.filter(({ original }) => typeof original !== 'object' && original !== undefined).map(({ type }) => type),
  );
  const isForOtherPlatform = /openshift/i.test(basename(file.path));
  return [
    isTask(sample),
    isForOtherPlatform,
    !file.path.startsWith('config/samples'),
    !listed.has(file.path),
    -types.size,
    variations.length === 0,
    text.length,
  ];
}

/** Returns the items in ascending order of their first key that differs. */
export function sortBy<T>(items: readonly T[], keysOf: (item: T) => readonly (number | boolean)[]): readonly T[] {
  return items
    .map((item) => ({ item, keys: keysOf(item).map(Number) }))
    .sort((a, b) => a.keys.map((key, i) => key - (b.keys[i] ?? 0)).find(Boolean) ?? 0)
    .map(({ item }) => item);
}
