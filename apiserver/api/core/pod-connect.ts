import { badRequest } from '../../errors.ts';
import type { Connect, ConnectRequest, Destination, Subresource, Written } from '../../registry/subresource.ts';
import { rejectSimulated } from '../simulation.ts';
import { type OptionsKindName, optionsKind } from './connect-options.ts';
import { kubeletOf } from './node-address.ts';
import type { Pod } from './pod.ts';
import { isTrue, logQuery } from './pod-log-query.ts';
import { addressOf, proxiedPath, splitPortName } from './workload-address.ts';

/**
 * Subresources of Pods that the kubelet or the Pod itself serves. Source: Kubernetes registry/core/pod strategy and
 * rest.
 */
export const podConnections = (): readonly Subresource[] => [
  streaming('attach', 'PodAttachOptions', { ...CONTAINER, ...STREAMS }, (request) => inContainer(request, 'attach')),
  streaming('exec', 'PodExecOptions', { command: 'string', ...CONTAINER, ...STREAMS }, (request) =>
    inContainer(request, 'exec'),
  ),
  streaming('portforward', 'PodPortForwardOptions', { ports: 'integer' }, locatePorts),
  {
    type: 'connect',
    name: 'log',
    verbs: ['get'],
    connect: { type: 'read', parameters: LOG_PARAMETERS, locate: locateLog },
  },
  {
    type: 'connect',
    name: 'proxy',
    verbs: ['create', 'delete', 'get', 'patch', 'update'],
    kind: optionsKind('PodProxyOptions'),
    connect: { type: 'proxy', parameters: { path: 'string' }, locate: locateProxy },
  },
];

const CONTAINER = { container: 'string' } as const;
const STREAMS = { stderr: 'boolean', stdin: 'boolean', stdout: 'boolean', tty: 'boolean' } as const;
const LOG_PARAMETERS = {
  container: 'string',
  follow: 'boolean',
  insecureSkipTLSVerifyBackend: 'boolean',
  limitBytes: 'integer',
  previous: 'boolean',
  sinceSeconds: 'integer',
  stream: 'string',
  tailLines: 'integer',
  timestamps: 'boolean',
} as const;

const streaming = (
  name: string,
  kind: OptionsKindName,
  parameters: Connect['parameters'],
  locate: Connect['locate'],
): Subresource => ({
  type: 'connect',
  name,
  verbs: ['create', 'get'],
  kind: optionsKind(kind),
  connect: { type: 'stream', parameters, locate },
});

const PODS = { group: '', version: 'v1', plural: 'pods' };

const podOf = async ({ read, namespace, name }: ConnectRequest): Promise<Pod> =>
  (await read(PODS, namespace, name)) as Pod;

async function inContainer(request: ConnectRequest, what: 'exec' | 'attach'): Promise<Destination> {
  const { query, name, namespace } = request;
  const pod = await podOf(request);
  const container = containerOf(pod, query.get('container') ?? '');
  const kubelet = await kubeletOf(nodeNameOf(pod), request);
  const passed = new URLSearchParams();
  if (isTrue(query, 'stdin')) passed.append('input', '1');
  if (isTrue(query, 'stdout')) passed.append('output', '1');
  if (isTrue(query, 'stderr')) passed.append('error', '1');
  if (isTrue(query, 'tty')) passed.append('tty', '1');
  if (what === 'exec') for (const command of query.getAll('command')) passed.append('command', command);
  return { ...kubelet, path: `/${what}/${namespace}/${name}/${container}?${passed}` };
}

async function locatePorts(request: ConnectRequest): Promise<Destination> {
  const { query, name, namespace } = request;
  const kubelet = await kubeletOf(nodeNameOf(await podOf(request)), request);
  const ports = query.getAll('ports').join(',');
  const passed = new URLSearchParams(ports === '' ? {} : { port: ports });
  return { ...kubelet, path: `/portForward/${namespace}/${name}?${passed}` };
}

async function locateLog(request: ConnectRequest): Promise<Destination | Written | undefined> {
  const { query, name, namespace } = request;
  const passed = logQuery(query, name);
  const pod = await podOf(request);
  const container = containerOf(pod, query.get('container') ?? '');
  // A Pod without a node has no log.
  if (!pod.spec.nodeName) return undefined;
  const log = request.isSimulatedNode?.(pod.spec.nodeName) ? request.podLog?.(pod, container, passed) : undefined;
  if (log !== undefined) return log;
  const kubelet = await kubeletOf(pod.spec.nodeName, request);
  const isInsecure = isTrue(query, 'insecureSkipTLSVerifyBackend');
  return { ...kubelet, isInsecure, path: `/containerLogs/${namespace}/${name}/${container}?${passed}` };
}

async function locateProxy(request: ConnectRequest): Promise<Destination> {
  const { scheme, name, port } = splitPortName(request.name) ?? {};
  if (name === undefined) throw badRequest(`invalid pod request ${JSON.stringify(request.name)}`);
  const pod = (await request.read(PODS, request.namespace, name)) as Pod;
  rejectSimulated(pod.spec.nodeName, request);
  const first = (pod.spec.containers ?? []).find(({ ports = [] }) => ports.length > 0)?.ports?.[0]?.containerPort;
  return {
    server: 'workload',
    scheme: scheme === 'https' ? 'https' : 'http',
    host: addressOf(pod.status.podIPs?.[0]?.ip ?? ''),
    port: port || (first === undefined ? '' : String(first)),
    path: proxiedPath(request),
    isProxied: true,
  };
}

function nodeNameOf({ spec, metadata }: Pod): string {
  if (!spec.nodeName) throw badRequest(`pod ${metadata.name} does not have a host assigned`);
  return spec.nodeName;
}

/** Returns the requested container, or the only one if the request names none. */
function containerOf({ spec, metadata }: Pod, wanted: string): string {
  const containers = spec.containers ?? [];
  const all = [...(spec.initContainers ?? []), ...containers, ...(spec.ephemeralContainers ?? [])].map(
    ({ name }) => name,
  );
  if (wanted !== '') {
    if (!all.includes(wanted)) throw badRequest(`container ${wanted} is not valid for pod ${metadata.name}`);
    return wanted;
  }
  const [only, ...others] = containers;
  const missing = `a container name must be specified for pod ${metadata.name}`;
  if (only === undefined) throw badRequest(missing);
  if (others.length > 0) throw badRequest(`${missing}, choose one of: [${all.join(' ')}]`);
  return only.name;
}
