import type { MissingRoute } from '../../../apiserver/admission/extensions/route-monitor.ts';
import type { Pause } from '../../../apiserver/controller-runner/pauses.ts';
import type { ControllersReport } from '../../../apiserver/controller-runner/report.ts';
import type { UnreadableReport } from '../../../apiserver/store/unreadable-report.ts';
import type { Shortage } from '../../../base/usage-report.ts';
import type { AddonName } from '../../../workloads/addons/settings.ts';
import type { RecordedStore } from '../../apiserver/store-record.ts';
import type { NodeState } from '../../nodes/node-state.ts';
import type { Risk } from '../../nodes/risks.ts';
import type { ProofRecord } from '../backup/records.ts';
import type { SettingsProblem } from '../settings/report.ts';
import type { Step } from '../state/adoption.ts';
import type { Health } from '../state/cluster.ts';
import type { RejectedKey } from '../state/kms.ts';
import type { ReleaseState } from '../state/settings/release.ts';
import type { Remedy } from './problems.ts';

/** The observed state of a cluster. With its problems, it is the JSON of `keelson status`. */
export interface Observation {
  /** The cluster ID. Like all IDs here, it is hexadecimal. */
  readonly clusterId: string;
  /** The leader's name, or null if the members know of no leader. */
  readonly leader: string | null;
  /** The newest revision that a member knows. */
  readonly revision: number;
  readonly members: readonly MemberStatus[];
  readonly alarms: readonly { readonly member: string; readonly alarm: string }[];
  readonly apiServers: readonly ApiServerStatus[];
  /** Stored objects that a running API server cannot read. Absent if there are none. */
  readonly unreadable?: UnreadableReport | undefined;
  /** The backup status that the leader reports. Absent without continuous backup or without a leader. */
  readonly backup?: BackupStatus | undefined;
  /** Set if a restore has ended the masters' backup, and it was neither turned on again nor given up. */
  readonly lostArchive?: true;
  readonly controllers?: ControllersStatus | undefined;
  /** This and the next three are absent if they were not checked. */
  readonly nodes?: NodesStatus | undefined;
  readonly addons?: readonly AddonStatus[] | undefined;
  readonly blockingWebhooks?: readonly BlockingWebhook[] | undefined;
  readonly unavailableApis?: readonly UnavailableApi[] | undefined;
  /** Only in a cluster of `keelson setup` that has not chosen another CA for its kubelets. */
  readonly kubelets?: KubeletsStatus | undefined;
  readonly unenforcedPolicies?: UnenforcedPolicies | undefined;
  /** The IDs of the masters' tokens that an older release has registered without expiry. Absent if there are none. */
  readonly unlimitedTokens?: readonly string[];
  /** Services of webhooks and aggregated APIs that an API server cannot reach. Absent if there are none. */
  readonly missingRoutes?: readonly (MissingRoute & { readonly server: string })[];
  /** The step, from 1, of an unfinished rotation of the CAs. */
  readonly rotationStep?: number | undefined;
  /** Why the masters have stopped that rotation. */
  readonly rotationStopped?: string | undefined;
  /** The masters for which they are waiting, while they continue it by themselves. */
  readonly rotationAwaits?: readonly string[] | undefined;
  /** The last errors of the reconcilers that keep failing, by master and name. Absent if there are none. */
  readonly reconcilerErrors?: Readonly<Record<string, Health['failing']>>;
  /** The number of the masters' generation, which each restore and recovery raises. */
  readonly generation?: number | undefined;
  /** Other generations that are running, or that claim in the archive to replace this one. Absent if there are none. */
  readonly otherGenerations?: readonly OtherGeneration[];
  /** The name of this machine's master, if the cluster does not list it. */
  readonly unlistedMaster?: string;
  /** The nodes' balancer, if kube-proxy does not use it because a node could not connect to it. */
  readonly rejectedBalancer?: string;
  /** Set on a master of a cluster that comes from kubeadm. */
  readonly adoption?: Step['stage'] | undefined;
  /** The Kubernetes release of a cluster of masters. */
  readonly kubernetes?: ReleaseState;
  /** The keys that the KMS plugin of some master rejects. Absent if there are none. */
  readonly rejectedKeys?: readonly RejectedKey[];
  readonly settingsProblems?: readonly SettingsProblem[] | undefined;
  /** The stores of --etcd-servers-overrides. Absent if there are none. */
  readonly otherStores?: readonly OtherStoreStatus[];
  readonly notChecked: readonly NotChecked[];
}

export interface NodesStatus {
  readonly count: number;
  readonly notReady: readonly Pick<NodeState, 'name' | 'health' | 'isCordoned'>[];
  /** The machines that need `keelson setup update`. */
  readonly outdated: readonly { readonly name: string; readonly reason: string }[];
  /** The nodes that have a risk which the user has not accepted. Absent if there are none. */
  readonly risks?: readonly { readonly name: string; readonly risk: Risk }[];
  /** Why no node accepts ordinary Pods. */
  readonly unschedulable?: string | undefined;
}

export interface KubeletsStatus {
  /** Whether the API servers verify them. */
  readonly areVerified: boolean;
  /** The nodes whose serving certificate fails the verification. */
  readonly invalid: readonly string[];
  /** The nodes that are down, unreachable or new, or for which no time was left. */
  readonly unknown: readonly string[];
}

export interface UnenforcedPolicies {
  /** The cluster's setting. */
  readonly addons: readonly string[];
  /** A DaemonSet that should enforce them, as `namespace/name`. */
  readonly enforcer?: string | undefined;
}

/** An installed add-on, with the numbers of its Pods. */
export interface AddonStatus {
  readonly name: AddonName;
  readonly ready: number;
  readonly desired: number;
  /** Absent if the missing Pods are still starting, or their nodes are out of service. */
  readonly failure?: string;
}

export interface UnavailableApi {
  readonly name: string;
  /** `namespace/name`. A webhook with a URL has none. */
  readonly service?: string | undefined;
  readonly reason: string;
}

export interface BlockingWebhook extends UnavailableApi {
  /** `plural/name`. */
  readonly configuration: string;
  readonly resources: readonly string[];
}

export interface OtherGeneration {
  /** Its timeline, if it is known only from the archive. */
  readonly timeline?: number | undefined;
  readonly number: number;
  /** When it began, by its own clock; 0 for the first. */
  readonly startedMs: number;
  /** The client URL of one of its masters, if it is known to run. */
  readonly url?: string | undefined;
}

/** A subject about which nothing is known. */
export interface NotChecked extends Partial<Remedy> {
  readonly subject: string;
  readonly reason: string;
  /** Whether the check was attempted and failed. Otherwise it is outside the command's reach. */
  readonly failed: boolean;
}

/** Has either the store's status, or the reason why none of its members is reachable. */
export interface OtherStoreStatus extends RecordedStore {
  readonly status?: Observation;
  readonly error?: string;
}

/** One member. A member that is down has no measurements. */
export interface MemberStatus extends MemberMetrics {
  readonly name: string;
  readonly id: string;
  readonly clientUrls: readonly string[];
  readonly role: 'leader' | 'follower' | 'learner' | 'down';
  /** Also set while the member is down. */
  readonly isLearner?: boolean;
  /** The reason why the member is down. */
  readonly error?: string;
  /** Whether it accepts connections, but does not respond. */
  readonly isFrozen?: boolean;
  /** Whether another member answers at its address, as after a restore. */
  readonly isDisplaced?: boolean;
  /** Whether it has forced a new cluster, as `keelson cluster recover` does. */
  readonly hasSeceded?: boolean;
  /** No CA of this cluster has signed its certificate. */
  readonly isUntrusted?: boolean;
  /** The leader that it knows, or null. */
  readonly leaderId?: string | null;
  /** The reason why a linearizable read through it failed. */
  readonly readError?: string | undefined;
  /** The version of the etcd API. */
  readonly version?: string;
  readonly revision?: number;
  readonly raftTerm?: number;
  readonly raftIndex?: number;
  readonly sizeBytes?: number;
  readonly inUseBytes?: number;
  readonly quotaBytes?: number;
}

/** The state of a member according to its /metrics. */
export interface MemberMetrics {
  /** The reason why the other fields are missing. */
  readonly metricsError?: string;
  /** Absent for etcd. */
  readonly keelsonVersion?: string | undefined;
  readonly nodeVersion?: string | undefined;
  readonly quotaShare?: number | undefined;
  /** Whether its disk or memory is nearly full. */
  readonly hasShortage?: boolean;
  /** The IDs of the members to which it has no connection. */
  readonly disconnected?: readonly string[];
  readonly isDiskSlow?: boolean;
  /** Whether an earlier image's default lets anyone on the network use it. */
  readonly isOpenByDefault?: boolean;
  /** On the leader, the entries that each follower lacks, by ID. */
  readonly followerLag?: Readonly<Record<string, number>>;
  readonly backup?: BackupStatus | undefined;
  /** The snapshots in a master's directory, and the age of the newest. Absent if there are none. */
  readonly localSnapshots?: { readonly count: number; readonly ageSeconds: number };
  /** How far its clock is at least ahead of (positive) or behind that of this machine. */
  readonly clockOffsetSeconds?: number | undefined;
  /** The certificate of a master that expires first, with an ISO 8601 time. */
  readonly certificate?: { readonly name: string; readonly expires: string } | undefined;
  /** The reconcilers of a master that keep failing. Absent if there are none. */
  readonly failingReconcilers?: readonly string[];
  /** The parts of a master that have exited unexpectedly. */
  readonly restarts?: readonly { readonly part: string; readonly count: number; readonly secondsAgo: number }[];
}

/** Continuous backup as one member reports it. */
export interface BackupStatus {
  readonly timeline: number;
  /** The newest revision that can be restored; 0 for none. */
  readonly revision: number;
  readonly lagSeconds: number;
  readonly failing: boolean;
  readonly conflict: boolean;
  /** Whether an object that a restore needs is missing or damaged. */
  readonly broken?: boolean;
  /** Whether the member leads, or finds the leader's uploads in its archive. */
  readonly shared?: boolean;
  /** Whether the archive is unencrypted, although it needs a key. */
  readonly keyMissing?: boolean;
  /** Absent if the member schedules no proofs. */
  readonly proof?: ProofObservation | undefined;
}

/** The last proof. The fields of the record are set only in the cluster's `backup`. */
export interface ProofObservation extends Omit<ProofRecord, 'subject'> {
  /** Whether it has passed and is recent. */
  readonly proven: boolean;
  /** Absent if the current timeline and keys have no proof. */
  readonly ageSeconds: number | undefined;
}

/** The readiness and the shortages of an API server. */
export interface ApiServerStatus {
  readonly url: string;
  readonly master?: string;
  /** Set if the master has not recorded its URL, so that the port is that of another master. */
  readonly isPortAssumed?: boolean;
  readonly ready: boolean;
  readonly responds: boolean;
  readonly error?: string;
  /** Set if the check of its KMS plugins fails. */
  readonly kmsProblem?: string;
  /** Absent if they could not be checked. */
  readonly shortages?: readonly Shortage[];
}

/** Servers are named by their master, or else by their address. */
export interface ControllersStatus {
  readonly leader: string | null;
  /** Whether they wait for `keelson controllers resume`. */
  readonly isPaused?: boolean;
  /** The programs of Kubernetes that replace the leader's controllers. Absent if there are none. */
  readonly pauses?: readonly Pause[];
  readonly failures: readonly (Pick<ControllersReport, 'isFailing' | 'lastFailure' | 'skipped'> & {
    readonly server: string;
  })[];
}

/** Returns a member's name, or its ID if it has not started yet. */
export const nameOf = ({ name, id }: MemberStatus): string => name || id;
