import { existsSync, readdirSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { parseYamlDocuments } from '../../../apiserver/scheme/yaml-text.ts';
import { readText } from '../../../config/files.ts';
import { rowOf } from '../../../config/setting.ts';
import { SETTINGS } from '../../../config/settings.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { collectFlag } from '../../../config/value-types.ts';
import { nodeDisk } from '../../../io/node/disk.ts';

/** The static Pods of a kubeadm master. */
export const COMPONENTS = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
export type Component = (typeof COMPONENTS)[number];

export const KUBEADM_DIRECTORY = '/etc/kubernetes';
/** The kubelet runs the files in the first directory. The second has those that were set aside. */
export const [ACTIVE, ASIDE] = ['manifests', 'manifests-before-keelson'];

/** The program of a static Pod. */
export interface Manifest {
  readonly image: string;
  /** Paths in the values are those on the machine, not those in the container. */
  readonly flags: ReadonlyMap<string, string>;
  /** The names of its environment variables, and of the Pod's other containers. */
  readonly variables: readonly string[];
  readonly sidecars: readonly string[];
}

/** Reads a component's manifest, also if it was set aside. Returns undefined if there is none. Errors: UsageError. */
export function readManifest(directory: string, component: Component): Manifest | undefined {
  const path = [ACTIVE, ASIDE].map((place) => join(directory, place, `${component}.yaml`)).find(existsSync);
  if (path === undefined) return undefined;
  const text = readText(path, component);
  try {
    const [pod] = parseYamlDocuments(text);
    const manifest = manifestOf(pod as Pod, { directory, component });
    if (manifest !== undefined) return manifest;
  } catch {
    // Any YAML may be in the file. Reported below.
  }
  throw new UsageError(`${path} is not the manifest of a Pod whose command is ${component} with flags`);
}

function manifestOf(
  { spec }: Pod,
  { directory, component }: { readonly directory: string; readonly component: Component },
): Manifest | undefined {
  const containers = spec.containers ?? [];
  const main = containers.find(({ command }) => command?.[0]?.endsWith(component));
  if (main === undefined) return undefined;
  const mounts = (main.volumeMounts ?? []).toSorted((a, b) => (b.mountPath ?? '').length - (a.mountPath ?? '').length);
  const toHost = (path: string): string => {
    const [mounted] = mounts.flatMap(({ name, mountPath = '', subPath = '' }) => {
      const source = spec.volumes?.find((volume) => volume.name === name)?.hostPath?.path;
      return (source && rebase(path, mountPath, join(source, subPath))) ?? [];
    });
    return mounted === undefined ? path : (rebase(mounted, KUBEADM_DIRECTORY, directory) ?? mounted);
  };
  const flags = parseWords([...(main.command ?? []), ...(main.args ?? [])].slice(1), toHost);
  const variables = (main.env ?? []).map(({ name = '' }) => name);
  const sidecars = containers.filter((each) => each !== main).map(({ name = '' }) => name);
  return flags && { image: String(main.image), flags, variables, sidecars };
}

function rebase(path: string, from: string, to: string): string | undefined {
  const base = join(from, '/');
  return `${path}/`.startsWith(base) ? join(to, path.slice(base.length)) : undefined;
}

function parseWords(words: string[], toHost: (path: string) => string): Manifest['flags'] | undefined {
  const flags = new Map<string, string>();
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [, spelled, attached] = /^--?([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (spelled === undefined) return undefined;
    const name = spelled.replaceAll('_', '-');
    const text = attached ?? (words[0]?.startsWith('-') ? undefined : words.shift()) ?? 'true';
    collectFlag(flags, { type: 'text', ...rowOf(SETTINGS, name), name }, text.split(',').map(toHost).join());
  }
  return flags;
}

/** Returns other files, such as an editor's backups, from which the kubelet would keep running a component. */
export function findCopies(directory: string): readonly string[] {
  const isComponent = (path: string): boolean => {
    try {
      const [pod] = parseYamlDocuments(readText(path, ACTIVE));
      return COMPONENTS.some((name) => name === (pod as Pod).metadata.name);
    } catch {
      return false; // The kubelet skips it too.
    }
  };
  return readdirSync(join(directory, ACTIVE))
    .filter((file) => !file.startsWith('.') && !COMPONENTS.some((name) => file === `${name}.yaml`))
    .map((file) => join(directory, ACTIVE, file))
    .filter(isComponent);
}

/** Reports whether a program is stopped that only the end of an adoption stops. */
export function isReplaced(directory: string): boolean {
  const isIn = (place: string, name: Component): boolean => existsSync(join(directory, place, `${name}.yaml`));
  return COMPONENTS.some((name) => name !== 'kube-apiserver' && isIn(ASIDE, name) && !isIn(ACTIVE, name));
}

/** Durably moves those manifests that exist to ACTIVE or ASIDE. The kubelet then starts or stops their Pods. */
export async function moveManifests(directory: string, components: readonly Component[], to: string): Promise<void> {
  for (const component of components) {
    const source = join(directory, to === ACTIVE ? ASIDE : ACTIVE, `${component}.yaml`);
    if (!existsSync(source)) continue;
    await mkdir(join(directory, to), { recursive: true, mode: 0o700 });
    await nodeDisk.rename(source, join(directory, to, `${component}.yaml`));
    for (const changed of [directory, join(directory, to), dirname(source)]) await nodeDisk.syncDirectory(changed);
  }
}
