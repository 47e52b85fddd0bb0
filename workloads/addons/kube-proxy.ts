import { daemonSet } from '../../apiserver/api/apps/daemon-set.ts';
import { type ConfigMap, configMap } from '../../apiserver/api/core/config-map.ts';
import { type Endpoints, endpoints } from '../../apiserver/api/core/endpoints.ts';
import type { PodSpec } from '../../apiserver/api/core/pod-spec/pod-spec.ts';
import type { Features } from '../../apiserver/scheme/features.ts';
import { kubernetesVersionOf } from '../../apiserver/version.ts';
import { imageOf } from '../components.ts';
import { type Addon, accountParts, chooseImage, type Inputs, NAMESPACE, part, setImage } from './addon.ts';
import { chooseBalancer } from './balancer.ts';

const NAME = 'kube-proxy';
/**
 * The receipt names patch 0, so that a new package replaces no image on nodes that may have no registry. `keelson setup
 * update` raises the patch.
 */
const firstImageOf = ({ release }: Features): string => `registry.k8s.io/kube-proxy:${kubernetesVersionOf(release)}`;
const CONFIG =
  'apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\nclusterCIDR: ""\nmode: ""\n';

/**
 * kube-proxy cannot use the Service `kubernetes`, which it implements. Without a balancer, its hosts file maps this
 * name, which is in every API server's certificate, to all of their addresses, and Go's dialer tries them in turn.
 */
const API_HOST = 'kubernetes.default.svc';

/** kube-proxy, with the names and the layout that kubeadm gives it. */
export const kubeProxy: Addon = ({ images, clusterCidr, apiHosts }, { tools, applied }) => {
  const { servers, port } = apiServersOf(tools.get(endpoints, 'default', 'kubernetes'), applied);
  const sharedHosts = apiHosts.filter((host) => !servers.split(',').includes(host));
  const { balancer, ...trial } = chooseBalancer(tools, { applied, sharedHosts });
  const { input } = chooseImage(images[NAME], tools.features, firstImageOf);
  const image = images[NAME] || imageOf(NAME, tools.features.release);
  const labels = { 'k8s-app': NAME };
  const metadata = { name: NAME, namespace: NAMESPACE, labels };
  return {
    inputs: { image: input, clusterCidr, servers, port, balancer, ...trial },
    parts: [
      ...accountParts(NAME, { binding: 'kubeadm:node-proxier', role: 'system:node-proxier' }),
      part(
        configMap,
        { metadata, data: { 'config.conf': CONFIG } },
        { clusterCidr: (draft) => setClusterCidr(draft, clusterCidr) },
      ),
      part(
        daemonSet,
        { metadata, spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: POD } } },
        {
          image: ({ spec }) => setImage(spec.template.spec, NAME, image),
          servers: ({ spec }) => setServers(spec.template.spec, servers.split(',').filter(Boolean)),
          port: ({ spec }) => setAddress(spec.template.spec, { balancer, port }),
          balancer: ({ spec }) => setAddress(spec.template.spec, { balancer, port }),
        },
      ),
    ],
  };
};

/** Returns the API servers. The list changes only for a new address, so that a master's restart restarts no Pod. */
function apiServersOf(found: Endpoints | undefined, applied: Inputs): Record<'servers' | 'port', string> {
  const { servers = '', port = '6443' } = applied;
  const [subset] = found?.subsets ?? [];
  const addresses = subset?.addresses?.map(({ ip }) => ip) ?? [];
  const known = new Set(servers.split(','));
  return {
    servers: addresses.every((ip) => known.has(ip)) ? servers : addresses.join(),
    port: String(subset?.ports?.[0]?.port ?? port),
  };
}

function setClusterCidr({ data }: ConfigMap, cidrs: string): void {
  if (data?.['config.conf'] === undefined) return;
  data['config.conf'] = data['config.conf'].replace(/^clusterCIDR:.*/m, `clusterCIDR: "${cidrs}"`);
}

function setServers(pod: PodSpec, addresses: readonly string[]): void {
  const others = pod.hostAliases?.filter(({ hostnames }) => !hostnames?.includes(API_HOST)) ?? [];
  pod.hostAliases = [...others, ...addresses.map((ip) => ({ ip, hostnames: [API_HOST] }))];
}

/** Sets the API's address, unless the user has chosen another. A balancer comes with a probe, which marks it as ours. */
function setAddress({ containers }: PodSpec, to: Record<'balancer' | 'port', string>): void {
  const container = containers?.find(({ name }) => name === NAME);
  const [host, port] = ['HOST', 'PORT'].map((end) =>
    container?.env?.find(({ name }) => name === `KUBERNETES_SERVICE_${end}`),
  );
  if (container === undefined || host === undefined || port === undefined) return;
  const probed = container.startupProbe?.tcpSocket;
  if (probed?.host === host.value && String(probed?.port) === port.value) delete container.startupProbe;
  else if (host.value !== API_HOST || (to.balancer !== '' && container.startupProbe !== undefined)) return;
  const [, newHost = API_HOST, newPort = to.port] = /(.+):(\d+)$/.exec(to.balancer) ?? [];
  host.value = newHost;
  port.value = newPort;
  if (to.balancer === '') return;
  const tcpSocket = { host: newHost, port: Number(newPort) };
  container.startupProbe = { tcpSocket, periodSeconds: 2, failureThreshold: 300 };
}

const POD: PodSpec = {
  serviceAccountName: NAME,
  priorityClassName: 'system-node-critical',
  hostNetwork: true,
  nodeSelector: { 'kubernetes.io/os': 'linux' },
  tolerations: [{ operator: 'Exists' }],
  containers: [
    {
      name: NAME,
      command: [
        '/usr/local/bin/kube-proxy',
        '--config=/var/lib/kube-proxy/config.conf',
        '--hostname-override=$(NODE_NAME)',
      ],
      env: [
        { name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
        { name: 'KUBERNETES_SERVICE_HOST', value: API_HOST },
        { name: 'KUBERNETES_SERVICE_PORT' },
      ],
      resources: {},
      securityContext: { privileged: true },
      volumeMounts: [
        { name: NAME, mountPath: '/var/lib/kube-proxy' },
        { name: 'xtables-lock', mountPath: '/run/xtables.lock' },
        { name: 'lib-modules', mountPath: '/lib/modules', readOnly: true },
      ],
    },
  ],
  volumes: [
    { name: NAME, configMap: { name: NAME } },
    { name: 'xtables-lock', hostPath: { path: '/run/xtables.lock', type: 'FileOrCreate' } },
    { name: 'lib-modules', hostPath: { path: '/lib/modules' } },
  ],
};
