import { RELEASES, type Release } from './releases.ts';

/**
 * A gate in one release: `.` unknown, `-` off by default, `+` on by default, `F` locked to false, `T` locked to true.
 */
export type GateState = '.' | '-' | '+' | 'F' | 'T';

export interface GateFacts {
  /** One `GateState` for each of `RELEASES`. The last one also holds in all later releases. */
  readonly life: string;
  /**
   * Absent if the gate can be switched. `fixed`: only the release's default is accepted. `ignored`: both values
   * are accepted and have no effect.
   */
  readonly support?: 'fixed' | 'ignored';
  readonly needs?: readonly string[];
  /** Until the gate is on by default, its kinds have only alpha or beta versions, which Keelson does not serve. */
  readonly addsKinds?: boolean;
}

/**
 * The gates that the code names. Source of all lives: Kubernetes
 * test/compatibility_lifecycle/reference/versioned_feature_list.yaml, and client-go features/known_features.go.
 */
export const GATES = {
  AllowUnsafeMalformedObjectDeletion: { life: '---+' },
  APIResponseCompression: { life: '+' },
  ClearingNominatedNodeNameAfterBinding: { life: '-+' },
  ClusterTrustBundle: { life: '---+', addsKinds: true },
  ClusterTrustBundleProjection: { life: '---+', needs: ['ClusterTrustBundle'] },
  ComponentFlagz: { life: '--+' },
  ComponentStatusz: { life: '--+' },
  ConstrainedImpersonation: { life: '.-+' },
  ContainerRestartRules: { life: '-+' },
  CRDObservedGenerationTracking: { life: '.-+' },
  DeploymentReplicaSetTerminatingReplicas: { life: '-+' },
  DRAConsumableCapacity: { life: '--+' },
  DRADeviceBindingConditions: { life: '--+' },
  DRADeviceTaintRules: { life: '.--+', needs: ['DRADeviceTaints'], addsKinds: true },
  DRADeviceTaints: { life: '--+' },
  DRAExtendedResource: { life: '--+T' },
  DRAPartitionableDevices: { life: '--+' },
  DRAPrioritizedList: { life: '+++T' },
  DRAResourceClaimGranularStatusAuthorization: { life: '..+' },
  EnvFiles: { life: '-+' },
  ExcludeAdmissionWebhookVirtualResources: { life: '...+' },
  HostnameOverride: { life: '-++T' },
  HPAConfigurableTolerance: { life: '-++T' },
  HPAGeneration: { life: '...+' },
  HPAScaleToZero: { life: '---+' },
  ImageVolume: { life: '-+T' },
  InPlacePodLevelResourcesVerticalScaling: { life: '.-+', needs: ['PodLevelResources', 'NodeDeclaredFeatures'] },
  InPlacePodVerticalScalingInitContainers: { life: '..+T', needs: ['NodeDeclaredFeatures'] },
  KubeletInUserNamespace: { life: '---+' },
  ManifestBasedAdmissionControlConfig: { life: '..-+' },
  MaxUnavailableStatefulSet: { life: '---+' },
  MutableCSINodeAllocatableCount: { life: '-+T' },
  MutablePodResourcesForSuspendedJobs: { life: '.-+' },
  MutableSchedulingDirectivesForSuspendedJobs: { life: '.-+' },
  MutatingAdmissionPolicy: { life: '--+', addsKinds: true },
  NodeDeclaredFeatures: { life: '.-+T' },
  NominatedNodeNameForExpectation: { life: '-+' },
  PersistentVolumeClaimUnusedSinceTime: { life: '..-+' },
  PodCertificateRequest: { life: '---+', addsKinds: true },
  PodLevelResources: { life: '+' },
  PodLevelResourcesFixDefaulting: { life: '...+', needs: ['PodLevelResources'] },
  PodTopologyLabelsAdmission: { life: '-+' },
  RelaxedServiceNameValidation: { life: '--+T' },
  ResourceHealthStatus: { life: '--+' },
  ResourceHealthStatusMessage: { life: '..+', needs: ['ResourceHealthStatus'] },
  RestartAllContainersOnContainerExits: { life: '.-+', needs: ['ContainerRestartRules', 'NodeDeclaredFeatures'] },
  SELinuxMount: { life: '---+' },
  StorageCapacityScoring: { life: '---+' },
  StorageVersionMigrator: { life: '---+', addsKinds: true },
  StrictIPCIDRValidation: { life: '--+' },
  VolumeLimitScaling: { life: '.--+' },
  WatchList: { life: '+' },
  WatchListCompression: { life: '...+' },

  // Features that Keelson does not have. They are always off, so their fields are dropped.
  APIServerWebhookAuthenticationToken: { life: '...-', support: 'fixed' },
  AtomicWriteVolumeUserFields: { life: '...-', support: 'fixed' },
  ContainerStopSignals: { life: '-', support: 'fixed' },
  CoordinatedLeaderElection: { life: '-', support: 'fixed' },
  CSIVolumeHealth: { life: '-', support: 'ignored' },
  DRADerivedAttributes: { life: '...-', support: 'fixed' },
  DRADeviceCompatibilityGroups: { life: '...-', support: 'fixed' },
  DRAListTypeAttributes: { life: '..-', support: 'fixed' },
  DRANodeAllocatableResources: { life: '..-', support: 'fixed' },
  DRAOptionalNodeOperations: { life: '...-', support: 'fixed' },
  DRAPartitionableDevicesType: { life: '...-', support: 'fixed' },
  EmptyDirVolumeMode: { life: '...-', support: 'fixed' },
  EvictionRequestAPI: { life: '...-', support: 'fixed' },
  GenericWorkload: { life: '.-', support: 'fixed' },
  GRPCContainerProbeTLS: { life: '...-', support: 'fixed' },
  H2CContainerProbe: { life: '...-', support: 'fixed' },
  ImageVolumeWithDigest: { life: '..-', support: 'fixed' },
  InPlacePodVerticalScalingSchedulerPreemption: { life: '...-', support: 'fixed' },
  VolumeBindMountOptions: { life: '...-', support: 'fixed' },
  WorkloadWithJob: { life: '..-', support: 'fixed' },
} as const satisfies Readonly<Record<string, GateFacts>>;
export type Gate = keyof typeof GATES;

/**
 * All other gates, by support and life. Those of kube-apiserver's internals are ignored, and so are those of other
 * components, because installers pass one list to all.
 */
const OTHER_GATES = {
  fixed: {
    '+': `AllowParsingUserUIDFromCertAuth APIServerIdentity MatchLabelKeysInPodTopologySpread
      MatchLabelKeysInPodTopologySpreadSelectorMerge OpenAPIEnums PodDeletionCost PortForwardWebsockets
      RemoteRequestHeaderUID ServiceAccountNodeAudienceRestriction StorageVersionHash
      StructuredAuthenticationConfigurationEgressSelector TokenRequestServiceAccountUIDValidation
      TranslateStreamCloseWebsocketRequests UnauthenticatedHTTP2DOSMitigation`,
    '+++T': 'DRAResourceClaimDeviceStatus',
    '++T': `DRAAdminAccess ExternalServiceAccountTokenSigner ProcMountType SELinuxChangePolicy UserNamespacesSupport
      VolumeAttributesClass`,
    '+T': `AggregatedDiscoveryRemoveBetaType DynamicResourceAllocation InPlacePodVerticalScaling JobManagedBy
      PodObservedGenerationTracking PreferSameTrafficDistribution SupplementalGroupsPolicy`,
    '-': `AllAlpha AllowInsecureKubeletCertificateSigningRequests CBORServingAndStorage
      CrossNamespaceVolumeDataSource KMSv1 PodLogsQuerySplitStreams StorageVersionAPI`,
    '-.': 'UserNamespacesPodSecurityStandards',
    '.+': 'AuthorizePodWebsocketUpgradeCreatePermission StructuredAuthenticationConfigurationJWKSMetrics',
    '.+T': 'CSIServiceAccountTokenSecrets',
    '.-': 'MutablePVNodeAffinity TaintTolerationComparisonOperators UserNamespacesHostNetworkSupport',
    '.--.': 'GangScheduling',
    '..+': 'ServiceCIDRStatusFieldWiping',
    '..-': `DRAResourcePoolStatus DRAWorkloadResourceClaims ShardedListAndWatch TopologyAwareWorkloadScheduling`,
    '..-.': 'WorkloadAwarePreemption',
    '...-': `CompositePodGroup DRAFractionalCapacityRange InPlacePodVerticalScalingMemoryBackedVolumes
      NodeLifecycleConditions PodGroupPreemptionPolicy StatefulSetRecreateStrategy`,
    'F.': 'AllowServiceLBStatusOnNonLB',
    'FF.': 'WatchFromStorageWithoutResourceVersion',
    T: `CPUManagerPolicyOptions CRDValidationRatcheting CustomResourceFieldSelectors KubeletCgroupDriverFromCRI
      KubeletTracing MatchLabelKeysInPodAffinity MultiCIDRServiceAllocator NFTablesProxyMode
      NodeInclusionPolicyInPodTopologySpread NodeSwap PodSchedulingReadiness RecoverVolumeExpansionFailure
      RecursiveReadOnlyMounts RelaxedEnvironmentVariableValidation SeparateTaintEvictionController
      ServiceAccountTokenJTI ServiceAccountTokenNodeBinding ServiceAccountTokenNodeBindingValidation
      ServiceAccountTokenPodNodeInfo WinDSR WinOverlay`,
    'T.': `ComponentSLIs CronJobsScheduledAnnotation LoadBalancerIPMode PodIndexLabel ProbeHostPodSecurityStandards
      SizeMemoryBackedVolumes StatefulSetAutoDeletePVC StrictCostEnforcementForVAP StrictCostEnforcementForWebhooks`,
    'TT.': `CSIMigrationPortworx HonorPVReclaimPolicy MemoryManager ServiceTrafficDistribution
      StructuredAuthorizationConfiguration TopologyAwareHints`,
    'TTT.': `AnonymousAuthConfigurableEndpoints AnyVolumeDataSource APIServerTracing AuthorizeNodeWithSelectors
      AuthorizeWithSelectors BtreeWatchCache ConsistentListFromCache JobBackoffLimitPerIndex JobPodReplacementPolicy
      JobSuccessPolicy LogarithmicScaleDown OrderedNamespaceDeletion PodLifecycleSleepAction
      PodLifecycleSleepActionAllowZero RelaxedDNSSearchValidation ResilientWatchCacheInitialization RetryGenerateName
      SchedulerQueueingHints SidecarContainers StreamingCollectionEncodingToJSON
      StreamingCollectionEncodingToProtobuf StructuredAuthenticationConfiguration`,
  },
  ignored: {
    '+': `ContainerCheckpoint ContextualLogging CPUManagerPolicyBetaOptions DetectCacheInconsistency
      DRASchedulerFilterTimeout GracefulNodeShutdown GracefulNodeShutdownBasedOnPodPriority
      KubeletPodResourcesListUseActivePods KubeletSeparateDiskGC KubeletServiceAccountTokenForCredentialProviders
      ListFromCacheSnapshot LoggingBetaOptions ReloadKubeletServerCertificateFile RotateKubeletServerCertificate
      SchedulerAsyncPreemption SchedulerPopFromBackoffQ SizeBasedListCostEstimate
      StatefulSetSemanticRevisionComparison StorageNamespaceIndex TopologyManagerPolicyBetaOptions
      WindowsGracefulNodeShutdown`,
    '+++.': 'PreventStaticPodAPIReferences',
    '+++T': 'DisableCPUQuotaWithExclusiveCPUs PodReadyToStartContainersCondition',
    '++T': `DeclarativeValidation DisableNodeKubeProxyVersion InOrderInformers KubeletFineGrainedAuthz
      KubeletPodResourcesDynamicResources KubeletPodResourcesGet KubeletPSI SELinuxMountReadWriteOncePod
      TopologyManagerPolicyOptions`,
    '+T': 'DisableAllocatorDualWrite ExecProbeTimeout ImageMaximumGCAge SystemdWatchdog',
    '-': `AllowDNSOnlyNodeCSR APIServingWithRoutine ClientsAllowCBOR ClientsPreferCBOR CloudControllerManagerWebhook
      CPUManagerPolicyAlphaOptions EventedPLEG InPlacePodVerticalScalingExclusiveCPUs
      InPlacePodVerticalScalingExclusiveMemory KubeletRegistrationGetOnExistsOnly
      LocalStorageCapacityIsolationFSQuotaMonitoring LoggingAlphaOptions PodAndContainerStatsFromCRI QOSReserved
      ReduceDefaultCrashLoopBackOffDecay RuntimeClassInImageCriApi SchedulerAsyncAPICalls
      TopologyManagerPolicyAlphaOptions WindowsCPUAndMemoryAffinity WindowsHostNetwork`,
    '-+': 'InformerResourceVersion KubeletCrashLoopBackOffMax KubeletEnsureSecretPulledImages WatchListClient',
    '--+': 'CustomCPUCFSQuotaPeriod UnknownVersionInteroperabilityProxy',
    '--+T': 'WatchCacheInitializationPostStartHook',
    '---+': 'ConcurrentWatchObjectDecode MemoryQoS',
    '---F': 'DeclarativeValidationTakeover',
    '--.': 'InPlacePodVerticalScalingAllocatedStatus InTreePluginPortworxUnregister',
    '--F': 'GitRepoVolumeDriver SeparateCacheWatchRPC',
    '--T': 'NodeLogQuery',
    '-F': 'AllowOverwriteTerminationGracePeriodSeconds',
    '.+': 'InOrderInformersBatchProcess OpportunisticBatching',
    '.-': 'ChangeContainerStatusOnKubeletRestart CloudControllerManagerWatchBasedRoutesReconciliation',
    '..+': `AllowServiceExternalIPs AtomicFIFO ClientsAllowCARotation ClientsAllowTLSCacheGC
      DeclarativeValidationBeta ExtendWebSocketsToKubelet ReloadKubeletClientCAFile
      StaleControllerConsistencyDaemonSet StaleControllerConsistencyJob StaleControllerConsistencyReplicaSet
      StaleControllerConsistencyStatefulSet UnlockWhileProcessingFIFO`,
    '..+T': 'PLEGOnDemandRelist',
    '..-': 'ControllerManagerReleaseLeaderElectionLockOnExit CRIListStreaming PodLevelResourceManagers',
    '..-+': 'NativeHistograms PodsAPI',
    '...+': `EtcdRangeStream HPAOptimizedSelectorStore HugepageAwareEviction KubeProxyIPVS NFTablesNetlink
      NodeControllerLeaseCircuitBreaker PodLevelResourcesFixKubeletQOSClass StaleControllerConsistencyHPA
      WebhookRoundTripLoadBalancing`,
    '...-': `ConsistentListFromCacheSkipTimeoutFallback DefaultPodSysctls InterPodAffinityHostnameFastPath
      KubeletAllocatedPodsEndpoint KubeProxyNFTablesLocalhostNodePorts SchedulerPreQueueingHints`,
  },
};

/** Every gate that one of the releases knows. */
export const ALL_GATES: ReadonlyMap<string, GateFacts> = new Map<string, GateFacts>([
  ...Object.entries(GATES),
  ...(['fixed', 'ignored'] as const).flatMap((support) =>
    Object.entries(OTHER_GATES[support]).flatMap(([life, names]) =>
      names.split(/\s+/).map((name) => [name, { life, support }] as const),
    ),
  ),
]);

/** Returns the state of a gate in a release. */
export const stateOf = ({ life }: GateFacts, release: Release): GateState =>
  (life[RELEASES.indexOf(release)] ?? life.at(-1)) as GateState;

/** Reports whether a feature is on by default. After its gate is removed, it stays as it last was. */
export const isOnByDefault = ({ life }: GateFacts, release: Release): boolean =>
  /[+T]\.*$/.test(life.slice(0, RELEASES.indexOf(release) + 1));
