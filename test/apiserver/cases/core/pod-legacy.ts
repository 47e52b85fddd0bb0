import type { JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { CaseTable } from '../case.ts';

const annotated = (key: string, value: string) => ({ 'metadata.annotations': { [key]: value } });
const container = (name: string, containerPort: number) => ({
  name,
  image: 'nginx',
  ports: [{ name: 'http', containerPort }],
});
const deviceStatus = (allocatedResourcesStatus: JsonObject) => ({
  'status.containerStatuses': [{ name: 'web', allocatedResourcesStatus: [allocatedResourcesStatus] }],
});

/** Pods: legacy annotations and fields, warnings, and fields of disabled feature gates. */
export const podLegacyCases: CaseTable = {
  group: 'core',
  kind: 'Pod',
  path: '/api/v1/namespaces/default/pods',
  warnings: true,
  base: {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'case-pod-legacy' },
    spec: { containers: [container('web', 80)] },
  },
  create: [
    annotated('pod.beta.kubernetes.io/init-containers', '[{"name":"hidden","image":"busybox"}]'),
    annotated('scheduler.alpha.kubernetes.io/tolerations', '[{"operator":"Odd"}]'),
    annotated('container.apparmor.security.beta.kubernetes.io/web', 'odd'),
    { ...annotated('kubernetes.io/config.mirror', 'a'), 'spec.nodeName': 'a', 'spec.serviceAccountName': 'a' },
    { 'spec.containers[1]': container('more', 81) },
    { 'spec.containers[0].readinessProbe': { tcpSocket: { port: '' } } },
    {
      'spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution': [
        { weight: 1, preference: { matchExpressions: [{ key: 'a', operator: 'In', values: ['a b'] }] } },
      ],
    },
    { 'spec.containers[0].image': 'Not An Image' },
    { 'spec.containers[0].image': 'UPPER/Case' },
    { 'spec.resources': { limits: { cpu: '1500u' } } },
    { 'spec.containers[0].lifecycle': { stopSignal: 'ODD' } },
  ],
  status: [
    { 'status.podIP': '10.1.1.1' },
    { 'status.podIPs': [{ ip: '10.1.1.1' }, { ip: 'fd00::1' }] },
    { 'status.podIP': '10.1.1.1', 'status.podIPs': [{ ip: '10.1.1.2' }] },
    { 'status.podIP': 'odd' },
    deviceStatus({ name: 'example.com/gpu' }),
    deviceStatus({ name: 'claim:gpu', resources: [{ resourceID: 'a', health: 'Odd' }] }),
    { 'status.extendedResourceClaimStatus': { resourceClaimName: 'Not Valid', requestMappings: [] } },
  ],
};
