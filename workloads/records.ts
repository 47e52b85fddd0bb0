import type { Simulation } from '../apiserver/api/cluster-objects.ts';
import type { ApiClient, ExtensionController } from '../apiserver/controller-api/api-client.ts';
import { programOf } from '../apiserver/controller-api/programs.ts';
import type { ControllerRecord } from '../apiserver/controller-api/record.ts';
import type { ControllerSettings } from './controller-settings.ts';
import { policyStatusController } from './controllers/admissionregistration/policy-status.ts';
import { daemonSetController } from './controllers/apps/daemon-set.ts';
import { deploymentController } from './controllers/apps/deployment.ts';
import { replicaSetController } from './controllers/apps/replica-set.ts';
import { statefulSetController } from './controllers/apps/stateful-set.ts';
import { autoscalingController } from './controllers/autoscaling/horizontal.ts';
import { cronJobController } from './controllers/batch/cron-job.ts';
import { jobController } from './controllers/batch/job.ts';
import { jobOrphansController } from './controllers/batch/job-orphans.ts';
import { ttlAfterFinishedController } from './controllers/batch/ttl-after-finished.ts';
import { approvingController } from './controllers/certificates/approving.ts';
import { cleaningController, podRequestCleaningController } from './controllers/certificates/cleaning.ts';
import { servingBundleController } from './controllers/certificates/serving-bundle.ts';
import { signingController } from './controllers/certificates/signing.ts';
import { accountTokensController } from './controllers/core/account-tokens.ts';
import { bootstrapSignerController, tokenCleanerController } from './controllers/core/bootstrap-tokens.ts';
import { endedPodsController } from './controllers/core/ended-pods.ts';
import { nodeEvictionController } from './controllers/core/node-eviction.ts';
import { nodeIpamController } from './controllers/core/node-ipam.ts';
import { nodeLifecycleController } from './controllers/core/node-lifecycle.ts';
import { replicationControllerController } from './controllers/core/replication-controller.ts';
import { resourceQuotaController } from './controllers/core/resource-quota.ts';
import { taintEvictionController } from './controllers/core/taint-eviction.ts';
import { endpointSliceMirroringController } from './controllers/network/endpoint-slice-mirroring.ts';
import { endpointSliceController } from './controllers/network/endpoint-slices.ts';
import { endpointsController } from './controllers/network/endpoints.ts';
import { serviceCidrController } from './controllers/network/service-cidrs.ts';
import { disruptionController } from './controllers/policy/disruption.ts';
import { staleDisruptionController } from './controllers/policy/stale-disruptions.ts';
import { deviceEvictionController, type EvictionCounts } from './controllers/resource/device-eviction.ts';
import { claimReleaseController, claimTemplateController } from './controllers/resource/resource-claims.ts';
import { taintRuleStatusController } from './controllers/resource/taint-rule-status.ts';
import { attachDetachController } from './controllers/storage/attach-detach.ts';
import { claimBindingController } from './controllers/storage/binding.ts';
import { ephemeralVolumeController } from './controllers/storage/ephemeral.ts';
import { expansionController } from './controllers/storage/expansion.ts';
import {
  attributesClassProtectionController,
  claimProtectionController,
  volumeProtectionController,
} from './controllers/storage/protection.ts';
import { volumeStateController } from './controllers/storage/volume-state.ts';
import { WORKLOAD_CONTROLLERS, type WorkloadController } from './names.ts';
import type { NodeSettings } from './node-settings.ts';
import { simulatedUsage } from './nodes/usage.ts';
import { schedulerController } from './scheduler/scheduler.ts';

/** What the controllers know about how their server is composed. */
interface RecordSettings extends ControllerSettings {
  readonly simulation?: Simulation | undefined;
  readonly controllers: readonly string[];
  readonly nodes: NodeSettings;
}

type CreateRecords = (
  client: ApiClient,
  settings: RecordSettings,
) => ControllerRecord | readonly ControllerRecord[] | undefined;

/** The records of every workload controller, by its name in `--controllers`. */
const RECORDS: Readonly<Record<WorkloadController, CreateRecords>> = {
  attachdetach: (_, { nodes }) => attachDetachController(nodes),
  bootstrapsigner: () => bootstrapSignerController,
  'certificatesigningrequest-approving': ({ authorizer }) => approvingController(authorizer),
  'certificatesigningrequest-cleaner': () => cleaningController,
  'certificatesigningrequest-signing': ({ credentials: { signingCa } }, { signingMs }) =>
    signingCa === undefined ? undefined : signingController(signingCa, signingMs),
  cronjob: () => cronJobController(),
  daemonset: () => daemonSetController(),
  deployment: () => deploymentController,
  'device-taint-eviction': () => {
    const counts: EvictionCounts = new Map();
    return [deviceEvictionController(counts), taintRuleStatusController(counts)];
  },
  disruption: (client) => [disruptionController(client), staleDisruptionController],
  endpoints: () => endpointsController(),
  endpointslice: () => endpointSliceController(),
  endpointslicemirroring: () => endpointSliceMirroringController,
  'ephemeral-volume': () => ephemeralVolumeController,
  horizontalpodautoscaling: (client, { autoscaling, simulation }) =>
    autoscalingController(client, autoscaling, simulation && ((pod, pods) => simulatedUsage(pod, pods, simulation))),
  job: () => [jobController(), jobOrphansController],
  'kube-apiserver-serving-clustertrustbundle-publisher': ({ credentials }) => servingBundleController(credentials),
  'node-ipam': (_, { nodes: { podNetworks } }) =>
    podNetworks.length > 0 ? nodeIpamController(podNetworks) : undefined,
  'node-lifecycle': ({ clock }, { nodes, simulation }) => [
    nodeLifecycleController(clock, nodes, simulation),
    nodeEvictionController(nodes),
  ],
  'persistentvolume-binder': () => claimBindingController,
  'persistentvolume-expander': () => expansionController,
  'persistentvolume-state': () => volumeStateController,
  'podcertificaterequest-cleaner': () => podRequestCleaningController,
  'pv-protection': () => volumeProtectionController,
  'pvc-protection': () => claimProtectionController,
  replicaset: () => replicaSetController,
  replicationcontroller: () => replicationControllerController,
  resourceclaim: () => [claimTemplateController, claimReleaseController],
  resourcequota: resourceQuotaController,
  scheduler: ({ clock }, { scheduler }) => schedulerController(clock, scheduler),
  'service-cidr': () => serviceCidrController,
  'serviceaccount-token': ({ credentials }) => accountTokensController(credentials),
  statefulset: () => statefulSetController,
  'taint-eviction': (_, { nodes: { endedPods } }) => [
    taintEvictionController(),
    ...(endedPods > 0 ? [endedPodsController(endedPods)] : []),
  ],
  tokencleaner: () => tokenCleanerController,
  'ttl-after-finished': () => ttlAfterFinishedController,
  'validatingadmissionpolicy-status': ({ discovery }) => policyStatusController(discovery),
  'vac-protection': () => attributesClassProtectionController,
};

/** Returns the named controllers. Each pauses while the program that it replaces holds its lease. */
export const workloadControllers = (client: ApiClient, settings: RecordSettings): readonly ExtensionController[] =>
  WORKLOAD_CONTROLLERS.filter((name) => settings.controllers.includes(name)).flatMap((name) => {
    const yieldsTo = programOf(name);
    return [RECORDS[name](client, settings) ?? []].flat().map((record) => ({ record, yieldsTo }));
  });
