import type { CSIPersistentVolumeSource, PersistentVolume } from '../../../apiserver/api/core/persistent-volume.ts';
import type { Volume } from '../../../apiserver/api/core/pod-spec/volumes.ts';
import type { ObjectMeta } from '../../../apiserver/scheme/meta-v1.ts';

/**
 * In-tree volume plugins that CSI drivers have replaced. A kubelet derives the same handles, and finds an attachment
 * only if they agree. Source: k8s.io/csi-translation-lib.
 */

const DRIVERS = {
  'aws-ebs': 'ebs.csi.aws.com',
  'azure-disk': 'disk.csi.azure.com',
  'azure-file': 'file.csi.azure.com',
  cinder: 'cinder.csi.openstack.org',
  'gce-pd': 'pd.csi.storage.gke.io',
  'portworx-volume': 'pxd.portworx.com',
  'vsphere-volume': 'csi.vsphere.vmware.com',
} as const;
const IN_TREE = 'kubernetes.io/';
const SUCCESSORS = new Map(Object.entries(DRIVERS).map(([plugin, driver]) => [IN_TREE + plugin, driver]));

/** Reports whether a provisioner's name is reserved for a plugin of Kubernetes itself. */
export const isInTree = (provisioner: string): boolean => provisioner.startsWith(IN_TREE);

/** Returns the CSI driver that has replaced an in-tree provisioner, if any. */
export const successorOf = (provisioner = ''): string | undefined => SUCCESSORS.get(provisioner);

/** A volume as its CSI driver sees it. */
export interface CsiForm {
  readonly csi: CSIPersistentVolumeSource;
  readonly accessModes: string[];
}

/** Returns undefined for a volume that no CSI driver serves. */
export function csiFormOf({ metadata, spec }: PersistentVolume): CsiForm | undefined {
  const namespace = spec.azureFile?.secretNamespace ?? spec.claimRef?.namespace;
  const csi = spec.csi ?? translate(spec, { ...metadata, namespace });
  const { accessModes = [] } = spec;
  // That plugin accepted modes that its disks do not have.
  const isSingle = spec.gcePersistentDisk !== undefined && accessModes.some((mode) => mode !== 'ReadOnlyMany');
  return csi && { csi, accessModes: isSingle ? ['ReadWriteOnce'] : accessModes };
}

/** The same for an in-tree volume in the spec of a Pod in `namespace`. */
export function inlineCsiFormOf(volume: Volume, namespace: string | undefined): CsiForm | undefined {
  const csi = translate(volume, { name: volume.name, namespace });
  const mode = (volume.gcePersistentDisk ?? volume.portworxVolume)?.readOnly ? 'ReadOnlyMany' : 'ReadWriteOnce';
  return csi && { csi, accessModes: [volume.azureFile === undefined ? mode : 'ReadWriteMany'] };
}

function translate(source: Volume | PersistentVolume['spec'], metadata: ObjectMeta): CsiForm['csi'] | undefined {
  const {
    awsElasticBlockStore: aws,
    gcePersistentDisk: gce,
    azureDisk,
    azureFile,
    cinder,
    portworxVolume,
    vsphereVolume,
  } = source;
  const { fsType } = aws ?? gce ?? azureDisk ?? cinder ?? portworxVolume ?? vsphereVolume ?? {};
  const { readOnly } = aws ?? gce ?? azureDisk ?? azureFile ?? cinder ?? {};
  const of = (plugin: keyof typeof DRIVERS, volumeHandle: string, volumeAttributes?: Record<string, string>) => ({
    driver: DRIVERS[plugin],
    volumeHandle,
    fsType,
    readOnly,
    volumeAttributes,
  });
  if (aws) {
    const handle = /^aws:\/\/[^/]*\/+([^/]+)\/*$/.exec(aws.volumeID)?.[1] ?? aws.volumeID;
    return of('aws-ebs', handle, { partition: `${aws.partition ?? 0}` });
  }
  if (gce) return of('gce-pd', gceHandleOf(gce.pdName, metadata), { partition: `${gce.partition || ''}` });
  if (azureDisk?.kind === 'Managed') {
    const { diskURI, cachingMode = '' } = azureDisk;
    return of('azure-disk', diskURI, { kind: 'Managed', cachingmode: cachingMode, fstype: fsType ?? '' });
  }
  if (azureFile) {
    const csi = of('azure-file', shareHandleOf(azureFile, metadata), { sharename: azureFile.shareName });
    return { ...csi, nodeStageSecretRef: { name: azureFile.secretName, namespace: metadata.namespace } };
  }
  if (cinder) return of('cinder', cinder.volumeID);
  if (portworxVolume) return of('portworx-volume', portworxVolume.volumeID);
  return vsphereVolume && of('vsphere-volume', vsphereVolume.volumePath);
}

function gceHandleOf(disk: string, { labels = {} }: ObjectMeta): string {
  const zones =
    labels['failure-domain.beta.kubernetes.io/zone'] || labels['topology.kubernetes.io/zone'] || 'UNSPECIFIED';
  const location = zones.includes('__') ? `regions/${zones.split('-', 2).join('-')}` : `zones/${zones}`;
  return `projects/UNSPECIFIED/${location}/disks/${disk}`;
}

function shareHandleOf({ secretName, shareName }: NonNullable<Volume['azureFile']>, metadata: ObjectMeta): string {
  const account = /^azure-storage-account-(.+)-secret/.exec(secretName)?.[1] ?? secretName;
  const group = metadata.annotations?.['kubernetes.io/azure-file-resource-group'];
  return [group, account, shareName, metadata.name, metadata.namespace].join('#');
}
