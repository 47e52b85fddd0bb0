import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import { environmentOf, expander } from './container-command.ts';

/** Returns the reason why a `subPathExpr` of a container is unusable. Source: pkg/kubelet/kubelet_pods.go makeMounts. */
export function subPathFailure(pod: Pod, container: Container): string | undefined {
  const expressions = (container.volumeMounts ?? []).flatMap(({ subPathExpr }) => subPathExpr || []);
  if (expressions.length === 0) return undefined;
  const values = environmentOf(pod, container);
  for (const subPathExpr of expressions) {
    const missing = new Set<string>();
    const path = expander((name) => {
      const isUndefined = !values.has(name) && (container.envFrom ?? []).length === 0;
      if (isUndefined || values.get(name) === '') missing.add(name);
      return values.get(name);
    })(subPathExpr);
    if (missing.size > 0) return `missing value for ${[...missing].sort().join(', ')}`;
    if (path.startsWith('/')) return `error SubPath \`${path}\` must not be an absolute path`;
    if (path.split('/').includes('..')) return `unable to provision SubPath \`${path}\`: must not contain '..'`;
  }
  return undefined;
}
