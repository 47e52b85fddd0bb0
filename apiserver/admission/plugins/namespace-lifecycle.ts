import type { Namespace } from '../../api/core/namespace.ts';
import { ApiError, forbidden } from '../../errors.ts';
import { namespacePrecondition } from '../../registry/namespace-precondition.ts';
import type { KubeObject } from '../../scheme/json.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';

/** Namespaces as the plugins see them. */
export interface Namespaces {
  /** Reads from the watch cache, which is fast but may be stale. */
  cached(name: string): KubeObject | undefined;
  /** Reads from the store. Errors: ApiError 404 `namespaces "x" not found`. */
  live(name: string): Promise<KubeObject>;
}

/** These namespaces cannot be deleted. */
export const IMMORTAL_NAMESPACES: readonly string[] = ['default', 'kube-system', 'kube-public'];

/**
 * Rejects new objects in namespaces that do not exist or are being deleted, and the deletion of some namespaces. When
 * the cache lacks a namespace, the store is read, so that creating a namespace and then an object in it never fails.
 * The cache can also be stale, so the write is conditional on the namespace being unchanged. No object can therefore
 * enter a terminating namespace, which kube-apiserver cannot rule out. Source: apiserver plugin/namespace/lifecycle.
 */
export function namespaceLifecycle({ namespaces }: { readonly namespaces: Namespaces }): AdmissionPlugin {
  return {
    name: 'NamespaceLifecycle',
    async mutate(request: AdmissionRequest): Promise<void> {
      const { definition, operation, name } = request;
      if (definition.group === '' && definition.plural === 'namespaces') {
        if (operation === 'DELETE' && IMMORTAL_NAMESPACES.includes(name)) {
          throw forbidden({ group: '', resource: 'namespaces' }, name, 'this namespace may not be deleted');
        }
        return;
      }
      if (request.namespace === '' || definition.group === 'authorization.k8s.io') return;
      // An object can outlive a namespace that was finalized by force, and its finalizers must stay removable.
      if (operation === 'DELETE' || operation === 'UPDATE') return;
      const live = () => namespaces.live(request.namespace);
      const namespace = namespaces.cached(request.namespace) ?? (await live());
      if (operation === 'CREATE')
        request.namespacePrecondition = namespacePrecondition(namespace, { check: notTerminating(request), live });
    },
  };
}

const notTerminating =
  (request: AdmissionRequest) =>
  (namespace: KubeObject): void => {
    if ((namespace as Namespace).status.phase === 'Terminating') throw terminating(request);
  };

function terminating(request: AdmissionRequest): ApiError {
  const { namespace } = request;
  const base = refused(
    request,
    `unable to create new content in namespace ${namespace} because it is being terminated`,
  );
  return new ApiError(base.code, base.reason, base.message, {
    ...base.details,
    causes: [
      {
        reason: 'NamespaceTerminating',
        message: `namespace ${namespace} is being terminated`,
        field: 'metadata.namespace',
      },
    ],
  });
}
