import { bool, type Infer, int32, list, shape, text } from '../../scheme/shapes.ts';

export const awsElasticBlockStoreVolumeSource = shape(
  'io.k8s.api.core.v1.AWSElasticBlockStoreVolumeSource',
  'Identifies an EBS volume and how to mount it.',
  {
    volumeID: text(1, 'ID of the EBS volume in AWS.', { required: true }),
    fsType: text(2, 'Filesystem type to mount, such as ext4 or xfs. The node must support it.'),
    partition: int32(3, 'Number of the partition to mount, starting at 1. If unset or 0, the whole disk is used.'),
    readOnly: bool(4, 'Whether to mount the volume read-only. Defaults to false.'),
  },
);
export type AWSElasticBlockStoreVolumeSource = Infer<typeof awsElasticBlockStoreVolumeSource>;

export const azureDiskVolumeSource = shape(
  'io.k8s.api.core.v1.AzureDiskVolumeSource',
  'Identifies a disk in Azure and how to mount it.',
  {
    diskName: text(1, 'Name of the data disk in Azure.', { required: true }),
    diskURI: text(2, 'URI of the data disk in Azure.', { required: true, go: { name: 'DataDiskURI' } }),
    cachingMode: text(3, 'Host caching mode: None, ReadOnly or ReadWrite. Defaults to ReadWrite.', {
      optional: true,
      enum: ['None', 'ReadOnly', 'ReadWrite'],
      default: 'ReadWrite',
    }),
    fsType: text(4, 'Filesystem type to mount, such as ext4 or xfs. Defaults to ext4.', {
      optional: true,
      default: 'ext4',
    }),
    readOnly: bool(5, 'Whether to mount the volume read-only. Defaults to false.', { optional: true, default: false }),
    kind: text(6, 'Type of the disk: Shared, Dedicated or Managed. Defaults to Shared.', {
      optional: true,
      enum: ['Dedicated', 'Managed', 'Shared'],
      default: 'Shared',
    }),
  },
);
export type AzureDiskVolumeSource = Infer<typeof azureDiskVolumeSource>;

export const fcVolumeSource = shape(
  'io.k8s.api.core.v1.FCVolumeSource',
  'Identifies a Fibre Channel volume by target and LUN, or by WWID.',
  {
    targetWWNs: list(1, 'string', 'World Wide Names of the targets. Requires `lun`; cannot be combined with `wwids`.', {
      listType: 'atomic',
    }),
    lun: int32(2, 'Logical unit number (LUN) on the target, from 0 to 255.', { optional: true }),
    fsType: text(3, 'Filesystem type to mount, such as ext4 or xfs. The node must support it.'),
    readOnly: bool(4, 'Whether to mount the volume read-only. Defaults to false.'),
    wwids: list(5, 'string', 'World Wide Identifiers of the volume, as an alternative to `targetWWNs` and `lun`.', {
      listType: 'atomic',
      go: { name: 'WWIDs' },
    }),
  },
);
export type FCVolumeSource = Infer<typeof fcVolumeSource>;

export const flockerVolumeSource = shape(
  'io.k8s.api.core.v1.FlockerVolumeSource',
  'Identifies a Flocker dataset by name or UUID.',
  {
    datasetName: text(1, 'Name of the dataset. Exactly one of `datasetName` and `datasetUUID` must be set.'),
    datasetUUID: text(2, 'UUID of the dataset. Exactly one of `datasetName` and `datasetUUID` must be set.'),
  },
);
export type FlockerVolumeSource = Infer<typeof flockerVolumeSource>;

export const gcePersistentDiskVolumeSource = shape(
  'io.k8s.api.core.v1.GCEPersistentDiskVolumeSource',
  'Identifies a persistent disk in Google Compute Engine and how to mount it.',
  {
    pdName: text(1, 'Name of the persistent disk in Google Compute Engine.', { required: true }),
    fsType: text(2, 'Filesystem type to mount, such as ext4 or xfs. The node must support it.'),
    partition: int32(3, 'Number of the partition to mount, starting at 1. If unset or 0, the whole disk is used.'),
    readOnly: bool(4, 'Whether to mount the volume read-only. Defaults to false.'),
  },
);
export type GCEPersistentDiskVolumeSource = Infer<typeof gcePersistentDiskVolumeSource>;

export const hostPathVolumeSource = shape(
  'io.k8s.api.core.v1.HostPathVolumeSource',
  'Identifies a path on the node and its expected file type.',
  {
    path: text(1, 'Path of the file or directory on the node. Symbolic links are followed.', { required: true }),
    type: text(
      2,
      'Type of file that must exist at the path; DirectoryOrCreate and FileOrCreate create it if it is missing. ' +
        'Defaults to empty, which skips the check.',
      {
        optional: true,
        enum: ['', 'BlockDevice', 'CharDevice', 'Directory', 'DirectoryOrCreate', 'File', 'FileOrCreate', 'Socket'],
      },
    ),
  },
);
export type HostPathVolumeSource = Infer<typeof hostPathVolumeSource>;

export const nfsVolumeSource = shape(
  'io.k8s.api.core.v1.NFSVolumeSource',
  'Identifies an NFS server and an exported path.',
  {
    server: text(1, 'Address of the NFS server, as a DNS name or an IP address.', { required: true }),
    path: text(2, 'Absolute path that the NFS server exports.', { required: true }),
    readOnly: bool(3, 'Whether to mount the volume read-only. Defaults to false.'),
  },
);
export type NFSVolumeSource = Infer<typeof nfsVolumeSource>;

export const photonPersistentDiskVolumeSource = shape(
  'io.k8s.api.core.v1.PhotonPersistentDiskVolumeSource',
  'Identifies a disk in Photon Controller.',
  {
    pdID: text(1, 'ID of the disk in Photon Controller.', { required: true, go: { name: 'PdID' } }),
    fsType: text(2, 'Filesystem type to mount, such as ext4 or xfs. The node must support it.'),
  },
);
export type PhotonPersistentDiskVolumeSource = Infer<typeof photonPersistentDiskVolumeSource>;

export const portworxVolumeSource = shape(
  'io.k8s.api.core.v1.PortworxVolumeSource',
  'Identifies a volume in Portworx and how to mount it.',
  {
    volumeID: text(1, 'ID of the volume in Portworx.', { required: true }),
    fsType: text(2, 'Filesystem type to mount, such as ext4 or xfs. The node must support it.'),
    readOnly: bool(3, 'Whether to mount the volume read-only. Defaults to false.'),
  },
);
export type PortworxVolumeSource = Infer<typeof portworxVolumeSource>;

export const quobyteVolumeSource = shape(
  'io.k8s.api.core.v1.QuobyteVolumeSource',
  'Identifies a Quobyte volume and its registry.',
  {
    registry: text(1, 'Addresses of the Quobyte registry, as comma-separated `host:port` pairs.', { required: true }),
    volume: text(2, 'Name of an existing Quobyte volume.', { required: true }),
    readOnly: bool(3, 'Whether to mount the volume read-only. Defaults to false.'),
    user: text(4, 'Quobyte user that accesses the volume. If unset, the user of the service account is used.'),
    group: text(5, 'Quobyte group that accesses the volume. If unset, no group is used.'),
    tenant: text(6, 'Quobyte tenant that owns the volume.'),
  },
);
export type QuobyteVolumeSource = Infer<typeof quobyteVolumeSource>;

export const vsphereVirtualDiskVolumeSource = shape(
  'io.k8s.api.core.v1.VsphereVirtualDiskVolumeSource',
  'Identifies a VMDK file and its storage policy.',
  {
    volumePath: text(1, 'Path of the virtual disk (VMDK) in vSphere.', { required: true }),
    fsType: text(2, 'Filesystem type to mount, such as ext4 or xfs. The node must support it.'),
    storagePolicyName: text(3, 'Name of the vSphere storage policy.'),
    storagePolicyID: text(4, 'ID of the vSphere storage policy.'),
  },
);
export type VsphereVirtualDiskVolumeSource = Infer<typeof vsphereVirtualDiskVolumeSource>;
