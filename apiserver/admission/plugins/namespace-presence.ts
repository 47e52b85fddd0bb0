import { ApiError } from '../../errors.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import type { Namespaces } from './namespace-lifecycle.ts';

const concerns = ({ namespace, operation }: AdmissionRequest): boolean => namespace !== '' && operation !== 'CONNECT';

/** Rejects writes in a namespace that does not exist. */
export function namespaceExists({ namespaces }: { readonly namespaces: Namespaces }): AdmissionPlugin {
  return {
    name: 'NamespaceExists',
    async validate(request: AdmissionRequest): Promise<void> {
      if (concerns(request) && namespaces.cached(request.namespace) === undefined)
        await namespaces.live(request.namespace);
    },
  };
}

/** Creates the namespace of a new object. `createNamespace` may find that it exists. */
export function namespaceAutoProvision({
  namespaces,
  createNamespace,
}: {
  readonly namespaces: Namespaces;
  readonly createNamespace: (name: string) => Promise<unknown>;
}): AdmissionPlugin {
  return {
    name: 'NamespaceAutoProvision',
    async mutate(request: AdmissionRequest): Promise<void> {
      if (!concerns(request) || request.operation !== 'CREATE' || request.dryRun) return;
      if (namespaces.cached(request.namespace) !== undefined) return;
      await createNamespace(request.namespace).catch((error: unknown) => {
        if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error;
      });
    },
  };
}
