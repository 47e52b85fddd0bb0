import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { JsonObject } from '../../apiserver/scheme/json.ts';

/** The fields that identify the storage, for each source of a volume. */
const IDENTITIES = {
  csi: ['driver', 'volumeHandle'],
  awsElasticBlockStore: ['volumeID'],
  azureDisk: ['diskURI'],
  azureFile: ['secretName', 'shareName'],
  cephfs: ['monitors', 'path'],
  cinder: ['volumeID'],
  fc: ['targetWWNs', 'lun', 'wwids'],
  gcePersistentDisk: ['pdName'],
  glusterfs: ['endpoints', 'path'],
  hostPath: ['path'],
  iscsi: ['targetPortal', 'iqn', 'lun'],
  local: ['path'],
  nfs: ['server', 'path'],
  portworxVolume: ['volumeID'],
  rbd: ['monitors', 'pool', 'image'],
  vsphereVolume: ['volumePath'],
} as const satisfies Partial<Record<keyof PersistentVolume['spec'], readonly string[]>>;

/** Returns a readable name of the storage behind a volume, which is equal for two volumes of one disk. */
export function diskOf(volume: PersistentVolume): string | undefined {
  const { spec } = volume;
  const type = (Object.keys(IDENTITIES) as (keyof typeof IDENTITIES)[]).find((each) => spec[each]);
  if (type === undefined) return undefined;
  const words = IDENTITIES[type].flatMap((field) => (spec[type] as JsonObject)[field] ?? []);
  // A path means another directory on each node.
  const nodes =
    type === 'local' || type === 'hostPath' ? affinitiesOf(volume).flatMap(({ values = [] }) => values) : [];
  return [type, ...words, ...(nodes.length > 0 ? ['on', ...nodes] : [])].join(' ');
}

/** Returns the names of the nodes to which a volume is tied. Drivers of local disks have their own labels for that. */
export const nodesOfDisk = (volume: PersistentVolume): readonly string[] =>
  affinitiesOf(volume)
    .filter(({ key, operator }) => operator === 'In' && /(^metadata\.name|\/(hostname|node|nodename))$/.test(key))
    .flatMap(({ values = [] }) => values);

const affinitiesOf = ({ spec }: PersistentVolume) =>
  (spec.nodeAffinity?.required?.nodeSelectorTerms ?? []).flatMap(({ matchExpressions = [], matchFields = [] }) => [
    ...matchExpressions,
    ...matchFields,
  ]);
