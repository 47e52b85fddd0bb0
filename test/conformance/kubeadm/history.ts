const event = (name: string): string => `{apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: ${name}},
  eventTime: "2026-01-01T00:00:00.000000Z", action: Binding, reason: Scheduled, type: Normal, reportingInstance: m1,
  reportingController: default-scheduler, regarding: {kind: Pod, namespace: kube-public, name: gone}}`;

/**
 * A script that leaves the traces of a cluster's use: managers of other groups and versions, and an object that waits
 * for its finalizer. It starts no Pod.
 */
export const HISTORY = `k() { kubectl --namespace kube-public "$@"; }
k create --field-manager=kube-scheduler -f - <<END
---
${event('created')}
---
{apiVersion: autoscaling/v1, kind: HorizontalPodAutoscaler, metadata: {name: old},
  spec: {maxReplicas: 2, targetCPUUtilizationPercentage: 50, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: gone}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: deleted, finalizers: [example.test/keep]}}
END
k apply --server-side -f - <<END
---
${event('applied')}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: paused}, spec: {suspend: true, schedule: "@daily",
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: none}]}}}}}}
END
k delete configmap deleted --wait=false
`;
