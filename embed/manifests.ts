import { setTimeout as pause } from 'node:timers/promises';
import { writeJson } from '../apiserver/scheme/exact-json.ts';
import type { Json } from '../apiserver/scheme/json.ts';
import { TextError } from '../apiserver/scheme/json-text.ts';
import { parseYamlDocuments } from '../apiserver/scheme/yaml-text.ts';
import type { KubeClient } from '../kube-client/client.ts';
import { EMBED_LIMITS } from './limits.ts';

interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name?: string;
    readonly generateName?: string;
    readonly namespace?: string;
    readonly managedFields?: unknown;
  };
  /** The items of a List. */
  readonly items?: readonly unknown[];
  /** Of a CustomResourceDefinition that the server has accepted. */
  readonly spec?: {
    readonly group: string;
    readonly names: { readonly kind: string };
    readonly versions: readonly { readonly name: string; readonly served?: boolean }[];
  };
}

const SET_BY_SERVER = ['managedFields', 'resourceVersion', 'uid', 'creationTimestamp', 'generation'];

/** Kinds that other objects need come first; all others keep their order. */
const FIRST = ['Namespace', 'CustomResourceDefinition'];

/** Parses the documents of a YAML or JSON text, skipping empty ones. */
export function parseManifests(text: string, file?: string): readonly object[] {
  const from = file ?? 'the manifest';
  return documentsOf(text, from).flatMap((value) => {
    if (value === null) return [];
    if (typeof value === 'string' && file === undefined)
      throw new TypeError(
        "apply takes YAML text or objects, not a path: read the file, use ApplyFiles (Go) or apply_files (Python), or name it in startCluster's manifests",
      );
    if (typeof value !== 'object') throw new TypeError(`${from}: a manifest must be an object, not ${typeof value}`);
    return [value];
  });
}

function documentsOf(text: string, from: string): readonly Json[] {
  try {
    return [...parseYamlDocuments(text)];
  } catch (error) {
    throw error instanceof TextError ? new TypeError(`${from}: ${error.message}`) : error;
  }
}

/**
 * Applies the manifests on the first server with server-side apply, taking ownership of their fields, and awaits `next`
 * after each. Resolves when all servers serve the kinds that the manifests define. Errors: Error that names the object;
 * if the server rejected it, with the server's message and its Status as `status`.
 */
export async function applyManifests(
  servers: readonly KubeClient[],
  manifests: readonly object[],
  next?: () => Promise<void>,
): Promise<void> {
  const [api] = servers;
  if (api === undefined) throw new Error('no API server is running');
  const all = manifests.flatMap((manifest) => itemsOf(manifest));
  const rankOf = ({ kind }: Manifest): number => (FIRST.includes(kind) ? FIRST.indexOf(kind) : FIRST.length);
  for (const manifest of all.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    await applyOne(api, manifest);
    await next?.();
  }
  for (const defined of all.flatMap(kindsDefinedBy))
    await Promise.all(servers.map((one) => collectionOf(one, defined)));
}

/** Returns an empty manifest for each served version of a CustomResourceDefinition. */
function kindsDefinedBy({ apiVersion, kind, metadata, spec }: Manifest): readonly Manifest[] {
  if (apiVersion !== 'apiextensions.k8s.io/v1' || kind !== 'CustomResourceDefinition' || spec === undefined) return [];
  return spec.versions
    .filter(({ served }) => served)
    .map(({ name }) => ({ apiVersion: `${spec.group}/${name}`, kind: spec.names.kind, metadata }));
}

/** Returns the manifest, or the items of a List. Errors: TypeError that names `file`. */
export function itemsOf(value: unknown, file?: string): readonly Manifest[] {
  const manifest: Partial<Manifest> = value ?? {};
  const { apiVersion, kind, metadata, items } = manifest;
  if (typeof kind === 'string' && kind.endsWith('List') && Array.isArray(items))
    return items.flatMap((item) => itemsOf(item, file));
  const isNamed = metadata != null && typeof (metadata.name ?? metadata.generateName) === 'string';
  if (typeof apiVersion === 'string' && typeof kind === 'string' && isNamed)
    return [{ ...manifest, apiVersion, kind, metadata }];
  const problem = 'a manifest needs apiVersion, kind and metadata.name';
  throw new TypeError(file === undefined ? `${problem}: ${writeJson(manifest).slice(0, 200)}` : `${file}: ${problem}`);
}

/** An object with only a `generateName` is created. */
async function applyOne(api: KubeClient, manifest: Manifest): Promise<void> {
  const { name } = manifest.metadata;
  const collection = await collectionOf(api, manifest);
  const { status, body } = await api.send({
    ...(name === undefined
      ? { method: 'POST', path: `${collection}?fieldManager=keelson`, contentType: 'application/json' }
      : {
          method: 'PATCH',
          path: `${collection}/${encodeURIComponent(name)}?fieldManager=keelson&force=true`,
          contentType: 'application/apply-patch+yaml',
        }),
    body: writeJson(withoutIdentity(manifest)),
  });
  if (status >= 300) throw rejection(manifest, body);
}

/** An object that was read from a server may have changed since, or come from another cluster. */
function withoutIdentity(manifest: Manifest): Manifest {
  if (manifest.metadata.managedFields === undefined) return manifest;
  const kept = Object.entries(manifest.metadata).filter(([field]) => !SET_BY_SERVER.includes(field));
  return { ...manifest, metadata: Object.fromEntries(kept) };
}

const rejection = (manifest: Manifest, status: unknown): Error =>
  Object.assign(new Error(`${describe(manifest)}: ${(status as Error).message}`), { status });

const describe = ({ kind, metadata }: Manifest): string => `${kind} ${metadata.name ?? metadata.generateName}`;

/** Returns the collection path of the manifest's kind, waiting for it if its definition was only just applied. */
async function collectionOf(api: KubeClient, manifest: Manifest): Promise<string> {
  const { apiVersion, kind, metadata } = manifest;
  const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  const signal = AbortSignal.timeout(EMBED_LIMITS.servedMs);
  while (!signal.aborted) {
    const { body } = await api.send({ path: root });
    const { resources = [] } = body as { resources?: readonly { name: string; kind: string; namespaced: boolean }[] };
    const found = resources.find((resource) => resource.kind === kind && !resource.name.includes('/'));
    if (found !== undefined)
      return found.namespaced
        ? `${root}/namespaces/${encodeURIComponent(metadata.namespace ?? 'default')}/${found.name}`
        : `${root}/${found.name}`;
    await pause(EMBED_LIMITS.askMs);
  }
  throw new Error(`${describe(manifest)}: no resource of ${apiVersion} has the kind "${kind}"`);
}
