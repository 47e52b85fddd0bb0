import { readdir, readFile, realpath, stat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { errnoOf } from '../io/node/disk-error.ts';
import { userText } from '../io/user-text.ts';
import { itemsOf, parseManifests } from './manifests.ts';

const KUSTOMIZATION = /^(?:kustomization\.ya?ml|Kustomization)$/;
/** Fields of a kustomization that change no object. */
const UNDERSTOOD = ['apiVersion', 'kind', 'metadata', 'resources', 'configurations'];

export interface ReadOptions {
  /** Builds a kustomization, given its file. Without it, only `resources` are supported. */
  readonly build?: (file: string) => Promise<readonly object[]>;
  /** The real paths that are being read. */
  readonly parents?: readonly string[];
}

/**
 * Reads manifests from files and from folders with their sub-folders, in the order of their names. A folder with a
 * kustomization stands for the `resources` that it lists. Errors: one line that names the file.
 */
export async function readManifests(paths: readonly string[], options: ReadOptions = {}): Promise<object[]> {
  const found: (readonly object[])[] = [];
  for (const path of paths) found.push(await manifestsAt(path, options));
  return found.flat();
}

async function manifestsAt(path: string, options: ReadOptions): Promise<readonly object[]> {
  const { build, parents = [] } = options;
  const real = await realpath(path).catch((error: unknown) => explainAbsence(path, error));
  if (parents.includes(real)) throw new TypeError(`${path}: includes itself`);
  const inner = { ...options, parents: [...parents, real] };
  if ((await stat(path)).isDirectory()) return readManifests(await entriesOf(path), inner);
  const content = userText(await readFile(path));
  if ('fault' in content) throw new TypeError(`${path}: ${content.fault}`);
  const documents = parseManifests(content.text, path);
  if (!KUSTOMIZATION.test(basename(path))) return documents.flatMap((document) => itemsOf(document, path));
  if (build !== undefined) return build(path);
  const resources = documents.flatMap((document) => resourcesOf(document, path));
  return readManifests(resources, inner);
}

/** Keeps the error's `code`, which callers may test. */
function explainAbsence(path: string, error: unknown): never {
  const code = errnoOf(error);
  if (code !== 'ENOENT' && code !== 'ENOTDIR') throw error;
  const base = isAbsolute(path) ? '' : ` in ${process.cwd()}`;
  throw Object.assign(new Error(`cannot read manifests: there is no file or folder "${path}"${base}`), { code, path });
}

/** Returns the paths to read in a folder. Hidden folders, such as `.git`, are left out. */
async function entriesOf(folder: string): Promise<readonly string[]> {
  const entries = await readdir(folder, { withFileTypes: true });
  const kustomization = entries.find(({ name }) => KUSTOMIZATION.test(name));
  if (kustomization !== undefined) return [join(folder, kustomization.name)];
  return entries
    .filter((entry) => (entry.isDirectory() ? !entry.name.startsWith('.') : /\.(?:ya?ml|json)$/i.test(entry.name)))
    .map(({ name }) => join(folder, name))
    .sort();
}

function resourcesOf(kustomization: object, file: string): readonly string[] {
  const reject = (what: string): never => {
    throw new TypeError(`${file}: ${what} is not supported; apply the output of "kubectl kustomize" instead`);
  };
  for (const [field, value] of Object.entries(kustomization)) {
    const isEmpty = value === null || (Array.isArray(value) && value.length === 0);
    if (!isEmpty && !UNDERSTOOD.includes(field)) reject(`the field "${field}"`);
  }
  const resources = ('resources' in kustomization ? kustomization.resources : undefined) ?? [];
  if (!Array.isArray(resources)) throw new TypeError(`${file}: resources must be a list of paths`);
  return resources.map((path: unknown) =>
    typeof path === 'string' && !/^(?:\w+:\/\/|git@|github\.com\/)/.test(path)
      ? resolve(dirname(file), path)
      : reject(`the resource "${String(path)}"`),
  );
}
