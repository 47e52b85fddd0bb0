import type { Namespace } from '../api/core/namespace.ts';
import { notFound } from '../errors.ts';
import { type NamespacePrecondition, namespacePrecondition } from '../registry/namespace-precondition.ts';
import type { KubeObject } from '../scheme/json.ts';

export const isTerminating = ({ metadata, status }: Namespace): boolean =>
  status.phase === 'Terminating' || metadata.deletionTimestamp !== undefined;

/** Keeps a create out of a namespace that is being deleted, however old the cached one is. Errors: ApiError 404. */
export function whileItStays(
  readLive: (name: string) => Promise<KubeObject | undefined>,
  namespace: Namespace,
): NamespacePrecondition {
  const { name = '' } = namespace.metadata;
  const gone = (): Error => notFound({ group: '', resource: 'namespaces' }, name);
  return namespacePrecondition(namespace as KubeObject, {
    check: (seen) => {
      if (isTerminating(seen as Namespace)) throw gone();
    },
    live: async () => {
      const live = await readLive(name);
      if (live === undefined) throw gone();
      return live;
    },
  });
}
