import { isIPv6 } from 'node:net';
import type { JsonObject } from '../../apiserver/scheme/json.ts';
import type { Release } from '../../apiserver/scheme/releases.ts';
import { yaml } from '../../apiserver/scheme/yaml-library.ts';
import { kubernetesVersionOf } from '../../apiserver/version.ts';
import { formatAddress } from '../../io/node/address.ts';

/** The group of the tokens that kubeadm creates. Its name and those of the objects below are kubeadm's. */
export const NODE_TOKEN_GROUP = 'system:bootstrappers:kubeadm:default-node-token';

/** An object, and the path of its collection. */
export type Placed = readonly [collection: string, object: JsonObject];

const RBAC = 'rbac.authorization.k8s.io';
const CSR_ROLE = 'system:certificates.k8s.io:certificatesigningrequests';
const JOINING = { kind: 'Group', name: NODE_TOKEN_GROUP };
const NODES = { kind: 'Group', name: 'system:nodes' };

/** Returns the permissions and the configuration that `kubeadm join` expects in a cluster. */
export function kubeadmObjects(serviceSubnet: string, podSubnet: string, release: Release): readonly Placed[] {
  const cluster = {
    apiVersion: 'kubeadm.k8s.io/v1beta4',
    kind: 'ClusterConfiguration',
    kubernetesVersion: kubernetesVersionOf(release),
    // Network plugins such as Calico read the Pod network here.
    networking: { serviceSubnet, ...(podSubnet !== '' && { podSubnet }), dnsDomain: 'cluster.local' },
  };
  // kubeadm fills in its defaults for everything else.
  const kubelet = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true },
      x509: { clientCAFile: '/etc/kubernetes/pki/ca.crt' },
    },
    authorization: { mode: 'Webhook' },
    rotateCertificates: true,
  };
  const getNodes = { apiGroups: [''], resources: ['nodes'], verbs: ['get'] };
  return [
    clusterBinding('kubeadm:kubelet-bootstrap', 'system:node-bootstrapper', JOINING),
    clusterBinding('kubeadm:node-autoapprove-bootstrap', `${CSR_ROLE}:nodeclient`, JOINING),
    clusterBinding('kubeadm:node-autoapprove-certificate-rotation', `${CSR_ROLE}:selfnodeclient`, NODES),
    [`/apis/${RBAC}/v1/clusterroles`, { metadata: { name: 'kubeadm:get-nodes' }, rules: [getNodes] }],
    clusterBinding('kubeadm:get-nodes', 'kubeadm:get-nodes', JOINING),
    ...readable('kube-public/cluster-info', 'kubeadm:bootstrap-signer-clusterinfo', [
      { kind: 'User', name: 'system:anonymous' },
    ]),
    ...readable('kube-system/kubeadm-config', 'kubeadm:nodes-kubeadm-config', [JOINING, NODES]),
    ...readable('kube-system/kubelet-config', 'kubeadm:kubelet-config', [JOINING, NODES]),
    ...(podSubnet === '' ? [] : readable('kube-system/kube-proxy', 'kube-proxy', [JOINING])),
    configMap('kubeadm-config', 'ClusterConfiguration', cluster),
    configMap('kubelet-config', 'kubelet', kubelet),
  ];
}

/** Returns a ClusterConfiguration with another Pod network, or unchanged if it has that one or is malformed. */
export function withPodSubnet(configuration: string, podSubnet: string): string {
  const document = yaml().parseDocument(configuration);
  const networking = document.get('networking');
  if (document.errors.length > 0 || !yaml().isMap(networking) || networking.get('podSubnet') === podSubnet)
    return configuration;
  networking.set('podSubnet', podSubnet);
  return document.toString();
}

/** Returns the URL of a ClusterConfiguration's `controlPlaneEndpoint`. Its host and port default to those of `apiUrl`. */
export function controlPlaneUrl(configuration: string, apiUrl: string): string {
  const endpoint = yaml().parseDocument(configuration).get('controlPlaneEndpoint');
  if (typeof endpoint !== 'string' || endpoint === '') return apiUrl;
  const hasPort = !isIPv6(endpoint) && endpoint.includes(':');
  return `https://${hasPort ? endpoint : formatAddress(endpoint, Number(new URL(apiUrl).port || 443))}`;
}

const clusterBinding = (name: string, role: string, subject: JsonObject): Placed => [
  `/apis/${RBAC}/v1/clusterrolebindings`,
  { metadata: { name }, roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role }, subjects: [subject] },
];

/** Returns a role and its binding, which let the subjects read one ConfigMap. */
function readable(path: string, name: string, subjects: JsonObject[]): readonly Placed[] {
  const [namespace, configMapName = ''] = path.split('/');
  const rule = { apiGroups: [''], resources: ['configmaps'], resourceNames: [configMapName], verbs: ['get'] };
  const base = `/apis/${RBAC}/v1/namespaces/${namespace}`;
  return [
    [`${base}/roles`, { metadata: { name }, rules: [rule] }],
    [`${base}/rolebindings`, { metadata: { name }, roleRef: { apiGroup: RBAC, kind: 'Role', name }, subjects }],
  ];
}

const configMap = (name: string, key: string, document: JsonObject): Placed => [
  '/api/v1/namespaces/kube-system/configmaps',
  { metadata: { name }, data: { [key]: yaml().stringify(document) } },
];
