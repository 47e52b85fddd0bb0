/** The workload controllers. `keelson up` runs all; other commands run those that `--controllers` names. */
export const WORKLOAD_CONTROLLERS = [
  'bootstrapsigner',
  'certificatesigningrequest-approving',
  'certificatesigningrequest-cleaner',
  'certificatesigningrequest-signing',
  'cronjob',
  'daemonset',
  'deployment',
  'disruption',
  'endpoints',
  'endpointslice',
  'endpointslicemirroring',
  'ephemeral-volume',
  'horizontalpodautoscaling',
  'job',
  'node-lifecycle',
  'persistentvolume-binder',
  'persistentvolume-state',
  'pv-protection',
  'pvc-protection',
  'replicaset',
  'replicationcontroller',
  'resourceclaim',
  'resourcequota',
  'scheduler',
  'service-cidr',
  'serviceaccount-token',
  'statefulset',
  'taint-eviction',
  'tokencleaner',
  'ttl-after-finished',
  'validatingadmissionpolicy-status',
  'vac-protection',
] as const;
export type WorkloadController = (typeof WORKLOAD_CONTROLLERS)[number];

/** An alias for all of WORKLOAD_CONTROLLERS. */
export const WORKLOADS = 'workloads';
