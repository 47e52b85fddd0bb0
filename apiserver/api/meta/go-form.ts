import { emptyAt } from '../../scheme/empty-lists.ts';
import { isArray, isObject, type Json, type JsonObject } from '../../scheme/json.ts';
import { type Schema, shapeOf } from '../../scheme/schema.ts';

/**
 * Returns a value as kube-apiserver shows it in messages. It validates objects of internal types, whose fields have
 * Go's names and a different order, and are printed even when empty. Types common to all kinds (metadata, selectors,
 * timestamps) appear as in JSON, with their fields and keys in Go's order. Source: Kubernetes
 * pkg/apis/<group>/types.go.
 */
export function goForm(value: unknown, schema: Schema): Json {
  const shape = shapeOf(schema);
  const given = value as Json | undefined;
  if (given === undefined || given === null) return null;
  if (isArray(given)) return given.map((item) => goForm(item, shape.items ?? {}));
  if (!isObject(given)) return given;
  const values = shape.additionalProperties;
  if (shape.properties === undefined) {
    const inner = typeof values === 'object' ? values : {};
    return Object.fromEntries(sorted(given).map((key) => [key, goForm(given[key], inner)]));
  }
  return isInternal(shape) ? internalStruct(given, shape) : plainStruct(given, shape);
}

/** Labels, annotations and the like, by their keys. */
export const inKeyOrder = (map: Readonly<Record<string, Json>> | undefined): Json =>
  goForm(map, { additionalProperties: {} });

const sorted = (object: JsonObject): readonly string[] => Object.keys(object).sort();
const isInternal = ({ name = '' }: Schema): boolean => !name.startsWith('io.k8s.apimachinery.');

function plainStruct(object: JsonObject, { properties = {} }: Schema): JsonObject {
  const result: JsonObject = {};
  for (const [name, property] of Object.entries(properties))
    if (object[name] !== undefined) result[name] = goForm(object[name], property);
  return result;
}

function internalStruct(given: JsonObject, shape: Schema): JsonObject {
  const { name = '', properties = {}, groupVersionKinds } = shape;
  const own = name.slice(name.lastIndexOf('.') + 1);
  const isKind = groupVersionKinds !== undefined;
  const object = own === 'PodSpec' ? withHostSettings(given) : given;
  const order = ORDERS[own]?.split(/\s+/) ?? Object.keys(properties);
  const result: JsonObject = {};
  for (const entry of order) {
    const [field = '', goName = goNameOf(field)] = entry.split(':');
    const property = properties[field] ?? { type: 'boolean' };
    if (isKind && (field === 'apiVersion' || field === 'kind')) continue;
    // Go embeds the metadata.
    if (field === 'metadata') Object.assign(result, goForm(object[field] ?? {}, property));
    else {
      const value = object[field] ?? emptyAt(object, field);
      result[goName] = value === undefined ? zeroOf(property) : goForm(value, property);
    }
  }
  return result;
}

/** Fields that the internal types have in PodSecurityContext, and v1 has in PodSpec. */
const HOST_SETTINGS = ['hostNetwork', 'hostPID', 'hostIPC', 'shareProcessNamespace', 'hostUsers'];

function withHostSettings(spec: JsonObject): JsonObject {
  const context: JsonObject = { ...(spec['securityContext'] as JsonObject | undefined) };
  for (const name of HOST_SETTINGS)
    context[name] = spec[name] ?? (name === 'shareProcessNamespace' || name === 'hostUsers' ? null : false);
  return { ...spec, securityContext: context };
}

/** Go's zero value of a field: null for pointers, lists and maps. */
function zeroOf(schema: Schema): Json {
  const { proto } = schema;
  if (proto?.always !== true || proto.repeated === true) return null;
  switch (proto.type) {
    case 'string':
      return '';
    case 'bool':
      return false;
    case 'int32':
    case 'int64':
    case 'double':
    case 'int-or-string':
      return 0;
    case 'quantity':
      return '0';
    case 'message':
      return goForm({}, schema);
    default:
      return null;
  }
}

/** Words that Go's field names have in capital letters. */
const ABBREVIATION =
  /^(api|aws|csi|dns|fc|fs|gce|gmsa|grpc|http|ip|iqn|iscsi|nfs|os|pd|rbd|se|ssl|tcp|ttl|tty|uid)(?=[A-Z]|$)/;
const SPECIAL: Readonly<Record<string, string>> = { cephfs: 'CephFS', storageos: 'StorageOS', wwids: 'WWIDs' };

const goNameOf = (field: string): string =>
  SPECIAL[field] ??
  field.replace(ABBREVIATION, (word) => word.toUpperCase()).replace(/^./, (letter) => letter.toUpperCase());

/** Structs whose fields are in a different order than in v1, or have a different name (`monitors:CephMonitors`). */
const ORDERS: Readonly<Record<string, string>> = {
  PodSpec: `volumes initContainers containers ephemeralContainers restartPolicy terminationGracePeriodSeconds activeDeadlineSeconds dnsPolicy
    nodeSelector serviceAccountName automountServiceAccountToken nodeName securityContext imagePullSecrets hostname subdomain setHostnameAsFQDN
    affinity schedulerName tolerations hostAliases priorityClassName priority preemptionPolicy dnsConfig readinessGates runtimeClassName overhead
    enableServiceLinks topologySpreadConstraints os schedulingGates resourceClaims resources hostnameOverride schedulingGroup`,
  PodSecurityContext: `hostNetwork hostPID hostIPC shareProcessNamespace hostUsers seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot
    supplementalGroups supplementalGroupsPolicy fsGroup fsGroupChangePolicy sysctls seccompProfile appArmorProfile seLinuxChangePolicy`,
  Volume: `name hostPath emptyDir gcePersistentDisk awsElasticBlockStore gitRepo secret nfs iscsi glusterfs persistentVolumeClaim rbd quobyte
    flexVolume cinder cephfs flocker downwardAPI fc azureFile configMap vsphereVolume azureDisk photonPersistentDisk projected portworxVolume scaleIO
    storageos csi ephemeral image`,
  ISCSIVolumeSource: `targetPortal iqn lun iscsiInterface fsType readOnly portals chapAuthDiscovery:DiscoveryCHAPAuth
    chapAuthSession:SessionCHAPAuth secretRef initiatorName`,
  GlusterfsVolumeSource: 'endpoints:EndpointsName path readOnly',
  RBDVolumeSource: 'monitors:CephMonitors image:RBDImage fsType pool:RBDPool user:RadosUser keyring secretRef readOnly',
  AzureDiskVolumeSource: 'diskName diskURI:DataDiskURI cachingMode fsType readOnly kind',
  PersistentVolumeSpec: `capacity gcePersistentDisk awsElasticBlockStore hostPath glusterfs nfs rbd quobyte iscsi flexVolume cinder cephfs fc flocker
    azureFile vsphereVolume azureDisk photonPersistentDisk portworxVolume scaleIO local storageos csi accessModes claimRef
    persistentVolumeReclaimPolicy storageClassName mountOptions volumeMode nodeAffinity volumeAttributesClassName`,
  GlusterfsPersistentVolumeSource: 'endpoints:EndpointsName path readOnly endpointsNamespace',
  RBDPersistentVolumeSource:
    'monitors:CephMonitors image:RBDImage fsType pool:RBDPool user:RadosUser keyring secretRef readOnly',
  ISCSIPersistentVolumeSource: `targetPortal iqn lun iscsiInterface fsType readOnly portals chapAuthDiscovery:DiscoveryCHAPAuth
    chapAuthSession:SessionCHAPAuth secretRef initiatorName`,
  JobSpec: `parallelism completions podFailurePolicy successPolicy activeDeadlineSeconds backoffLimit backoffLimitPerIndex maxFailedIndexes selector
    manualSelector template ttlSecondsAfterFinished completionMode suspend podReplacementPolicy managedBy`,
  JobStatus: `conditions startTime completionTime active terminating ready succeeded failed completedIndexes failedIndexes
    uncountedTerminatedPods`,
  ContainerResourceMetricSource: 'name container target',
  ContainerResourceMetricStatus: 'name container current',
  PhotonPersistentDiskVolumeSource: 'pdID:PdID fsType',
};

/** Returns the Go form of one field of an object; of an unset field, its zero value. */
export function goField<T extends object>(object: T, schema: Schema, name: keyof T & string): Json {
  const property = schema.properties?.[name] ?? {};
  const value = object[name] ?? emptyAt(object, name);
  return value === undefined ? zeroOf(property) : goForm(value, property);
}
