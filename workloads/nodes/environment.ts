import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import { NODE_LIMITS } from './limits.ts';

/**
 * Returns the variables in a container's `env`. The value is undefined if it comes from a source other than the Pod's
 * own fields, such as a Secret. Source: pkg/kubelet/kubelet_pods.go makeEnvironmentVariables.
 */
export function environmentOf(pod: Pod, { env = [] }: Container): ReadonlyMap<string, string | undefined> {
  const values = new Map<string, string | undefined>();
  for (const { name, value = '', valueFrom } of env) {
    const field = valueFrom?.fieldRef?.fieldPath;
    if (valueFrom === undefined)
      values.set(
        name,
        expanded(value, (other) => values.get(other)),
      );
    else values.set(name, field === undefined ? undefined : fieldOf(pod, field));
  }
  return values;
}

/** Replaces each `$(NAME)` for which `lookUp` returns a value. `$$` stands for `$`. */
export function expanded(text: string, lookUp: (name: string) => string | undefined): string {
  const cut = (long: string): string => long.slice(0, NODE_LIMITS.variableLength);
  const replace = (whole: string, name?: string): string => (name === undefined ? '$' : cut(lookUp(name) ?? whole));
  return cut(cut(text).replace(/\$\$|\$\(([^)]{0,256})\)/g, replace));
}

function fieldOf({ metadata, spec, status }: Pod, path: string): string | undefined {
  const [, map, key = ''] = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path) ?? [];
  if (map === 'labels' || map === 'annotations') {
    const values = metadata[map] ?? {};
    return Object.hasOwn(values, key) ? values[key] : '';
  }
  return {
    'metadata.name': metadata.name,
    'metadata.namespace': metadata.namespace,
    'metadata.uid': metadata.uid,
    'spec.nodeName': spec.nodeName,
    'spec.serviceAccountName': spec.serviceAccountName,
    'status.hostIP': status.hostIP,
    'status.podIP': status.podIP,
  }[path];
}

/** Returns the reason why a `subPathExpr` of a container is unusable. Source: pkg/kubelet/kubelet_pods.go makeMounts. */
export function subPathFailure(pod: Pod, container: Container): string | undefined {
  for (const { subPathExpr } of container.volumeMounts ?? []) {
    if (!subPathExpr) continue;
    const values = environmentOf(pod, container);
    const missing = new Set<string>();
    const path = expanded(subPathExpr, (name) => {
      const isUndefined = !values.has(name) && (container.envFrom ?? []).length === 0;
      if (isUndefined || values.get(name) === '') missing.add(name);
      return values.get(name);
    });
    if (missing.size > 0) return `missing value for ${[...missing].sort().join(', ')}`;
    if (path.startsWith('/')) return `error SubPath \`${path}\` must not be an absolute path`;
    if (path.split('/').includes('..')) return `unable to provision SubPath \`${path}\`: must not contain '..'`;
  }
  return undefined;
}
