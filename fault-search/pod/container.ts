import { basename, join, resolve } from 'node:path';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import type { Volume } from '../../apiserver/api/core/pod-spec/volumes.ts';
import { parseQuantity } from '../../apiserver/scheme/quantity.ts';
import { expander, fieldOf } from '../../workloads/nodes/container-command.ts';
import { CannotTest } from '../finding.ts';
import { type Snapshot, textAt, titleOf } from '../state/entry.ts';
import type { Files } from './root.ts';

/** A container, and everything that its variables and volumes can refer to. */
export interface ContainerContext {
  readonly pod: Pod;
  readonly container: Container;
  readonly objects: Snapshot;
  readonly token: string;
}

interface Reference {
  readonly name?: string | undefined;
  readonly optional?: boolean | undefined;
  readonly items?: readonly { readonly key: string; readonly path: string }[] | undefined;
}

type Downward = Pick<NonNullable<NonNullable<Container['env']>[number]['valueFrom']>, 'fieldRef' | 'resourceFieldRef'>;
type Values = readonly (readonly [string, Buffer])[];

/** Returns a container's variables, of which `overrides` replaces some. Errors: CannotTest if a source is missing. */
export function variablesOf(
  context: ContainerContext,
  overrides: Readonly<Record<string, string>>,
): Map<string, string> {
  const { envFrom = [], env = [] } = context.container;
  const values = new Map<string, string>();
  const expand = expander((name) => values.get(name));
  for (const { prefix = '', configMapRef, secretRef } of envFrom)
    for (const [key, value] of [...read(context, 'ConfigMap', configMapRef), ...read(context, 'Secret', secretRef)])
      values.set(prefix + key, String(value));
  for (const [name, value] of Object.entries(overrides)) values.set(name, value);
  for (const { name, value = '', valueFrom } of env.filter((one) => !Object.hasOwn(overrides, one.name))) {
    const source = valueFrom?.secretKeyRef ?? valueFrom?.configMapKeyRef;
    if (source === undefined) values.set(name, valueFrom ? downwardValue(context, valueFrom) : expand(value));
    else {
      const kind = valueFrom?.secretKeyRef ? 'Secret' : 'ConfigMap';
      const [found] = read(context, kind, { ...source, items: [{ key: source.key, path: name }] });
      if (found !== undefined) values.set(name, String(found[1]));
    }
  }
  return values;
}

/** Reports whether a container runs a shell script, whose text cannot be arguments of the local program. */
export const runsScript = ({ command = [], args = [] }: Pick<Container, 'command' | 'args'>): boolean =>
  /^\S*\b(?:ba|a|da)?sh -\w*c /.test([...command, ...args].join(' '));

/**
 * Returns the arguments that a container adds to the local program, which replaces its executable. Leading words and
 * scripts that the program has too are left out, and so are the flags that the program sets itself.
 */
export function argumentsOf(container: Pick<Container, 'command' | 'args'>, program: readonly string[]): string[] {
  if (runsScript(container)) return [];
  const words = [...(container.command ?? []).slice(1), ...(container.args ?? [])];
  const flagOf = (word = ''): string | undefined => /^--?([^=]+)/.exec(word)?.[1];
  const isSet = (word = ''): boolean => flagOf(word) !== undefined && program.map(flagOf).includes(flagOf(word));
  const isLeading = (i: number): boolean => words.slice(0, i + 1).every((word) => flagOf(word) === undefined);
  return words.filter((word, i) => {
    const isOwn = program.some((own) => basename(own) === basename(word));
    if (isLeading(i)) return !isOwn;
    if (isOwn && SCRIPT.test(word)) return false;
    return flagOf(word) === undefined ? !isSet(words[i - 1]) || words[i - 1]?.includes('=') : !isSet(word);
  });
}

const SCRIPT = /\.(?:py|rb|sh|[cm]?[jt]s)$/;

/** Returns the files in a container's volumes. Errors: CannotTest if a source is missing. */
export function filesOf(context: ContainerContext): Files {
  const files = new Map<string, Buffer>();
  for (const { name, mountPath, subPath = '' } of context.container.volumeMounts ?? []) {
    const volume = context.pod.spec.volumes?.find((one) => one.name === name);
    const prefix = join('/', subPath, '/');
    for (const [path, bytes] of volume === undefined ? [] : contentsOf(context, volume)) {
      const full = join('/', path, '/');
      if (full.startsWith(prefix)) files.set(resolve('/', mountPath, full.slice(prefix.length)), bytes);
    }
  }
  return files;
}

function contentsOf(context: ContainerContext, { configMap, secret, downwardAPI, projected }: Volume): Values {
  const own = { configMap, downwardAPI, secret: secret && { ...secret, name: secret.secretName } };
  return [{ ...own, serviceAccountToken: undefined }, ...(projected?.sources ?? [])].flatMap((source) => [
    ...read(context, 'ConfigMap', source.configMap),
    ...read(context, 'Secret', source.secret),
    ...(source.downwardAPI?.items ?? []).map((item) => [item.path, Buffer.from(downwardValue(context, item))] as const),
    ...(source.serviceAccountToken ? [[source.serviceAccountToken.path, Buffer.from(context.token)] as const] : []),
  ]);
}

function read({ pod, objects }: ContainerContext, kind: 'ConfigMap' | 'Secret', source: Reference | undefined): Values {
  if (source === undefined) return [];
  const title = titleOf({ kind, namespace: pod.metadata.namespace ?? '', name: source.name ?? '' });
  const missing = (what: string): Values => {
    if (source.optional) return [];
    throw new CannotTest(`the program's container needs ${what}: add it to --deploy, or create it in --setup`);
  };
  const body = objects.find((entry) => entry.group === '' && titleOf(entry) === title)?.body;
  if (body === undefined) return missing(title);
  const decode = (field: string, encoding: BufferEncoding): Values =>
    Object.entries(body[field] ?? {}).map(([key, text]) => [key, Buffer.from(String(text ?? ''), encoding)]);
  const all = new Map([...decode('data', kind === 'Secret' ? 'base64' : 'utf8'), ...decode('binaryData', 'base64')]);
  if (!source.items?.length) return [...all];
  return source.items.flatMap(({ key, path }): Values => {
    const bytes = all.get(key);
    return bytes === undefined ? missing(`the key ${key} of ${title}`) : [[path, bytes]];
  });
}

function downwardValue(
  { pod, container, objects }: ContainerContext,
  { fieldRef, resourceFieldRef }: Downward,
): string {
  if (resourceFieldRef !== undefined) {
    const { containerName, resource, divisor = '1' } = resourceFieldRef;
    const [type, name = ''] = resource.split('.');
    const { resources } = pod.spec.containers?.find((one) => one.name === containerName) ?? container;
    const node = objects.find((entry) => entry.kind === 'Node' && entry.name === pod.spec.nodeName);
    const limit = resources?.limits?.[name] ?? textAt(node?.body, 'status', 'allocatable', name);
    const nanosOf = (text: unknown): number => Number(parseQuantity(String(text))?.nanos ?? 0);
    return String(
      Math.ceil(nanosOf(type === 'limits' ? limit : resources?.requests?.[name]) / (nanosOf(divisor) || 1e9)),
    );
  }
  const path = fieldRef?.fieldPath ?? '';
  const map = path.replace('metadata.', '');
  if (map !== 'labels' && map !== 'annotations') return fieldOf(pod, path.replace(/IPs$/, 'IP')) ?? '';
  const lines = Object.entries(pod.metadata[map] ?? {}).map(([key, value]) => `${key}=${JSON.stringify(value)}`);
  return lines.sort().join('\n');
}
