/**
 * The names in Kubernetes' Go types for a Pod template that do not follow from its schema. Keys are `Type.jsonName`, or
 * `jsonName` for the fields of that name in all other types. Source: k8s.io/api core/v1.
 */

/** First words that Go writes in capitals. */
const INITIALISMS =
  /^(?:api|aws|csi|dns|fc|fs|gce|gmsa|grpc|http|ip|iqn|iscsi|nfs|os|pd|rbd|se|ssl|tcp|tty|uid)(?![a-z])/;

const FIELD_NAMES: Readonly<Record<string, string>> = {
  metadata: 'ObjectMeta',
  serviceAccount: 'DeprecatedServiceAccount',
  cephfs: 'CephFS',
  storageos: 'StorageOS',
  pdID: 'PdID',
  diskURI: 'DataDiskURI',
  wwids: 'WWIDs',
  endpoints: 'EndpointsName',
  chapAuthDiscovery: 'DiscoveryCHAPAuth',
  chapAuthSession: 'SessionCHAPAuth',
  'RBDVolumeSource.monitors': 'CephMonitors',
  'RBDVolumeSource.image': 'RBDImage',
  'RBDVolumeSource.pool': 'RBDPool',
  'RBDVolumeSource.user': 'RadosUser',
};

/** Named string types. */
const STRING_TYPES: Readonly<Record<string, string>> = {
  uid: 'types.UID',
  accessModes: 'v1.PersistentVolumeAccessMode',
  add: 'v1.Capability',
  drop: 'v1.Capability',
  cachingMode: 'v1.AzureDataDiskCachingMode',
  conditionType: 'v1.PodConditionType',
  dnsPolicy: 'v1.DNSPolicy',
  effect: 'v1.TaintEffect',
  fsGroupChangePolicy: 'v1.PodFSGroupChangePolicy',
  imagePullPolicy: 'v1.PullPolicy',
  pullPolicy: 'v1.PullPolicy',
  medium: 'v1.StorageMedium',
  mountPropagation: 'v1.MountPropagationMode',
  nodeAffinityPolicy: 'v1.NodeInclusionPolicy',
  nodeTaintsPolicy: 'v1.NodeInclusionPolicy',
  preemptionPolicy: 'v1.PreemptionPolicy',
  procMount: 'v1.ProcMountType',
  recursiveReadOnly: 'v1.RecursiveReadOnlyMode',
  restartPolicy: 'v1.ContainerRestartPolicy',
  scheme: 'v1.URIScheme',
  seLinuxChangePolicy: 'v1.PodSELinuxChangePolicy',
  stopSignal: 'v1.Signal',
  supplementalGroupsPolicy: 'v1.SupplementalGroupsPolicy',
  terminationMessagePolicy: 'v1.TerminationMessagePolicy',
  volumeMode: 'v1.PersistentVolumeMode',
  whenUnsatisfiable: 'v1.UnsatisfiableConstraintAction',
  'AppArmorProfile.type': 'v1.AppArmorProfileType',
  'AzureDiskVolumeSource.kind': 'v1.AzureDataDiskKind',
  'ContainerPort.protocol': 'v1.Protocol',
  'ContainerResizePolicy.resourceName': 'v1.ResourceName',
  'ContainerResizePolicy.restartPolicy': 'v1.ResourceResizeRestartPolicy',
  'ContainerRestartRule.action': 'v1.ContainerRestartRuleAction',
  'ContainerRestartRuleOnExitCodes.operator': 'v1.ContainerRestartRuleOnExitCodesOperator',
  'HostPathVolumeSource.type': 'v1.HostPathType',
  'LabelSelectorRequirement.operator': 'v1.LabelSelectorOperator',
  'NodeSelectorRequirement.operator': 'v1.NodeSelectorOperator',
  'PodOS.name': 'v1.OSName',
  'PodSpec.restartPolicy': 'v1.RestartPolicy',
  'SeccompProfile.type': 'v1.SeccompProfileType',
  'Toleration.operator': 'v1.TolerationOperator',
};

const EMBEDDED_TYPES: Readonly<Record<string, string>> = {
  EphemeralContainer: 'EphemeralContainerCommon',
  Probe: 'ProbeHandler',
  Volume: 'VolumeSource',
};

export const goFieldName = (type: string, name: string): string =>
  FIELD_NAMES[`${type}.${name}`] ??
  FIELD_NAMES[name] ??
  name.replace(INITIALISMS, (word) => word.toUpperCase()).replace(/^./, (first) => first.toUpperCase());

export const goStringType = (type: string, name: string): string =>
  STRING_TYPES[`${type}.${name}`] ?? STRING_TYPES[name] ?? 'string';

/** Returns the name of the struct that a type embeds. */
export const goEmbeddedType = (type: string): string => EMBEDDED_TYPES[type] ?? 'LocalObjectReference';
