const ZONE = 'topology.kubernetes.io/zone';
const GCE = 'csi/pd.csi.storage.gke.io^projects/UNSPECIFIED';
const AZURE = '/subscriptions/s/resourceGroups/g/providers/Microsoft.Compute/disks/d';

/** In-tree volumes named `data`, each with its name in a Node's status after `kubernetes.io/`. */
// biome-ignore format: one case a line
export const SOURCES: readonly (readonly [source: object, id: string, labels?: object])[] = [
  [{ awsElasticBlockStore: { volumeID: 'aws://eu-west-1a/vol-1' } }, 'csi/ebs.csi.aws.com^vol-1'],
  [{ gcePersistentDisk: { pdName: 'd' } }, `${GCE}/zones/UNSPECIFIED/disks/d`],
  [{ gcePersistentDisk: { pdName: 'd' } }, `${GCE}/zones/us-east1-b/disks/d`, { [ZONE]: 'us-east1-b' }],
  [{ gcePersistentDisk: { pdName: 'd' } }, `${GCE}/regions/us-east1/disks/d`, { [ZONE]: 'us-east1-b__us-east1-c' }],
  [{ azureDisk: { kind: 'Managed', diskName: 'd', diskURI: AZURE } }, `csi/disk.csi.azure.com^${AZURE}`],
  [{ azureFile: { secretName: 'azure-storage-account-a-secret', shareName: 's' } }, 'csi/file.csi.azure.com^#a#s#data#default'],
  [{ cinder: { volumeID: 'd' } }, 'csi/cinder.csi.openstack.org^d'],
  [{ portworxVolume: { volumeID: 'd' } }, 'csi/pxd.portworx.com^d'],
  [{ vsphereVolume: { volumePath: '[s] d.vmdk' } }, 'csi/csi.vsphere.vmware.com^[s] d.vmdk'],
  [{ iscsi: { targetPortal: '127.0.0.1', iqn: 'iqn.2001-04.com.example:d', lun: 0 } }, 'iscsi/127.0.0.1:iqn.2001-04.com.example:d:0'],
  [{ fc: { targetWWNs: ['a', 'b'], lun: 1 } }, 'fc/[a b]:1'],
  [{ fc: { wwids: ['a', 'b'] } }, 'fc/[a b]'],
];
