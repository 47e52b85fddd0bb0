import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { writeJson } from '../apiserver/scheme/exact-json.ts';
import type { Json } from '../apiserver/scheme/json.ts';
import { TextError } from '../apiserver/scheme/json-text.ts';
import { parseYamlDocuments } from '../apiserver/scheme/yaml-text.ts';
import { userText } from '../base/user-text.ts';
import type { ApiClient } from './api-client.ts';
import { EMBED_LIMITS } from './limits.ts';

interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
  /** The items of a List. */
  readonly items?: readonly unknown[];
}

/** Kinds that other objects need come first; all others keep their order. */
const FIRST = ['Namespace', 'CustomResourceDefinition'];

/**
 * Reads manifests from files, and from the files of folders, in the order of their names. Errors: one line that names
 * the file.
 */
export async function readManifests(paths: readonly string[]): Promise<readonly object[]> {
  const files = (await Promise.all(paths.map(filesAt))).flat();
  return (await Promise.all(files.map(readManifestFile))).flat();
}

async function readManifestFile(file: string): Promise<readonly object[]> {
  const content = userText(await readFile(file));
  if ('fault' in content) throw new TypeError(`${file}: ${content.fault}`);
  return parseManifests(content.text, file);
}

async function filesAt(path: string): Promise<readonly string[]> {
  if (!(await stat(path)).isDirectory()) return [path];
  const names = (await readdir(path)).filter((name) => /\.(?:ya?ml|json)$/i.test(name)).sort();
  return names.map((name) => join(path, name));
}

/** Parses the documents of a YAML or JSON text, skipping empty ones. */
export function parseManifests(text: string, from = 'the manifest'): readonly object[] {
  return documentsOf(text, from).flatMap((value) => {
    if (value === null) return [];
    if (typeof value !== 'object') throw new TypeError(`${from}: a manifest must be an object, not ${typeof value}`);
    return [value];
  });
}

function documentsOf(text: string, from: string): readonly Json[] {
  try {
    return parseYamlDocuments(text.replace(/^\uFEFF/, ''));
  } catch (error) {
    throw error instanceof TextError ? new TypeError(`${from}: ${error.message}`) : error;
  }
}

/**
 * Applies the manifests with server-side apply, taking ownership of their fields, and awaits `next` after each. Errors:
 * Error that names the object and includes the server's message.
 */
export async function applyManifests(
  api: ApiClient,
  manifests: readonly object[],
  next?: () => Promise<void>,
): Promise<void> {
  const all = manifests.flatMap(itemsOf);
  const rankOf = ({ kind }: Manifest): number => (FIRST.includes(kind) ? FIRST.indexOf(kind) : FIRST.length);
  for (const manifest of all.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    await applyOne(api, manifest);
    await next?.();
  }
}

function itemsOf(value: object): readonly Manifest[] {
  const { apiVersion, kind, metadata, items } = value as Partial<Manifest>;
  if (kind?.endsWith('List') && Array.isArray(items)) return items.flatMap((item) => itemsOf(item as object));
  if (typeof apiVersion !== 'string' || typeof kind !== 'string' || typeof metadata?.name !== 'string')
    throw new TypeError(`a manifest needs apiVersion, kind and metadata.name: ${writeJson(value).slice(0, 200)}`);
  return [{ ...value, apiVersion, kind, metadata }];
}

async function applyOne(api: ApiClient, manifest: Manifest): Promise<void> {
  const path = `${await collectionOf(api, manifest)}/${encodeURIComponent(manifest.metadata.name)}`;
  const text = writeJson(manifest);
  const { status, body } = await api.send('PATCH', `${path}?fieldManager=keelson&force=true`, {
    type: 'application/apply-patch+yaml',
    text,
  });
  if (status >= 300) throw new Error(`${describe(manifest)}: ${String(body['message'])}`);
}

const describe = ({ kind, metadata }: Manifest): string => `${kind} ${metadata.name}`;

/** Returns the collection path of the manifest's kind, waiting for it if its definition was only just applied. */
async function collectionOf(api: ApiClient, manifest: Manifest): Promise<string> {
  const { apiVersion, kind, metadata } = manifest;
  const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  const signal = AbortSignal.timeout(EMBED_LIMITS.servedMs);
  while (!signal.aborted) {
    const { body } = await api.send('GET', root);
    const resources = (body['resources'] ?? []) as readonly { name: string; kind: string; namespaced: boolean }[];
    const found = resources.find((resource) => resource.kind === kind && !resource.name.includes('/'));
    if (found !== undefined)
      return found.namespaced
        ? `${root}/namespaces/${encodeURIComponent(metadata.namespace ?? 'default')}/${found.name}`
        : `${root}/${found.name}`;
    await pause(EMBED_LIMITS.askMs);
  }
  throw new Error(`${describe(manifest)}: no resource of ${apiVersion} has the kind "${kind}"`);
}
