import type { PersistentVolumeClaim } from '../../api/core/persistent-volume-claim.ts';
import { quantityOf } from '../../api/core/resource-names.ts';
import type { StorageClass } from '../../api/storage/storage-class.ts';
import { compareQuantities } from '../../scheme/quantity.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

/**
 * Allows a claim to grow only if its class permits expansion. Source:
 * plugin/pkg/admission/storage/persistentvolume/resize.
 */
export function persistentVolumeClaimResize({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
  return {
    name: 'PersistentVolumeClaimResize',
    endpoints: ['persistentvolumeclaims'],
    async validate(request) {
      const change = changeOf<PersistentVolumeClaim>(request, 'persistentvolumeclaims');
      if (request.operation !== 'UPDATE' || change?.old === undefined) return;
      const { object, old } = change;
      if (compareQuantities(sizeOf(object), sizeOf(old)) <= 0) return;
      if (old.status.phase !== 'Bound') throw refused(request, 'Only bound persistent volume claims can be expanded');
      const name = classOf(object);
      const found =
        name !== '' && name === classOf(old)
          ? await objects.find<StorageClass>('storageclasses.storage.k8s.io', '', name, request.context)
          : undefined;
      if (found?.allowVolumeExpansion !== true)
        throw refused(
          request,
          'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize',
        );
    },
  };
}

const sizeOf = ({ spec }: PersistentVolumeClaim) => quantityOf(spec.resources.requests?.['storage']);
const classOf = ({ metadata, spec }: PersistentVolumeClaim): string =>
  metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? spec.storageClassName ?? '';
