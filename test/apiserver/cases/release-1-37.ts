import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import type { CaseTable, RequestCase } from './case.ts';

/** Behaviors of older kinds that are new in 1.37. */

const containers = [{ name: 'web', image: 'nginx' }];
const projecting = (source: JsonObject) => ({ 'spec.volumes': [{ name: 'v', projected: { sources: [source] } }] });
const certificate = { signerName: 'example.com/signer', keyType: 'ED25519', keyPath: 'key' };
const owner = { apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'u' };
const amounts = (cpu: string) => ({ cpu, memory: '1Gi' });

const review = (plural: string, kind: string, spec: JsonObject): RequestCase => ({
  method: 'POST',
  path: `/apis/authorization.k8s.io/v1/${plural}`,
  body: { apiVersion: 'authorization.k8s.io/v1', kind, spec: spec },
});
const both = { resourceAttributes: { verb: 'get' }, nonResourceAttributes: { verb: 'get', path: '/a' } };

export const newPodCases: CaseTable = {
  group: 'core',
  kind: 'Pod',
  since: '1.37',
  path: '/api/v1/namespaces/default/pods',
  warnings: 'all',
  base: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'case-new' }, spec: { containers } },
  create: [
    projecting({ clusterTrustBundle: { name: 'a', path: 'ca.pem' } }),
    projecting({ clusterTrustBundle: { signerName: 'example.com/signer', labelSelector: {}, path: 'ca.pem' } }),
    projecting({ clusterTrustBundle: { name: 'a', signerName: 'example.com/signer', path: '../a' } }),
    projecting({ podCertificate: certificate }),
    projecting({ podCertificate: { ...certificate, keyType: 'RSA2048', maxExpirationSeconds: 60 } }),
    { 'spec.resources': {} },
    { 'spec.resources': { limits: amounts('2') } },
    { 'spec.resources': { requests: amounts('2') }, 'spec.containers[0].resources': { limits: amounts('1') } },
    { 'spec.resources': { limits: amounts('2') }, 'spec.containers[0].resources': { requests: amounts('1') } },
    { 'spec.securityContext': { seLinuxChangePolicy: 'MountOption' } },
    {
      'spec.containers[0].securityContext': {
        allowPrivilegeEscalation: false,
        capabilities: { add: ['CAP_SYS_ADMIN'] },
      },
    },
    { 'metadata.ownerReferences': [owner, { apiVersion: 'a/b/c', kind: '', name: '', uid: 'v' }] },
    { 'metadata.ownerReferences': [{ ...owner, kind: 'Event' }] },
  ],
  update: [{ 'metadata.labels': { 'a/b/c': '-' } }, { 'spec.containers[0].image': '' }],
  status: [{ 'status.podIP': '10.0.0.1' }, { 'status.podIP': '10.0.0.1', 'status.podIPs': [{ ip: '10.0.0.2' }] }],
  requests: [
    review('subjectaccessreviews', 'SubjectAccessReview', { user: 'jo' }),
    review('subjectaccessreviews', 'SubjectAccessReview', { user: 'jo', ...both }),
    review('selfsubjectaccessreviews', 'SelfSubjectAccessReview', both),
  ],
};

const labels = { app: 'case-new' };

export const newStatefulSetCases: CaseTable = {
  group: 'apps',
  kind: 'StatefulSet',
  since: '1.37',
  path: '/apis/apps/v1/namespaces/default/statefulsets',
  warnings: 'all',
  base: {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'case-new' },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
  },
  create: [
    ...[0, 2, '0%', '50%', '101%'].map((most) => ({
      'spec.updateStrategy': { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: most } },
    })),
    { 'spec.updateStrategy': { type: 'Recreate' } },
  ],
  update: [
    { 'spec.serviceName': 'other', 'spec.podManagementPolicy': 'Parallel' },
    { 'spec.revisionHistoryLimit': -1 },
  ],
  requests: [
    {
      method: 'PATCH',
      path: '/{name}/scale?dryRun=All',
      type: 'merge',
      body: { metadata: { labels: { 'a/b/c': 'd' } }, spec: { replicas: 2 } },
    },
  ],
};

const external = { type: 'External', external: { metric: { name: 'queue' }, target: { type: 'Value', value: '1' } } };
const active = { type: 'ScalingActive', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' };

export const newAutoscalerCases: CaseTable = {
  group: 'autoscaling',
  kind: 'HorizontalPodAutoscaler',
  since: '1.37',
  path: '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers',
  warnings: 'all',
  base: {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name: 'case-new' },
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas: 3 },
  },
  create: [
    { 'spec.minReplicas': 0 },
    { 'spec.minReplicas': 0, 'spec.metrics': [external] },
    { 'spec.minReplicas': -1 },
  ],
  update: [{ 'spec.minReplicas': 0, 'spec.metrics': [external] }],
  status: [1, -1].map((observedGeneration) => ({ 'status.conditions': [{ ...active, observedGeneration }] })),
};
