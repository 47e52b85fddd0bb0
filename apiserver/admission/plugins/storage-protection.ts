import { concerns } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';

const FINALIZERS = {
  persistentvolumes: 'kubernetes.io/pv-protection',
  persistentvolumeclaims: 'kubernetes.io/pvc-protection',
  'volumeattributesclasses.storage.k8s.io': 'kubernetes.io/vac-protection',
};

/**
 * Volumes and claims stay while they are in use: a controller removes the finalizer when they no longer are.
 * Source: plugin/pkg/admission/storage/storageobjectinuseprotection.
 */
export const storageObjectInUseProtection: AdmissionPlugin = {
  name: 'StorageObjectInUseProtection',
  endpoints: Object.keys(FINALIZERS),
  async mutate(request) {
    if (request.operation !== 'CREATE' || request.object === undefined) return;
    const finalizer = Object.entries(FINALIZERS).find(([resource]) => concerns(request, resource))?.[1];
    if (finalizer === undefined) return;
    const metadata = (request.object.metadata ??= {});
    const { finalizers = [] } = metadata;
    if (!finalizers.includes(finalizer)) metadata.finalizers = [...finalizers, finalizer];
  },
};
