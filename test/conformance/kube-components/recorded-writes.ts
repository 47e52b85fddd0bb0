import { sendJson, startWebhook, type Webhook } from '../../apiserver/kit/webhook.ts';
import type { Kubectl } from '../../kit/cluster.ts';

/** Registers a webhook that allows every write. */
export async function recordWrites(kubectl: Kubectl): Promise<Webhook> {
  const webhook = await startWebhook(({ body }, response) => {
    const { apiVersion, kind, request } = JSON.parse(body);
    sendJson(response, { apiVersion, kind, response: { uid: request.uid, allowed: true } });
  });
  const configuration = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: recorder}
webhooks:
  - name: recorder.example.com
    clientConfig: {url: "${webhook.url}", caBundle: ${btoa(webhook.caPem)}}
    rules: [{apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*/*"]}]
    sideEffects: None
    admissionReviewVersions: [v1]`;
  await kubectl.ok(['apply', '-f', '-'], configuration);
  return webhook;
}

/** Returns each `user operation resource` that the webhook has seen. Service accounts lose their common prefix. */
export function writesOf({ received }: Webhook): ReadonlySet<string> {
  return new Set(
    received.map(({ body }) => {
      const { userInfo, operation, resource, subResource } = JSON.parse(body).request;
      const user = userInfo.username.replace('system:serviceaccount:kube-system:', '');
      return `${user} ${operation} ${resource.resource}${subResource ? `/${subResource}` : ''}`;
    }),
  );
}

/** Writes that the scenarios cause in every run, with either set of controllers. */
export const EXPECTED_WRITES = [
  'clusterrole-aggregation-controller UPDATE clusterroles',
  'daemon-set-controller CREATE pods',
  'deployment-controller CREATE replicasets',
  'disruption-controller UPDATE poddisruptionbudgets/status',
  'endpoint-controller CREATE endpoints',
  'endpointslice-controller CREATE endpointslices',
  'endpointslicemirroring-controller CREATE endpointslices',
  'ephemeral-volume-controller CREATE persistentvolumeclaims',
  'generic-garbage-collector DELETE persistentvolumeclaims',
  'horizontal-pod-autoscaler UPDATE deployments/scale',
  'job-controller UPDATE pods',
  'node-controller DELETE pods',
  'persistent-volume-binder UPDATE persistentvolumeclaims/status',
  'pvc-protection-controller UPDATE persistentvolumeclaims',
  'replicaset-controller DELETE pods',
  'replication-controller CREATE pods',
  'resourcequota-controller UPDATE resourcequotas/status',
  'root-ca-cert-publisher CREATE configmaps',
  'service-account-controller CREATE serviceaccounts',
  'statefulset-controller CREATE persistentvolumeclaims',
  'system:kube-controller-manager UPDATE secrets',
  'system:kube-scheduler CREATE pods/binding',
  'ttl-after-finished-controller DELETE jobs',
];
