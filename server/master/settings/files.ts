import { hash } from 'node:crypto';
import { dirname, join, resolve } from 'node:path';
import { parseYamlDocuments } from '../../../apiserver/scheme/yaml-text.ts';
import { readPem, readText } from '../../../config/files.ts';
import type { Disk, FileReader } from '../../../io/interfaces.ts';
import { writeText } from '../state/checked-files.ts';
import { PROVIDER_CONFIG } from '../state/settings/secret-keys.ts';
import type { SharedFile } from '../state/settings/values.ts';
import { SETTINGS_LIMITS } from './limits.ts';

/** The settings whose files may name other files. */
export const NAMES_FILES = [
  'admission-control-config-file',
  'audit-webhook-config-file',
  'authentication-token-webhook-config-file',
  'authorization-config',
  'authorization-webhook-config-file',
];

/** The fields of those files that hold a path. */
export const PATH_FIELDS = [
  'path',
  'kubeConfigFile',
  'certificate-authority',
  'client-certificate',
  'client-key',
  'tokenFile',
];

/** The settings and fields that name a PEM file. All others name text. */
const PEM_FILES = [
  'kubelet-certificate-authority',
  'oidc-ca-file',
  'requestheader-client-ca-file',
  'service-account-key-file',
  'certificate-authority',
  'client-certificate',
  'client-key',
];

const markerOf = (index: number): string => `keelson-file:${index}`;

/** Reads the file of a setting, with the files that it names. Errors: UsageError. */
export function captureFile(
  path: string,
  of: { readonly name: string; readonly files: FileReader; readonly field?: string },
  depth = 1,
): SharedFile {
  const { name, files, field = name } = of;
  const content = (PEM_FILES.includes(field) ? readPem : readText)(path, `--${name}`, files).replaceAll('\r\n', '\n');
  const isParsed = name === PROVIDER_CONFIG || (NAMES_FILES.includes(name) && depth < SETTINGS_LIMITS.fileDepth);
  const parts: SharedFile[] = [];
  const json = JSON.stringify(isParsed ? parseDocument(content) : undefined, (key, value: unknown) => {
    const named =
      PATH_FIELDS.includes(key) && typeof value === 'string' && value !== '' && resolve(dirname(path), value);
    return named && files.exists(named)
      ? markerOf(parts.push(captureFile(named, { ...of, field: key }, depth + 1)) - 1)
      : value;
  }) as string | undefined;
  if (json === undefined) return { content };
  // Masters with the same keys agree, whatever the comments in their files.
  return parts.length > 0 ? { content: json, parts } : { content: name === PROVIDER_CONFIG ? json : content };
}

/** Returns the first YAML document of a text, or undefined if there is none. */
export function parseDocument(content: string): unknown {
  try {
    const [first] = parseYamlDocuments(content);
    return first;
  } catch {
    return undefined; // A certificate or a token; the setting's own reader reports malformed YAML.
  }
}

/** Returns a short name that identifies a file's content. */
export const digestOfFile = (file: SharedFile): string => hash('sha256', JSON.stringify(file)).slice(0, 16);

/** Writes a file and its parts into a directory, and returns its path. */
export async function placeFile(
  file: SharedFile,
  folder: { readonly directory: string; readonly disk: Disk },
  name = digestOfFile(file),
): Promise<string> {
  let { content } = file;
  for (const [index, part] of (file.parts ?? []).entries()) {
    const path = JSON.stringify(await placeFile(part, folder));
    content = content.replace(JSON.stringify(markerOf(index)), () => path);
  }
  const path = join(folder.directory, name);
  await writeText(path, content, folder.disk);
  return path;
}
