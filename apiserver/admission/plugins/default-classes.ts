import type { PersistentVolumeClaim } from '../../api/core/persistent-volume-claim.ts';
import { newestOf } from '../../api/meta/default-class.ts';
import type { Ingress } from '../../api/networking/ingress.ts';
import type { IngressClass } from '../../api/networking/ingress-class.ts';
import { isDefaultClass, type StorageClass } from '../../api/storage/storage-class.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';
import type { AdmissionServices } from '../services.ts';

/** Claims that name no class get the default one. Source: plugin/pkg/admission/storage/storageclass/setdefault. */
export function defaultStorageClass({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
  return {
    name: 'DefaultStorageClass',
    endpoints: ['persistentvolumeclaims'],
    async mutate(request) {
      const claim =
        request.operation === 'CREATE'
          ? changeOf<PersistentVolumeClaim>(request, 'persistentvolumeclaims')?.object
          : undefined;
      const annotation = claim?.metadata.annotations?.['volume.beta.kubernetes.io/storage-class'];
      if (claim === undefined || claim.spec.storageClassName !== undefined || annotation !== undefined) return;
      const classes = await objects.list<StorageClass>('storageclasses.storage.k8s.io', '', request.context);
      const name = newestOf(classes.filter(isDefaultClass));
      if (name !== undefined) claim.spec.storageClassName = name;
    },
  };
}

/** Ingresses that name no class get the default one. Source: plugin/pkg/admission/network/defaultingressclass. */
export function defaultIngressClass({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
  return {
    name: 'DefaultIngressClass',
    endpoints: ['ingresses.networking.k8s.io'],
    async mutate(request) {
      const ingress =
        request.operation === 'CREATE' ? changeOf<Ingress>(request, 'ingresses.networking.k8s.io')?.object : undefined;
      const annotation = ingress?.metadata.annotations?.['kubernetes.io/ingress.class'];
      if (ingress === undefined || ingress.spec.ingressClassName !== undefined || annotation !== undefined) return;
      const classes = await objects.list<IngressClass>('ingressclasses.networking.k8s.io', '', request.context);
      const name = newestOf(
        classes.filter(
          ({ metadata }) => metadata.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true',
        ),
      );
      if (name !== undefined) ingress.spec.ingressClassName = name;
    },
  };
}
