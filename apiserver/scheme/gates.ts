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
  /** In earlier releases, whose form of the feature Keelson does not have, the gate cannot be switched on. */
  readonly supportedSince?: Release;
  readonly needs?: readonly string[];
  /** Until the gate is on by default, its kinds have only alpha or beta versions, which Keelson does not serve. */
  readonly addsKinds?: boolean;
}

/**
 * The gates that the code names. Source of all lives: Kubernetes
 * test/compatibility_lifecycle/reference/versioned_feature_list.yaml, and client-go features/known_features.go.
 * docs/operating/upgrading.md#kubernetes-releases has the sources for 1.38, and names the defaults that are assumed.
 */
export const GATES = {
  AllowUnsafeMalformedObjectDeletion: { life: '---+' },
  APIResponseCompression: { life: '+' },
  AtomicWriteVolumeUserFields: { life: '...-+', supportedSince: '1.38' },
  ClearingNominatedNodeNameAfterBinding: { life: '-+' },
  ClusterTrustBundle: { life: '---+', addsKinds: true },
  ClusterTrustBundleProjection: { life: '---+', needs: ['ClusterTrustBundle'] },
  ComponentFlagz: { life: '--+' },
  ComponentStatusz: { life: '--+' },
  ConstrainedImpersonation: { life: '.-+' },
  ContainerRestartRules: { life: '-+' },
  ContainerStopSignals: { life: '----+', supportedSince: '1.38' },
  CRDObservedGenerationTracking: { life: '.-+' },
  DeploymentReplicaSetTerminatingReplicas: { life: '-+' },
  DRAConsumableCapacity: { life: '--+' },
  DRADeviceBindingConditions: { life: '--++T' },
  DRADeviceTaintRules: { life: '.--+T', needs: ['DRADeviceTaints'], addsKinds: true },
  DRADeviceTaints: { life: '--++T' },
  DRAExtendedResource: { life: '--+T' },
  DRAFractionalCapacityRange: { life: '...-+', supportedSince: '1.38' },
  DRAListTypeAttributes: { life: '..--+', supportedSince: '1.38' },
  DRAOptionalNodeOperations: { life: '...-+', supportedSince: '1.38' },
  DRAPartitionableDevices: { life: '--++T' },
  DRAPrioritizedList: { life: '+++T' },
  DRAResourceClaimGranularStatusAuthorization: { life: '..+' },
  EmptyDirVolumeMode: { life: '...-', supportedSince: '1.38' },
  EnvFiles: { life: '-+++T' },
  ExcludeAdmissionWebhookVirtualResources: { life: '...+' },
  GRPCContainerProbeTLS: { life: '...-+', supportedSince: '1.38' },
  H2CContainerProbe: { life: '...-+', supportedSince: '1.38' },
  HostnameOverride: { life: '-++T' },
  HPAConfigurableTolerance: { life: '-++T' },
  HPAGeneration: { life: '...+T' },
  HPAScaleToZero: { life: '---+' },
  ImageVolume: { life: '-+T' },
  InPlacePodLevelResourcesVerticalScaling: { life: '.-+', needs: ['PodLevelResources', 'NodeDeclaredFeatures'] },
  InPlacePodVerticalScalingInitContainers: { life: '..+T', needs: ['NodeDeclaredFeatures'] },
  InPlacePodVerticalScalingMemoryBackedVolumes: { life: '...-+', supportedSince: '1.38' },
  InPlacePodVerticalScalingSchedulerPreemption: { life: '...-+', supportedSince: '1.38' },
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
  ShardedListAndWatch: { life: '..--+', supportedSince: '1.38' },
  StatefulSetRecreateStrategy: { life: '...-+', supportedSince: '1.38' },
  StorageCapacityScoring: { life: '---+' },
  StorageVersionMigrator: { life: '---+', addsKinds: true },
  StrictIPCIDRValidation: { life: '--++T' },
  VolumeLimitScaling: { life: '.--+' },
  WatchList: { life: '++++T' },
  WatchListCompression: { life: '...+' },

  // Features that Keelson does not have. They are always off, so their fields are dropped.
  APIServerWebhookAuthenticationToken: { life: '...-', support: 'fixed' },
  CgroupNamespacesSupport: { life: '....-', support: 'fixed' },
  CgroupOptions: { life: '....-', support: 'fixed' },
  ConditionalAuthorization: { life: '....-', support: 'fixed' },
  CoordinatedLeaderElection: { life: '-', support: 'fixed' },
  CSIControllerGetNodeInfo: { life: '....-', support: 'fixed' },
  CSIVolumeHealth: { life: '-', support: 'ignored' },
  DRADerivedAttributes: { life: '...-', support: 'fixed' },
  DRADeviceCompatibilityGroups: { life: '...-', support: 'fixed' },
  DRAExtendedResourceCapacity: { life: '....-', support: 'fixed' },
  DRANodeAllocatableResources: { life: '..-', support: 'fixed' },
  DRAPartitionableDevicesType: { life: '...-', support: 'fixed' },
  DRASharedConsumableCapacity: { life: '....-', support: 'fixed' },
  EvictionRequestAPI: { life: '...-', support: 'fixed' },
  GenericWorkload: { life: '.-', support: 'fixed' },
  ImageVolumeWithDigest: { life: '..-', support: 'fixed' },
  NetworkIsolatedPods: { life: '....-', support: 'fixed' },
  PodFailurePolicyName: { life: '....-', support: 'fixed' },
  SecurityProfileOCI: { life: '....-', support: 'fixed' },
  VolumeBindMountOptions: { life: '...-', support: 'fixed' },
  WorkloadWithDeployment: { life: '....-', support: 'fixed' },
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
      MatchLabelKeysInPodTopologySpreadSelectorMerge OpenAPIEnums PodDeletionCost RemoteRequestHeaderUID
      ServiceAccountNodeAudienceRestriction StorageVersionHash StructuredAuthenticationConfigurationEgressSelector
      TokenRequestServiceAccountUIDValidation UnauthenticatedHTTP2DOSMitigation`,
    '++++T': 'PortForwardWebsockets TranslateStreamCloseWebsocketRequests',
    '+++T': 'DRAResourceClaimDeviceStatus',
    '++T': `DRAAdminAccess ExternalServiceAccountTokenSigner ProcMountType SELinuxChangePolicy UserNamespacesSupport
      VolumeAttributesClass`,
    '+T': 'PodObservedGenerationTracking',
    '+TTT.': `AggregatedDiscoveryRemoveBetaType DynamicResourceAllocation InPlacePodVerticalScaling JobManagedBy
      PreferSameTrafficDistribution SupplementalGroupsPolicy`,
    '-': `AllAlpha AllowInsecureKubeletCertificateSigningRequests CBORServingAndStorage CrossNamespaceVolumeDataSource
      KMSv1 PodLogsQuerySplitStreams StorageVersionAPI`,
    '-.': 'UserNamespacesPodSecurityStandards',
    '.+': 'StructuredAuthenticationConfigurationJWKSMetrics',
    '.+++T': 'AuthorizePodWebsocketUpgradeCreatePermission',
    '.+T': 'CSIServiceAccountTokenSecrets',
    '.-': 'MutablePVNodeAffinity TaintTolerationComparisonOperators UserNamespacesHostNetworkSupport',
    '.--.': 'GangScheduling',
    '..+': 'ServiceCIDRStatusFieldWiping',
    '..-': 'DRAResourcePoolStatus DRAWorkloadResourceClaims TopologyAwareWorkloadScheduling',
    '..-.': 'WorkloadAwarePreemption',
    '...-': 'CompositePodGroup NodeLifecycleConditions',
    '...-.': 'PodGroupPreemptionPolicy',
    '....-': `CertificateSigningRequestMLDSA DRAPreemption DynamicContainers DynamicNodeLocalEphemeralVolumes
      KubeAPIServerWorkloadsTrust ManagedFieldsOptOut PerPodPIDLimit PodCertificateMLDSA RequestCostAggregation
      ServiceAccountTokenMLDSA`,
    'F.': 'AllowServiceLBStatusOnNonLB',
    'FF.': 'WatchFromStorageWithoutResourceVersion',
    T: `CPUManagerPolicyOptions KubeletCgroupDriverFromCRI NodeInclusionPolicyInPodTopologySpread
      RecursiveReadOnlyMounts RelaxedEnvironmentVariableValidation`,
    'T.': `ComponentSLIs CronJobsScheduledAnnotation LoadBalancerIPMode PodIndexLabel ProbeHostPodSecurityStandards
      SizeMemoryBackedVolumes StatefulSetAutoDeletePVC StrictCostEnforcementForVAP StrictCostEnforcementForWebhooks`,
    'TT.': `CSIMigrationPortworx HonorPVReclaimPolicy MemoryManager ServiceTrafficDistribution
      StructuredAuthorizationConfiguration TopologyAwareHints`,
    'TTT.': `AnonymousAuthConfigurableEndpoints AnyVolumeDataSource APIServerTracing AuthorizeNodeWithSelectors
      AuthorizeWithSelectors BtreeWatchCache ConsistentListFromCache JobBackoffLimitPerIndex JobPodReplacementPolicy
      JobSuccessPolicy LogarithmicScaleDown OrderedNamespaceDeletion PodLifecycleSleepAction
      PodLifecycleSleepActionAllowZero RelaxedDNSSearchValidation ResilientWatchCacheInitialization RetryGenerateName
      SchedulerQueueingHints SidecarContainers StreamingCollectionEncodingToJSON StreamingCollectionEncodingToProtobuf
      StructuredAuthenticationConfiguration`,
    'TTTT.': `CRDValidationRatcheting CustomResourceFieldSelectors KubeletTracing MatchLabelKeysInPodAffinity
      MultiCIDRServiceAllocator NFTablesProxyMode NodeSwap PodSchedulingReadiness RecoverVolumeExpansionFailure
      SeparateTaintEvictionController ServiceAccountTokenJTI ServiceAccountTokenNodeBinding
      ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo WinDSR WinOverlay`,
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
    '+T': 'ImageMaximumGCAge',
    '+TTT.': 'DisableAllocatorDualWrite ExecProbeTimeout SystemdWatchdog',
    '-': `AllowDNSOnlyNodeCSR APIServingWithRoutine ClientsAllowCBOR ClientsPreferCBOR CloudControllerManagerWebhook
      CPUManagerPolicyAlphaOptions EventedPLEG InPlacePodVerticalScalingExclusiveCPUs
      InPlacePodVerticalScalingExclusiveMemory KubeletRegistrationGetOnExistsOnly
      LocalStorageCapacityIsolationFSQuotaMonitoring LoggingAlphaOptions PodAndContainerStatsFromCRI QOSReserved
      ReduceDefaultCrashLoopBackOffDecay RuntimeClassInImageCriApi SchedulerAsyncAPICalls
      TopologyManagerPolicyAlphaOptions`,
    '-+': 'InformerResourceVersion KubeletCrashLoopBackOffMax KubeletEnsureSecretPulledImages',
    '-+++T': 'WatchListClient',
    '--+': 'CustomCPUCFSQuotaPeriod UnknownVersionInteroperabilityProxy',
    '--+T': 'WatchCacheInitializationPostStartHook',
    '---+': 'ConcurrentWatchObjectDecode MemoryQoS',
    '----+': 'WindowsCPUAndMemoryAffinity',
    '----.': 'WindowsHostNetwork',
    '---F': 'DeclarativeValidationTakeover',
    '--.': 'InPlacePodVerticalScalingAllocatedStatus InTreePluginPortworxUnregister',
    '--F': 'GitRepoVolumeDriver SeparateCacheWatchRPC',
    '--T': 'NodeLogQuery',
    '-FFF.': 'AllowOverwriteTerminationGracePeriodSeconds',
    '.+': 'InOrderInformersBatchProcess OpportunisticBatching',
    '.-': 'ChangeContainerStatusOnKubeletRestart CloudControllerManagerWatchBasedRoutesReconciliation',
    '..+': `AllowServiceExternalIPs AtomicFIFO ClientsAllowCARotation ClientsAllowTLSCacheGC DeclarativeValidationBeta
      ReloadKubeletClientCAFile StaleControllerConsistencyDaemonSet StaleControllerConsistencyJob
      StaleControllerConsistencyReplicaSet StaleControllerConsistencyStatefulSet UnlockWhileProcessingFIFO`,
    '..++T': 'ExtendWebSocketsToKubelet',
    '..+T': 'PLEGOnDemandRelist',
    '..-': 'ControllerManagerReleaseLeaderElectionLockOnExit CRIListStreaming PodLevelResourceManagers',
    '..-+': 'NativeHistograms PodsAPI',
    '...+': `EtcdRangeStream HPAOptimizedSelectorStore HugepageAwareEviction KubeProxyIPVS NFTablesNetlink
      NodeControllerLeaseCircuitBreaker PodLevelResourcesFixKubeletQOSClass StaleControllerConsistencyHPA
      WebhookRoundTripLoadBalancing`,
    '...-': `ConsistentListFromCacheSkipTimeoutFallback DefaultPodSysctls InterPodAffinityHostnameFastPath
      KubeletAllocatedPodsEndpoint`,
    '...-+': 'KubeProxyNFTablesLocalhostNodePorts SchedulerPreQueueingHints',
    '....+': `AllocatorPoolBufferCap ClientsAllowConnectionPool ClientsAllowConnectionPoolFailureAvoidance
      ConsistentGetFromCache OpenAPIV2LazyBuild WatchCacheStallResume WatchFromStorageWithoutPrevKV
      WatchListClientConcurrentDecoding`,
    '....-': 'CloudNodeAdditionalLabelsReconciliation LeaderElectionRecovery ManagedFieldsOptOutClient',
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
