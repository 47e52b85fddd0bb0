import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { UsageError } from '../../../config/usage-error.ts';
import { groupOf, nameOf, objectsAt, ofKind, renderManifests } from '../pod/manifests.ts';
import { type JsonObject, textAt, valueAt } from '../state/entry.ts';
import { type Variation, variationsOf } from './variations.ts';

/** A file of manifests. Its path is relative to the project. */
export interface ManifestFile {
  readonly path: string;
  readonly objects: readonly JsonObject[];
}

/** A custom resource that a project provides as an example. */
export interface Sample {
  readonly file: ManifestFile;
  readonly object: JsonObject;
  readonly definition: JsonObject;
  readonly variations: readonly Variation[];
}

/** What an operator's repository contains. */
export interface Project {
  /** The paths of the manifests that install the operator, and their contents. */
  readonly deploy: readonly string[];
  readonly objects: readonly JsonObject[];
  /** The most suitable one is first. */
  readonly samples: readonly [Sample, ...Sample[]];
}

const CRD = 'CustomResourceDefinition';
/** The top-level folders that are searched, and how deep. */
const FOLDERS = /^(?:config|deploy|deployments?|manifests?|artifacts|install|dist|k8s|crds?|examples?|samples?|docs)$/;
const MAX_DEPTH = 4;

/** Finds the manifests and samples of a project, unless they are given. Errors: UsageError. */
export async function readProject(
  directory: string,
  given: { readonly deploy: readonly string[]; readonly sample: string | undefined },
): Promise<Project> {
  const read = (paths: readonly string[]): Promise<readonly JsonObject[]> =>
    renderManifests(paths.map((path) => resolve(directory, path)));
  const files: ManifestFile[] = [];
  // Templates, patches and other YAML files are not manifests.
  for (const path of await findYaml(directory)) files.push({ path, objects: await read([path]).catch(() => []) });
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
  const [best, ...others] = sortBy(
    candidates.flatMap((file) => samplesIn(file, definitions)),
    drawbacksOf,
  );
  if (best === undefined)
    throw new UsageError(
      `found no object of ${definitions.map(nameOf).join(', ')} in ${given.sample ?? directory}: name a file that has one with --sample`,
    );
  return { deploy, objects, samples: [best, ...others] };
}

/** Returns the path of the project's executable, or Kubebuilder's if none has been built. */
export function guessProgram(directory: string): string {
  const paths = ['manager', basename(directory), 'operator', 'controller'].map((name) => `bin/${name}`);
  return paths.find((path) => existsSync(join(directory, path))) ?? 'bin/manager';
}

/** Returns one sample of each further kind next to the chosen one, which may refer to them. */
export function companionsOf({ samples: [best, ...others] }: Project): readonly Sample[] {
  const kinds = new Set(best.file.objects.map(({ kind }) => kind));
  return others.filter((sample) => {
    const { path, objects } = sample.file;
    if (dirname(path) !== dirname(best.file.path) || isTask(sample) || objects.some(({ kind }) => kinds.has(kind)))
      return false;
    for (const { kind } of objects) kinds.add(kind);
    return true;
  });
}

async function findYaml(directory: string, folder = '', depth = 0): Promise<readonly string[]> {
  const paths: string[] = [];
  for (const entry of await readdir(join(directory, folder), { withFileTypes: true }).catch(() => [])) {
    const path = join(folder, entry.name);
    if (/^(?:\.|kustomization\.|node_modules$|vendor$)/.test(entry.name)) continue;
    if (/\.ya?ml$/i.test(entry.name)) paths.push(path);
    else if (entry.isDirectory() && depth < MAX_DEPTH && (depth > 0 || FOLDERS.test(entry.name)))
      paths.push(...(await findYaml(directory, path, depth + 1)));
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

function samplesIn(file: ManifestFile, definitions: readonly JsonObject[]): readonly Sample[] {
  return file.objects.flatMap((object) => {
    const definition = definitions.find(
      (one) =>
        textAt(one, 'spec', 'group') === groupOf(object) && textAt(one, 'spec', 'names', 'kind') === object['kind'],
    );
    const version = objectsAt(definition, 'spec', 'versions').find(
      ({ name, served }) => served && object['apiVersion'] === `${groupOf(object)}/${name}`,
    );
    if (definition === undefined || version === undefined) return [];
    return {
      file,
      object,
      definition,
      variations: variationsOf(object, valueAt(version, 'schema', 'openAPIV3Schema')),
    };
  });
}

/** Such objects act on the data of another one. */
const isTask = ({ object }: Sample): boolean => /Backup|Restore|Snapshot/.test(textAt(object, 'kind'));

/** The smallest sample that can be varied needs the least from its environment. */
function drawbacksOf(sample: Sample): readonly (number | boolean)[] {
  const { file, variations } = sample;
  const text = JSON.stringify(file.objects);
  const types = new Set(variations.filter(({ rank }) => rank <= 1).map(({ type }) => type));
  const isForOtherPlatform = /openshift/i.test(basename(file.path));
  return [
    isTask(sample),
    isForOtherPlatform,
    !file.path.startsWith('config/samples'),
    -types.size,
    variations.length === 0,
    text.length,
  ];
}

function sortBy<T>(items: readonly T[], keysOf: (item: T) => readonly (number | boolean)[]): readonly T[] {
  return items
    .map((item) => ({ item, keys: keysOf(item).map(Number) }))
    .sort((a, b) => a.keys.map((key, i) => key - (b.keys[i] ?? 0)).find(Boolean) ?? 0)
    .map(({ item }) => item);
}
