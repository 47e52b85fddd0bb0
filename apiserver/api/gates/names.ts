/** The feature gates that can be switched off, each with the gates that it needs. All are on by default. */
export const SWITCHABLE_GATES = {
  APIResponseCompression: [],
  ConstrainedImpersonation: [],
  ContainerRestartRules: [],
  CRDObservedGenerationTracking: [],
  DeploymentReplicaSetTerminatingReplicas: [],
  DRAConsumableCapacity: [],
  DRADeviceBindingConditions: [],
  DRADeviceTaints: [],
  DRAExtendedResource: [],
  DRAPartitionableDevices: [],
  DRAPrioritizedList: [],
  EnvFiles: [],
  HostnameOverride: [],
  HPAConfigurableTolerance: [],
  InPlacePodLevelResourcesVerticalScaling: ['PodLevelResources', 'NodeDeclaredFeatures'],
  InPlacePodVerticalScalingInitContainers: ['NodeDeclaredFeatures'],
  MutatingAdmissionPolicy: [],
  NodeDeclaredFeatures: [],
  PodLevelResources: [],
  PodTopologyLabelsAdmission: [],
  RelaxedServiceNameValidation: [],
  ResourceHealthStatus: [],
  ResourceHealthStatusMessage: ['ResourceHealthStatus'],
  RestartAllContainersOnContainerExits: ['ContainerRestartRules', 'NodeDeclaredFeatures'],
  WatchList: [],
} as const;
export type Gate = keyof typeof SWITCHABLE_GATES;

/** The admission plug-ins that do nothing when their gate is off. */
export const GATED_PLUGINS: Readonly<Partial<Record<Gate, string>>> = {
  MutatingAdmissionPolicy: 'MutatingAdmissionPolicy',
  NodeDeclaredFeatures: 'NodeDeclaredFeatureValidator',
  PodTopologyLabelsAdmission: 'PodTopologyLabels',
};
