import { MISSING_FEATURES } from '../../../apiserver/api/gates/missing.ts';
import { ALL_GATES } from '../../../apiserver/scheme/gates.ts';

/**
 * Why a gate may be on:
 * - a test of its behaviour: a file below test/, and a part of the test's title or of its case in a table;
 * - `nodes`: the kubelet or kube-proxy acts, and the control plane at most validates and stores a field;
 * - `internals`: it selects between implementations within Kubernetes or client-go;
 * - `missing`: the manual says so, and an object that uses it gets a warning.
 */
export type Behavior = { readonly file: string; readonly text: string } | 'nodes' | 'internals' | 'missing';
type Row = readonly [gate: string, Behavior];

const testedIn = (file: string, texts: Readonly<Record<string, string>>): readonly Row[] =>
  Object.entries(texts).map(([gate, text]) => [gate, { file, text }]);
const all = (behavior: Behavior, gates: string): readonly Row[] => gates.split(/\s+/).map((gate) => [gate, behavior]);

/** Every gate that is on in a served release. Decide a row from the places where Kubernetes' source reads the gate. */
export const GATE_BEHAVIOR: readonly Row[] = [
  ...testedIn('apiserver/api/release-1-37.test.ts', {
    AllowUnsafeMalformedObjectDeletion: 'deletes an unreadable object',
    ExcludeAdmissionWebhookVirtualResources: 'does not send reviews to webhooks',
    HPAGeneration: "counts an autoscaler's generations",
    PodLevelResourcesFixDefaulting: 'derives Pod-level limits',
    WatchListCompression: 'compresses a watch list',
  }),
  ...testedIn('apiserver/api/release-1-38.test.ts', {
    InPlacePodVerticalScalingMemoryBackedVolumes: 'resizes a volume in memory',
    ShardedListAndWatch: 'puts each object in exactly one shard',
  }),
  ...testedIn('workloads/release-1-38.test.ts', {
    InPlacePodVerticalScalingSchedulerPreemption: 'preempts for a deferred resize',
    StatefulSetRecreateStrategy: 'recreates a StatefulSet',
  }),
  ...testedIn('apiserver/api/releases.test.ts', {
    ClearingNominatedNodeNameAfterBinding: 'the nomination of a bound Pod',
    MutablePodResourcesForSuspendedJobs: 'new resources for a suspended Job',
    StrictIPCIDRValidation: 'an address with a leading zero',
  }),
  ...testedIn('apiserver/api/gates.test.ts', {
    APIResponseCompression: 'APIResponseCompression=false',
    ConstrainedImpersonation: 'ConstrainedImpersonation=false',
    CRDObservedGenerationTracking: 'CRDObservedGenerationTracking=false',
    PodTopologyLabelsAdmission: 'PodTopologyLabelsAdmission=false',
  }),
  ...testedIn('apiserver/api/gate-cases.ts', {
    InPlacePodVerticalScalingInitContainers: 'InPlacePodVerticalScalingInitContainers',
    RelaxedServiceNameValidation: 'RelaxedServiceNameValidation',
  }),
  ...testedIn('apiserver/api/gated-behavior.test.ts', {
    AuthorizePodWebsocketUpgradeCreatePermission: 'a GET of exec needs the verb create',
    MutableCSINodeAllocatableCount: "a driver's volume limit can change",
    OpenAPIEnums: 'OpenAPI lists the values of an enumeration',
    RetryGenerateName: 'a generated name that is taken is replaced',
    ServiceCIDRStatusFieldWiping: 'a new ServiceCIDR loses its status',
    ServiceAccountTokenJTI: 'a token has an ID, and ends with its node',
    ServiceAccountTokenNodeBinding: 'a token has an ID, and ends with its node',
    ServiceAccountTokenNodeBindingValidation: 'a token has an ID, and ends with its node',
    TokenRequestServiceAccountUIDValidation: 'a request for another UID gets no token',
  }),
  ...testedIn('apiserver/api/gated-kinds/kinds.test.ts', {
    ClusterTrustBundle: 'validate, admit and authorize',
    PodCertificateRequest: 'validate, admit and authorize',
  }),
  ...testedIn('apiserver/api/answers.test.ts', {
    StorageVersionHash: 'storage version hash',
  }),
  ...testedIn('apiserver/z-pages.test.ts', {
    ComponentFlagz: 'serves /flagz without secrets and /statusz',
    ComponentStatusz: 'serves /flagz without secrets and /statusz',
  }),
  ...testedIn('apiserver/http/health.test.ts', {
    ComponentSLIs: 'the indicators show it',
  }),
  ...testedIn('apiserver/handlers/list-watch.test.ts', {
    WatchList: 'end the initial state with an annotated bookmark',
  }),
  ...testedIn('apiserver/handlers/streams.test.ts', {
    ExtendWebSocketsToKubelet: 'all for a kubelet that translates by itself, are passed on',
    PortForwardWebsockets: 'port forwarding carries SPDY in binary messages',
    TranslateStreamCloseWebsocketRequests: 'a v5 client ends its input',
  }),
  ...testedIn('apiserver/admission/static-manifests.test.ts', {
    ManifestBasedAdmissionControlConfig: 'static webhooks and policies also guard',
  }),
  ...testedIn('apiserver/admission/node-restriction.test.ts', {
    KubeletServiceAccountTokenForCredentialProviders: 'registry audience',
    ServiceAccountNodeAudienceRestriction: 'not found in pod spec',
  }),
  ...testedIn('apiserver/authn/front-proxy.test.ts', {
    RemoteRequestHeaderUID: "vouches for the user's UID",
  }),
  ...testedIn('apiserver/allocation/services.test.ts', {
    MultiCIDRServiceAllocator: 'no two Services get the same',
  }),
  ...testedIn('apiserver/authn/authn.test.ts', {
    AllowParsingUserUIDFromCertAuth: 'reports its fingerprint and the UID that it names',
    ServiceAccountTokenPodNodeInfo: 'names the node of the pod',
  }),
  ...testedIn('apiserver/authn/oidc.test.ts', {
    StructuredAuthenticationConfiguration: 'authenticate the user that the claims name',
  }),
  ...testedIn('apiserver/authn/webhooks.test.ts', {
    AnonymousAuthConfigurableEndpoints: 'accepts anonymous requests only where the configuration allows them',
    AuthorizeWithSelectors: 'has its answers cached by user and selectors',
    StructuredAuthorizationConfiguration: 'calls other webhooks when reconfigured',
  }),
  ...testedIn('apiserver/authz/device-status.test.ts', {
    DRAResourceClaimGranularStatusAuthorization: 'the status of a ResourceClaim',
  }),
  ...testedIn('apiserver/authz/node.test.ts', {
    AuthorizeNodeWithSelectors: 'the permissions of a node',
  }),
  ...testedIn('apiserver/release/gate-effects.test.ts', {
    RecoverVolumeExpansionFailure: 'after a failed expansion',
    StrictCostEnforcementForVAP: 'charges a policy',
    StrictCostEnforcementForWebhooks: 'charges a webhook',
  }),
  ...testedIn('apiserver/controllers/own-objects.test.ts', {
    APIServerIdentity: 'the identity Lease',
  }),
  ...testedIn('server/follow-files.test.ts', {
    StructuredAuthenticationConfigurationJWKSMetrics: "the fetches of an issuer's keys",
  }),
  ...testedIn('apiserver/controllers/storage-migration.test.ts', {
    StorageVersionMigrator: 'rewrites the objects that are in another form',
  }),
  ...testedIn('apiserver/crd/rules.test.ts', {
    CRDValidationRatcheting: 'optionalOldSelf',
  }),
  ...testedIn('apiserver/cases/admission/policies.ts', {
    MutatingAdmissionPolicy: 'mutatingPolicyCases',
  }),
  ...testedIn('apiserver/cases/admission/pod-security.ts', {
    ProbeHostPodSecurityStandards: 'Probe',
    ProcMountType: 'procMount',
    UserNamespacesSupport: 'hostUsers',
  }),
  ...testedIn('apiserver/cases/apiextensions/custom-resource.ts', {
    CustomResourceFieldSelectors: '?fieldSelector=spec.text',
  }),
  ...testedIn('apiserver/cases/core/persistent-volume-claim.ts', {
    AnyVolumeDataSource: 'dataSourceRef',
  }),
  ...testedIn('apiserver/cases/core/pod-details.ts', {
    MatchLabelKeysInPodAffinity: 'mismatchLabelKeys',
  }),
  ...testedIn('apiserver/cases/resource/resource-claim.ts', {
    DRAResourceClaimDeviceStatus: 'networkData',
  }),
  ...testedIn('workloads/gated-behavior.test.ts', {
    CronJobsScheduledAnnotation: "a CronJob's Job has its scheduled time",
    DRAAdminAccess: 'an administrator gets a device that is in use',
    DRAPartitionableDevices: 'partitions of a device share its counters',
    JobManagedBy: 'a Job of another manager gets no Pod',
    LogarithmicScaleDown: 'a scale-down goes by cost, and then by the magnitude of the age',
    PodDeletionCost: 'a scale-down goes by cost, and then by the magnitude of the age',
    MatchLabelKeysInPodTopologySpread: 'spreading counts only the Pods with the same matchLabelKeys',
    MatchLabelKeysInPodTopologySpreadSelectorMerge: 'spreading counts only the Pods with the same matchLabelKeys',
    MutableSchedulingDirectivesForSuspendedJobs: 'a Job that is suspended again can be moved',
    NodeInclusionPolicyInPodTopologySpread: 'spreading counts excluded nodes only on request',
    OrderedNamespaceDeletion: 'a namespace loses its Pods first',
    PodIndexLabel: 'the Pod of a StatefulSet has its index as a label',
    InPlacePodLevelResourcesVerticalScaling: 'Pod-level requests count, also after a resize',
    PodLevelResources: 'Pod-level requests count, also after a resize',
    PodSchedulingReadiness: 'a Pod waits for its scheduling gate',
  }),
  ...testedIn('workloads/controllers/autoscaling-apis.test.ts', {
    HPAConfigurableTolerance: "an autoscaler's own tolerance",
  }),
  ...testedIn('workloads/controllers/compared.test.ts', {
    DeploymentReplicaSetTerminatingReplicas: 'a ReplicaSet does not release a terminating Pod',
    JobBackoffLimitPerIndex: 'a failing Job counts the Pods that it stops, but not their indexes',
    JobPodReplacementPolicy: 'a failing Job counts the Pods that it stops, but not their indexes',
  }),
  ...testedIn('workloads/controllers/corner-cases.test.ts', {
    JobSuccessPolicy: 'do not count the Pods that a success policy stops as failed',
    PreferSameTrafficDistribution: 'write the hints of a traffic distribution',
    ServiceTrafficDistribution: 'write the hints of a traffic distribution',
    SeparateTaintEvictionController: 'count a toleration from when the Pod meets the taint',
  }),
  ...testedIn('workloads/controllers/device-taints.test.ts', {
    DRADeviceTaintRules: 'in a rule evicts the Pods whose tolerations have ended',
    DRADeviceTaints: 'in a ResourceSlice evicts only while',
  }),
  ...testedIn('workloads/controllers/pod-removal.test.ts', {
    PodObservedGenerationTracking: 'fails and releases the Pods of a node that is out of service',
  }),
  ...testedIn('workloads/controllers/reports.test.ts', {
    VolumeAttributesClass: 'count the claims of a volume attributes class in its quota',
  }),
  ...testedIn('workloads/controllers/single-controllers.test.ts', {
    StatefulSetSemanticRevisionComparison: 'a revision that lacks newer defaults starts no update',
  }),
  ...testedIn('workloads/controllers/workloads.test.ts', {
    StatefulSetAutoDeletePVC: 'the claims of a StatefulSet are deleted with it',
  }),
  ...testedIn('workloads/scheduler/choice.test.ts', {
    InPlacePodVerticalScaling: 'a Pod holds its old requests until a resize is done',
  }),
  ...testedIn('workloads/scheduler/claims-and-preemption.test.ts', {
    DRAPrioritizedList: 'follows selectors, taints, constraints and alternatives',
    DynamicResourceAllocation: 'creates claims from a template, and gives each device to one of them',
    VolumeLimitScaling: 'waits for a CSI driver that must be on the node',
  }),
  ...testedIn('workloads/scheduler/devices/rules.test.ts', {
    DRAFractionalCapacityRange: 'a request for capacity is rounded up',
    DRAListTypeAttributes: 'list attributes match by a common value',
    DRAOptionalNodeOperations: 'a device that skips node operations',
  }),
  ...testedIn('workloads/scheduler/devices.test.ts', {
    DRAConsumableCapacity: 'claims share a device until its capacity is consumed',
    DRADeviceBindingConditions: 'a Pod is bound when the binding conditions of its device are met',
    DRAExtendedResource: 'a DeviceClass provides an extended resource',
    NodeDeclaredFeatures: 'a Pod waits for a node that declares the features that it needs',
  }),
  ...testedIn('workloads/controllers/zone-hints.test.ts', {
    TopologyAwareHints: 'topology-mode gives each zone endpoints',
  }),
  ...testedIn('workloads/scheduler/large-pods.test.ts', {
    DRASchedulerFilterTimeout: 'the search for devices ends at its deadline',
    SidecarContainers: 'an init container counts with the sidecars before it',
  }),
  ...testedIn('workloads/storage/binding.test.ts', {
    HonorPVReclaimPolicy: 'leaves the expansion and deletion of an in-tree volume to its CSI driver',
  }),
  ...testedIn('workloads/storage/scheduling.test.ts', {
    NominatedNodeNameForExpectation: 'holds its node until it is bound there',
  }),
  ...testedIn('workloads/storage/sources.ts', {
    CSIMigrationPortworx: 'pxd.portworx.com',
  }),
  ...testedIn('conformance/controllers-1-37.test.ts', {
    HPAScaleToZero: 'an autoscaler scales to zero and back',
    MaxUnavailableStatefulSet: 'with maxUnavailable',
    PersistentVolumeClaimUnusedSinceTime: 'a bound claim reports whether a Pod needs it',
  }),
  ...testedIn('conformance/kube-components/judged.test.ts', {
    StorageCapacityScoring: 'kube-scheduler agrees with each decision',
  }),
  ...all(
    'nodes',
    `AllowServiceExternalIPs AtomicWriteVolumeUserFields ClusterTrustBundleProjection ContainerCheckpoint
    ContainerRestartRules ContainerStopSignals CPUManagerPolicyBetaOptions CPUManagerPolicyOptions
    CSIServiceAccountTokenSecrets CustomCPUCFSQuotaPeriod DisableCPUQuotaWithExclusiveCPUs DisableNodeKubeProxyVersion
    EnvFiles ExecProbeTimeout GracefulNodeShutdown GracefulNodeShutdownBasedOnPodPriority GRPCContainerProbeTLS
    H2CContainerProbe HostnameOverride HugepageAwareEviction ImageMaximumGCAge ImageVolume KubeletCgroupDriverFromCRI
    KubeletCrashLoopBackOffMax KubeletEnsureSecretPulledImages KubeletFineGrainedAuthz KubeletInUserNamespace
    KubeletPodResourcesDynamicResources KubeletPodResourcesGet KubeletPodResourcesListUseActivePods KubeletPSI
    KubeletSeparateDiskGC KubeletTracing KubeProxyIPVS KubeProxyNFTablesLocalhostNodePorts LoadBalancerIPMode
    MemoryManager MemoryQoS NFTablesNetlink NFTablesProxyMode NodeLogQuery NodeSwap PLEGOnDemandRelist
    PodLevelResourcesFixKubeletQOSClass PodLifecycleSleepAction PodLifecycleSleepActionAllowZero
    PodReadyToStartContainersCondition PodsAPI PreventStaticPodAPIReferences RecursiveReadOnlyMounts
    RelaxedDNSSearchValidation RelaxedEnvironmentVariableValidation ReloadKubeletClientCAFile
    ReloadKubeletServerCertificateFile ResourceHealthStatus ResourceHealthStatusMessage
    RestartAllContainersOnContainerExits RotateKubeletServerCertificate SELinuxChangePolicy SELinuxMount
    SELinuxMountReadWriteOncePod SizeMemoryBackedVolumes SupplementalGroupsPolicy SystemdWatchdog
    TopologyManagerPolicyBetaOptions TopologyManagerPolicyOptions WindowsCPUAndMemoryAffinity
    WindowsGracefulNodeShutdown WinDSR WinOverlay`,
  ),
  ...all(
    'internals',
    `AllocatorPoolBufferCap AtomicFIFO BtreeWatchCache ClientsAllowCARotation ClientsAllowConnectionPool
    ClientsAllowConnectionPoolFailureAvoidance ClientsAllowTLSCacheGC ConcurrentWatchObjectDecode
    ConsistentGetFromCache ConsistentListFromCache ContextualLogging DeclarativeValidation DeclarativeValidationBeta
    DetectCacheInconsistency DisableAllocatorDualWrite EtcdRangeStream HPAOptimizedSelectorStore
    InformerResourceVersion InOrderInformers InOrderInformersBatchProcess ListFromCacheSnapshot LoggingBetaOptions
    NodeControllerLeaseCircuitBreaker OpenAPIV2LazyBuild OpportunisticBatching ResilientWatchCacheInitialization
    SchedulerAsyncPreemption SchedulerPopFromBackoffQ SchedulerPreQueueingHints SchedulerQueueingHints
    SizeBasedListCostEstimate StaleControllerConsistencyDaemonSet StaleControllerConsistencyHPA
    StaleControllerConsistencyJob StaleControllerConsistencyReplicaSet StaleControllerConsistencyStatefulSet
    StorageNamespaceIndex StreamingCollectionEncodingToJSON StreamingCollectionEncodingToProtobuf
    UnlockWhileProcessingFIFO WatchCacheInitializationPostStartHook WatchCacheStallResume
    WatchFromStorageWithoutPrevKV WatchListClient WatchListClientConcurrentDecoding WebhookRoundTripLoadBalancing`,
  ),
  ...Object.keys(MISSING_FEATURES)
    .filter((name) => ALL_GATES.has(name))
    .map((gate): Row => [gate, 'missing']),
];
