import type { Namespace } from '../../api/core/namespace.ts';
import { ApiError, forbidden } from '../../errors.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import { type AdmissionServices, requireNamespace } from '../services.ts';

/** These namespaces cannot be deleted. */
export const IMMORTAL_NAMESPACES: readonly string[] = ['default', 'kube-system', 'kube-public'];

/**
 * Rejects new objects in namespaces that do not exist or are being deleted, and the deletion of some namespaces. When
 * the cache lacks a namespace, the store is read, so that creating a namespace and then an object in it never fails.
 * Source: apiserver plugin/namespace/lifecycle.
 */
export function namespaceLifecycle({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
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
      const reader = { dependencies: request.context.dependencies, factsOf: lifeOf, isContainer: true };
      const { status } = await requireNamespace(objects, request.namespace, reader);
      if (operation === 'CREATE' && status.phase === 'Terminating') throw terminating(request);
    },
  };
}

const lifeOf = ({ metadata, status }: Namespace): string => `${metadata.uid} ${status.phase}`;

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
