import { type GateFacts, stateOf } from './gates.ts';
import { RELEASES, type Release } from './releases.ts';

/** Kubernetes' names of the stages. A stable gate has none. */
const STAGES = { A: 'ALPHA', B: 'BETA', G: '', D: 'DEPRECATED' } as const;
type Letter = keyof typeof STAGES;

/** The stage of most gates with a state. */
const USUAL = { '-': 'A', '+': 'B', T: 'G', F: 'D' } as const;

/**
 * The other gates, by their stages in 1.34 to 1.37; `.` stands for the usual one. Source: Kubernetes
 * test/compatibility_lifecycle/reference/versioned_feature_list.yaml.
 */
const UNUSUAL: ReadonlyMap<string, string> = new Map(
  Object.entries({
    '...B': `DRAFractionalCapacityRange DRAWorkloadResourceClaims GenericWorkload PodAndContainerStatsFromCRI
      PodLevelResourceManagers`,
    '...D': 'KubeProxyIPVS',
    '...G': 'DRADeviceTaints InformerResourceVersion',
    '..BG': 'DRADeviceTaintRules',
    '..DD': 'ServiceCIDRStatusFieldWiping',
    '..GG': 'AllowServiceExternalIPs CustomCPUCFSQuotaPeriod',
    '.BBB': 'CRDObservedGenerationTracking MaxUnavailableStatefulSet',
    '.BBG': 'PodCertificateRequest StorageVersionMigrator',
    BBBB: `ConcurrentWatchObjectDecode CoordinatedLeaderElection LocalStorageCapacityIsolationFSQuotaMonitoring
      SchedulerAsyncAPICalls`,
    BBBG: 'ClusterTrustBundle ClusterTrustBundleProjection SELinuxMount WatchCacheInitializationPostStartHook',
    BBDD: 'DeclarativeValidationTakeover DisableCPUQuotaWithExclusiveCPUs',
    BBGG: 'DRAPrioritizedList ImageVolume MutableCSINodeAllocatableCount MutatingAdmissionPolicy NodeLogQuery',
    DDDD: `AggregatedDiscoveryRemoveBetaType AllowDNSOnlyNodeCSR AllowInsecureKubeletCertificateSigningRequests
      AllowOverwriteTerminationGracePeriodSeconds ChangeContainerStatusOnKubeletRestart DisableNodeKubeProxyVersion
      GitRepoVolumeDriver KMSv1 KubeletPodResourcesListUseActivePods KubeletRegistrationGetOnExistsOnly
      SeparateCacheWatchRPC StorageNamespaceIndex WindowsHostNetwork`,
    GGGG: `DisableAllocatorDualWrite DynamicResourceAllocation ExecProbeTimeout TopologyManagerPolicyOptions
      VolumeAttributesClass`,
  }).flatMap(([stages, names]) => names.split(/\s+/).map((name) => [name, stages] as const)),
);

/** Returns the stage of a gate in a release, or undefined if the release does not know the gate. */
export function stageOf(name: string, facts: GateFacts, release: Release): string | undefined {
  const state = stateOf(facts, release);
  if (state === '.') return undefined;
  const stages = UNUSUAL.get(name) ?? '.';
  const letter = stages[RELEASES.indexOf(release)] ?? stages.at(-1);
  return STAGES[letter === '.' ? USUAL[state] : (letter as Letter)];
}
