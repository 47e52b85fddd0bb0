import { existsSync, readdirSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { parseYamlDocuments } from '../../apiserver/scheme/yaml-text.ts';
import { readText } from '../../config/files.ts';
import { RETIRED_KEYS, YAML_SECTIONS } from '../../config/member/file-sections.ts';
import { variableOf } from '../../config/member/sources.ts';
import { rowOf } from '../../config/setting.ts';
import { SETTINGS } from '../../config/settings.ts';
import { readSettingsFile } from '../../config/settings-file.ts';
import { MEMBER_SETTINGS } from '../../config/table/member.ts';
import { UsageError } from '../../config/usage-error.ts';
import { collectFlag } from '../../config/value-types.ts';
import { readYamlSettings } from '../../config/yaml-settings.ts';
import { nodeDisk } from '../../io/node/disk.ts';

/** The static Pods of a kubeadm master. */
export const COMPONENTS = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
export type Component = (typeof COMPONENTS)[number];

export const KUBEADM_DIRECTORY = '/etc/kubernetes';
/** The kubelet runs the files in the first directory. The second has those that were set aside. */
export const ACTIVE = 'manifests';
export const ASIDE = 'manifests-before-keelson';

/** The program of a static Pod. */
export interface Manifest {
  readonly image: string;
  /** Paths in the values are those on the machine. etcd's include those from its variables or its file. */
  readonly flags: ReadonlyMap<string, string>;
  /** The command line with the container's paths. */
  readonly written: ReadonlyMap<string, string>;
  /** Returns the path on the machine for one in the container. */
  readonly toHost: (path: string) => string;
  /** Its environment. A variable whose value the kubelet provides is `$(NAME)`. */
  readonly variables: ReadonlyMap<string, string>;
  /** The Pod's further fields that affect the program. */
  readonly extras: readonly string[];
}

/** Reads a component's manifest, also if it was set aside. Returns undefined if there is none. Errors: UsageError. */
export function readManifest(directory: string, component: Component): Manifest | undefined {
  const path = [ACTIVE, ASIDE].map((place) => join(directory, place, `${component}.yaml`)).find(existsSync);
  if (path === undefined) return undefined;
  const text = readText(path, component);
  let manifest: Manifest | undefined;
  try {
    const [pod] = parseYamlDocuments(text);
    manifest = manifestOf(pod as Pod, { directory, component });
  } catch {
    // Any YAML may be in the file. Reported below.
  }
  if (manifest !== undefined) return component === 'etcd' ? withEtcdSources(manifest) : manifest;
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
  const variables = new Map(
    (main.env ?? []).map(({ name = '', value = '', valueFrom }) => [name, valueFrom ? `$(${name})` : String(value)]),
  );
  const words = [...(main.command ?? []), ...(main.args ?? [])]
    .slice(1)
    .map((word) => word.replace(/\$\((\w+)\)/g, (reference, name: string) => variables.get(name) ?? reference));
  const flags = parseWords([...words], toHost);
  const written = parseWords(words, (path) => path);
  const { initContainers, hostAliases, dnsConfig } = spec;
  const others = containers.filter((each) => each !== main);
  const extras = Object.entries({ containers: others, initContainers, hostAliases, dnsConfig, envFrom: main.envFrom })
    .filter(([, value]) => Object.keys(value ?? {}).length > 0)
    .map(([name]) => name);
  return flags && written && { image: String(main.image), flags, written, toHost, variables, extras };
}

/** Adds etcd's variables to its flags, or replaces both with its file, and uses current names. Errors: UsageError. */
function withEtcdSources(manifest: Manifest): Manifest {
  const variables = new Map(manifest.variables);
  const given = new Map(manifest.flags);
  for (const name of Object.keys(MEMBER_SETTINGS)) {
    const text = variables.get(variableOf(name));
    if (text && !given.has(name)) given.set(name, manifest.toHost(text));
    variables.delete(variableOf(name));
  }
  const file = given.get('config-file');
  const flags = (file ? readEtcdFile(file, manifest) : [...given]).map(
    ([name, text]) => [rowOf(MEMBER_SETTINGS, name)?.renamed ?? name, text] as const,
  );
  return { ...manifest, flags: new Map(flags), variables };
}

/** Returns the settings in etcd's configuration file. A key that a member does not read gets the value `set`. */
function readEtcdFile(path: string, { toHost }: Manifest): readonly (readonly [name: string, text: string])[] {
  const unknown = readYamlSettings(path, Object.keys(YAML_SECTIONS))
    .settings.map(({ keys: [key = '', part] }) => (part ? (YAML_SECTIONS[key]?.[part] ?? `${key}.${part}`) : key))
    .filter((name) => rowOf(MEMBER_SETTINGS, name) === undefined || RETIRED_KEYS.includes(name));
  return [
    ...unknown.map((name) => [name, 'set'] as const),
    ...readSettingsFile(MEMBER_SETTINGS, path).inputs.map(({ name, text }) => [name, toHost(text)] as const),
  ];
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

/** Reports whether an adoption has stopped a program. */
export function isSetAside(directory: string, component: Component): boolean {
  const isIn = (place: string): boolean => existsSync(join(directory, place, `${component}.yaml`));
  return isIn(ASIDE) && !isIn(ACTIVE);
}

/** Reports whether a program is stopped that only the end of an adoption stops. */
export const isReplaced = (directory: string): boolean =>
  COMPONENTS.some((name) => name !== 'kube-apiserver' && isSetAside(directory, name));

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
