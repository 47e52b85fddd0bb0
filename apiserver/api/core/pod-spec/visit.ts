import type { Container } from './containers.ts';
import type { PodSpec } from './pod-spec.ts';

/**
 * Returns the containers of all three kinds with their field paths, in the order in which kube-apiserver checks them.
 */
export function everyContainer(
  spec: PodSpec,
  field: string,
): readonly { readonly container: Container; readonly field: string }[] {
  return (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((kind) =>
    ((spec[kind] ?? []) as readonly Container[]).map((container, i) => ({
      container,
      field: `${field}.${kind}[${i}]`,
    })),
  );
}

/** Reports whether an init container keeps running alongside the main containers. */
export const isSidecar = ({ restartPolicy }: Pick<Container, 'restartPolicy'>): boolean => restartPolicy === 'Always';
