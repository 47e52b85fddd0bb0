import { configMap as configMapShape } from '../../apiserver/api/core/config-map.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import type { Volume } from '../../apiserver/api/core/pod-spec/volumes.ts';
import { secret as secretShape } from '../../apiserver/api/core/secret.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import { memoize } from '../lookups.ts';

/** The ConfigMaps and Secrets without which a Pod cannot start. Source: pkg/volume/{configmap,secret}, pkg/kubelet/kubelet_pods.go. */

interface Need {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly keys: readonly string[];
}

/** Every Pod refers to it, and every namespace gets it shortly after creation. */
const ROOT_CA = 'kube-root-ca.crt';

/** Returns the kubelet's message for a volume that cannot be mounted, or undefined if all can be. */
export function mountFailure(tools: Pick<Tools, 'get'>, { metadata, spec }: Pod): string | undefined {
  for (const volume of spec.volumes ?? [])
    for (const need of needsOf(volume)) {
      const keys = keysOf(tools, metadata.namespace ?? '', need);
      const missing = need.keys.find((key) => keys?.has(key) === false);
      const noun = need.kind === 'Secret' ? 'secret' : 'config';
      const why = keys === undefined ? notFound(need) : `references non-existent ${noun} key: ${missing}`;
      if (keys === undefined || missing !== undefined)
        return `MountVolume.SetUp failed for volume "${volume.name}" : ${why}`;
    }
  return undefined;
}

/** Returns the reason why a container cannot get its environment, or undefined if it can. */
export function environmentFailure(
  tools: Pick<Tools, 'get'>,
  { metadata: { namespace = '' } }: Pod,
  container: Container,
): string | undefined {
  for (const need of variablesOf(container)) {
    const keys = keysOf(tools, namespace, need);
    if (keys === undefined) return notFound(need);
    const missing = need.keys.find((key) => !keys.has(key));
    if (missing !== undefined) return `couldn't find key ${missing} in ${need.kind} ${namespace}/${need.name}`;
  }
  return undefined;
}

/** Reports whether a failure is about a Secret or one of its keys. */
export const isAboutSecret = (failure: string): boolean => /secret "|secret key:| in Secret /.test(failure);

const notFound = ({ kind, name }: Need): string => `${kind.toLowerCase()} "${name}" not found`;

function keysOf(tools: Pick<Tools, 'get'>, namespace: string, { kind, name }: Need): ReadonlySet<string> | undefined {
  if (kind === 'Secret') {
    const found = tools.get(secretShape, namespace, name);
    return found && keysIn(found);
  }
  const found = tools.get(configMapShape, namespace, name);
  return found && keysIn(found);
}

const keysIn = memoize(
  ({ data = {}, binaryData = {} }: Partial<Record<'data' | 'binaryData', object | undefined>>) =>
    new Set([...Object.keys(data), ...Object.keys(binaryData)]),
);

interface Source {
  readonly name?: string | undefined;
  readonly optional?: boolean | undefined;
  readonly items?: readonly { readonly key: string }[] | undefined;
}

/** Returns nothing if the source is optional or of another kind. */
const need = (kind: Need['kind'], source: Source | undefined): readonly Need[] =>
  source === undefined || source.optional === true || source.name === ROOT_CA
    ? []
    : [{ kind, name: source.name ?? '', keys: (source.items ?? []).map(({ key }) => key) }];

const needsOf = ({ configMap, secret, projected }: Volume): readonly Need[] => [
  ...need('ConfigMap', configMap),
  ...need('Secret', secret && { ...secret, name: secret.secretName }),
  ...(projected?.sources ?? []).flatMap((source) => [
    ...need('ConfigMap', source.configMap),
    ...need('Secret', source.secret),
  ]),
];

const variablesOf = ({ env = [], envFrom = [] }: Container): readonly Need[] => [
  ...envFrom.flatMap(({ configMapRef, secretRef }) => [
    ...need('ConfigMap', configMapRef),
    ...need('Secret', secretRef),
  ]),
  ...env.flatMap(({ valueFrom: { configMapKeyRef, secretKeyRef } = {} }) => [
    ...need('ConfigMap', configMapKeyRef && { ...configMapKeyRef, items: [configMapKeyRef] }),
    ...need('Secret', secretKeyRef && { ...secretKeyRef, items: [secretKeyRef] }),
  ]),
];
