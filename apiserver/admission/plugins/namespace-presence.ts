import { ApiError } from '../../errors.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { type AdmissionServices, requireNamespace } from '../services.ts';

const concerns = ({ namespace, operation }: AdmissionRequest): boolean => namespace !== '' && operation !== 'CONNECT';

/** Rejects writes in a namespace that does not exist. */
export function namespaceExists({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
  return {
    name: 'NamespaceExists',
    async validate(request: AdmissionRequest): Promise<void> {
      if (concerns(request)) await requireNamespace(objects, request.namespace, request.context);
    },
  };
}

/** Creates the namespace of a new object. `createNamespace` may find that it exists. */
export function namespaceAutoProvision({
  objects,
  createNamespace,
}: Pick<AdmissionServices, 'objects' | 'createNamespace'>): AdmissionPlugin {
  return {
    name: 'NamespaceAutoProvision',
    async mutate(request: AdmissionRequest): Promise<void> {
      if (!concerns(request) || request.operation !== 'CREATE' || request.dryRun) return;
      if ((await objects.find('namespaces', '', request.namespace)) !== undefined) return;
      await createNamespace(request.namespace).catch((error: unknown) => {
        if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error;
      });
    },
  };
}
