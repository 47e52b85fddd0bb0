import { setTimeout as pause } from 'node:timers/promises';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { configMapsOfPod, secretsOfPod } from '../../apiserver/authz/node/references.ts';
import { PROTOBUF_CODEC, readEvents } from '../kube/codecs.ts';
import { Client, type ClientOptions, tokenOf } from './client.ts';

const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
const RENEW_MS = 10_000;
/** The delays after failures. Sources: client-go tools/cache NewReflector; component-helpers apimachinery/lease. */
const REFLECTOR = { firstMs: 800, longestMs: 30_000 };
const LEASE = { firstMs: 200, longestMs: 7_000 };
/** The default of the kubelet's kubeAPIQPS. */
const LISTS_PER_SECOND = 50;
const RESOURCES = { cpu: '32', memory: '256Gi', pods: '110' };

interface ApiObject {
  readonly metadata: { name?: string; namespace?: string; resourceVersion?: string; deletionTimestamp?: string };
  readonly spec?: Partial<Pod['spec']>;
  readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

export interface KubeletOptions {
  /** Default: the node's token. */
  readonly client?: ClientOptions;
  /**
   * Also watches the CSIDrivers, the RuntimeClasses, and its Pods' Secrets and ConfigMaps, limits the rate of its
   * lists, and keeps the interval of its Lease when the connection breaks.
   */
  readonly isFaithful?: boolean;
}

/**
 * Makes a kubelet's requests with a node's identity on its own connection: it registers the node, renews its lease,
 * watches the node, its Pods and the Services, reports each Pod as ready, and removes deleted ones. It speaks protobuf.
 */
export class Kubelet {
  /** Whether the node controller has marked the node as not ready. */
  wasUnready = false;
  /** The number of its lists. A watch that resumes needs none. */
  lists = 0;
  readonly #name: string;
  readonly #isFaithful: boolean;
  readonly #followed = new Set<string>();
  #renewedMs = performance.now();
  #longestGapMs = 0;
  #nextListMs = 0;
  readonly #client: Client;
  /** The paths of the open watches, each with the function that makes it expire. */
  readonly #watching = new Map<string, () => void>();
  /** Whether the lease has been renewed on the current connection. */
  #isRenewed = false;
  #lease: ApiObject | undefined;
  #onDisconnect = (): void => undefined;

  constructor(
    name: string,
    ports: readonly number[],
    { client = { token: tokenOf(name) }, isFaithful = false }: KubeletOptions = {},
  ) {
    this.#isFaithful = isFaithful;
    this.#name = name;
    this.#client = new Client(ports, { ...client, codec: PROTOBUF_CODEC });
  }

  /** Whether all watches are open and the lease is renewed. */
  get isConnected(): boolean {
    return this.#watching.size === this.#followed.size && this.#isRenewed;
  }

  get watches(): number {
    return this.#watching.size;
  }

  get dials(): number {
    return this.#client.dials;
  }

  /** The longest time between two acknowledged renewals, or since the last. */
  get longestGapMs(): number {
    return Math.max(this.#longestGapMs, performance.now() - this.#renewedMs);
  }

  /** Starts a new measurement of `longestGapMs` and `wasUnready`. */
  resetMeasures(): void {
    this.wasUnready = false;
    this.#longestGapMs = 0;
  }

  /** Closes its connection, as the loss of its master does. */
  disconnect(): Promise<void> {
    return this.#client.close();
  }

  /** Ends each watch as 410 Gone does after a compaction, so that it lists again. */
  expireWatches(): void {
    for (const expire of this.#watching.values()) expire();
    this.#watching.clear();
  }

  /** Registers the node, and then works until the thread ends. */
  async start(): Promise<void> {
    const name = this.#name;
    await this.#client.create('/api/v1/nodes', {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name, labels: { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux' } },
      status: nodeStatus(),
    });
    await this.#client.create(LEASES, {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name },
      spec: { holderIdentity: name, leaseDurationSeconds: 40 },
    });
    void this.#keepLease();
    void this.#follow(`/api/v1/pods?fieldSelector=spec.nodeName%3D${name}`, (pod) => void this.#syncPod(pod));
    void this.#follow(`/api/v1/nodes?fieldSelector=metadata.name%3D${name}`, (node) => void this.#syncNode(node));
    void this.#follow('/api/v1/services?fieldSelector=spec.clusterIP%21%3DNone');
    if (!this.#isFaithful) return;
    void this.#follow('/apis/storage.k8s.io/v1/csidrivers?limit=500');
    void this.#follow('/apis/node.k8s.io/v1/runtimeclasses?limit=500');
  }

  async #keepLease(): Promise<void> {
    for (let delayMs = Math.random() * RENEW_MS; ; delayMs = RENEW_MS) {
      for (let failures = 0; !(await this.#renew()); failures++) await backOff(LEASE, failures);
      this.#isRenewed = true;
      this.#longestGapMs = this.longestGapMs;
      this.#renewedMs = performance.now();
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, delayMs);
        this.#onDisconnect = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }

  async #renew(): Promise<boolean> {
    const path = `${LEASES}/${this.#name}?timeout=10s`;
    const lease = this.#lease ?? (await this.#client.read<ApiObject>(path));
    if (lease === undefined) return false;
    const renewTime = new Date().toISOString().replace('Z', '000Z');
    const { status, bytes } = await this.#client.send('PUT', path, {
      ...lease,
      spec: { ...lease.spec, renewTime },
    });
    this.#lease = status === 200 ? (PROTOBUF_CODEC.decode(bytes) as ApiObject) : undefined;
    return status === 200;
  }

  /** Lists, then watches. A broken watch resumes at its last version, and lists again only if that has expired. */
  async #follow(path: string, onObject: (object: ApiObject) => void = () => undefined): Promise<void> {
    if (this.#followed.has(path)) return;
    this.#followed.add(path);
    let failures = 0;
    for (let version: string | undefined; ; await backOff(REFLECTOR, failures++)) {
      if (version === undefined) {
        if (this.#isFaithful) await this.#throttle();
        this.lists++;
        const list = await this.#client.read<ApiObject & { items: ApiObject[] }>(`${path}&resourceVersion=0`);
        for (const item of list?.items ?? []) onObject(item);
        version = list?.metadata.resourceVersion;
      }
      const startMs = performance.now();
      if (version !== undefined) version = await this.#watch(path, version, onObject);
      if (performance.now() - startMs > RENEW_MS) failures = 0;
    }
  }

  #throttle(): Promise<void> {
    const nowMs = performance.now();
    this.#nextListMs = Math.max(nowMs, this.#nextListMs + 1_000 / LISTS_PER_SECOND);
    return pause(this.#nextListMs - nowMs);
  }

  /** Returns the version from which to continue, or undefined if the objects must be listed again. */
  async #watch(path: string, from: string, onObject: (object: ApiObject) => void): Promise<string | undefined> {
    const connection = await this.#client.connection();
    if (connection === undefined) return from;
    let version: string | undefined = from;
    const read = readEvents<ApiObject>((type, object) => {
      version = type === 'ERROR' ? undefined : object.metadata.resourceVersion;
      if (type === 'ADDED' || type === 'MODIFIED') onObject(object);
    });
    const onData = (bytes: Buffer): void => void (this.#watching.has(path) && read(bytes));
    let stream = 0;
    const expire = (): void => {
      version = undefined;
      connection.abort(stream);
    };
    const onStatus = (code: number): void => void (code === 200 && this.#watching.set(path, expire));
    const url = `${path}&watch=true&allowWatchBookmarks=true&resourceVersion=${from}`;
    const status = await new Promise((onEnd) => {
      stream = connection.request('GET', url, undefined, { onStatus, onData, onEnd });
    });
    this.#watching.delete(path);
    if (connection.isClosed && this.#isRenewed) {
      this.#isRenewed = false;
      if (!this.#isFaithful) this.#onDisconnect();
    }
    return status === 410 ? undefined : version;
  }

  /** After a late heartbeat, the node controller marks the node and its Pods as not ready. Only a kubelet undoes that. */
  async #syncNode(node: ApiObject): Promise<void> {
    if (isReady(node)) return;
    this.wasUnready = true;
    await this.#write('PUT', `/api/v1/nodes/${this.#name}/status`, {
      ...node,
      apiVersion: 'v1',
      kind: 'Node',
      status: nodeStatus(),
    });
  }

  async #syncPod(pod: ApiObject): Promise<void> {
    const { namespace, name, deletionTimestamp } = pod.metadata;
    const path = `/api/v1/namespaces/${namespace}/pods/${name}`;
    for (const source of this.#isFaithful ? sourcesOf(pod) : []) void this.#follow(source);
    if (deletionTimestamp !== undefined) await this.#write('DELETE', `${path}?gracePeriodSeconds=0`);
    else if (!isReady(pod)) await this.#write('PUT', `${path}/status`, running(pod));
  }

  /** A conflict needs no retry, because the watch delivers the newer object. */
  async #write(...request: Parameters<Client['send']>): Promise<void> {
    for (let failures = 0; ; await backOff(REFLECTOR, failures++)) {
      const { status } = await this.#client.send(...request);
      if (status === 200 || status === 404 || status === 409) return;
    }
  }
}

/** Waits for one to two times a delay that doubles with each failure. */
const backOff = ({ firstMs, longestMs }: typeof LEASE, failures: number): Promise<void> =>
  pause(Math.min(firstMs * 2 ** failures, longestMs) * (1 + Math.random()));

/** Returns the paths that select each Secret and ConfigMap of a Pod by name. */
function sourcesOf(pod: ApiObject): readonly string[] {
  const pathOf = (plural: string, name: string): string =>
    `/api/v1/namespaces/${pod.metadata.namespace}/${plural}?fieldSelector=metadata.name%3D${name}`;
  return [
    ...secretsOfPod(pod as Pod).map((name) => pathOf('secrets', name)),
    ...configMapsOfPod(pod as Pod).map((name) => pathOf('configmaps', name)),
  ];
}

const isReady = ({ status }: ApiObject): boolean =>
  status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True';

function nodeStatus(): object {
  const now = new Date().toISOString();
  const ready = { type: 'Ready', status: 'True', lastHeartbeatTime: now, lastTransitionTime: now };
  return { capacity: RESOURCES, allocatable: RESOURCES, conditions: [ready] };
}

function running(pod: ApiObject): object {
  const now = new Date().toISOString();
  const types = ['PodReadyToStartContainers', 'Initialized', 'ContainersReady', 'Ready'];
  const conditions = types.map((type) => ({ type, status: 'True', lastTransitionTime: now }));
  const containerStatuses = pod.spec?.containers?.map(({ name, image }) => ({
    name,
    image,
    imageID: image,
    containerID: `bench://${pod.metadata.name}`,
    restartCount: 0,
    ready: true,
    started: true,
    state: { running: { startedAt: now } },
  }));
  const status = {
    ...pod.status,
    phase: 'Running',
    hostIP: '192.0.2.1',
    podIP: '198.51.100.1',
    startTime: now,
    containerStatuses,
    conditions: [...(pod.status?.conditions ?? []).filter(({ type }) => !types.includes(type)), ...conditions],
  };
  return { ...pod, apiVersion: 'v1', kind: 'Pod', status };
}
