import type { Clock } from '../../io/interfaces.ts';
import { every } from '../../io/timers.ts';
import type { ServiceNetwork } from '../allocation/service-network.ts';
import type { Endpoints } from '../api/core/endpoints.ts';
import { endpointsKind } from '../api/core/endpoints-kind.ts';
import { endpointSlices } from '../api/discovery/endpoint-slice-kind.ts';
import { formatCidr, formatIp } from '../api/meta/ip.ts';
import { familyOf } from '../api/meta/ip-rules.ts';
import { same } from '../api/meta/rules.ts';
import type { ServiceCIDR } from '../api/networking/service-cidr.ts';
import { serviceCidrs } from '../api/networking/service-cidr-kind.ts';
import { forEachBounded, isAlreadyThere, isNotFound, unless } from '../controller-api/calls.ts';
import { builtIn, type ControllerServices } from '../controller-runner/controller.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';
import type { SilentServers } from '../controller-runner/silent-servers.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { timestamp } from '../registry/object-meta.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { ObjectStore } from '../store/object-store.ts';
import { ApiServerLeases } from './api-server-leases.ts';

const NAME = 'kubernetes';
const NAMESPACE = 'default';

export interface KubernetesServiceOptions {
  readonly store: ObjectStore;
  /** Schedules the renewal of the address's lease. */
  readonly clock: Clock;
  readonly network: ServiceNetwork;
  /** The address at which Pods reach this server. If undefined, it is not listed among the endpoints. */
  readonly address: string | undefined;
  readonly port: number;
  /** False if something else maintains the endpoints (--endpoint-reconciler-type none). */
  readonly keepsEndpoints: boolean;
  /** Leaves the Service and its range to another worker. */
  readonly keepsOnlyAddress?: boolean;
  /** The servers that are removed from the endpoints before their leases expire. Each returns with its next renewal. */
  readonly silentServers?: SilentServers | undefined;
}

/**
 * Keeps the Service `kubernetes`, by which Pods reach the API servers, the ServiceCIDR of the flags, and the endpoints: those of every server whose lease
 * has not run out. Source: Kubernetes controlplane/controller/kubernetesservice, defaultservicecidr, controlplane/reconcilers/lease.go.
 */
export class KubernetesService {
  readonly #services: ControllerServices;
  readonly #options: KubernetesServiceOptions;
  readonly #leases: ApiServerLeases;
  #stop: (() => void) | undefined;
  #running: Promise<void> | undefined;

  constructor(services: ControllerServices, options: KubernetesServiceOptions) {
    this.#services = services;
    this.#options = options;
    this.#leases = new ApiServerLeases(options.store);
  }

  /** Resolves after the first attempt, whatever its outcome. Attempts continue until `close`. */
  start(): Promise<void> {
    const { clock, silentServers } = this.#options;
    const cancel = every(clock, CONTROLLER_LIMITS.apiServerLeaseRenewMs, () => void this.run());
    let isStopped = false;
    // An attempt in progress may have read the previous report.
    const unsubscribe = silentServers?.subscribe(
      () => void this.run().then(() => (isStopped ? undefined : this.run())),
    );
    this.#stop = () => {
      isStopped = true;
      cancel();
      unsubscribe?.();
    };
    return this.run();
  }

  /** Runs one attempt at a time, because with an unreachable store an attempt outlasts the interval. */
  run(): Promise<void> {
    this.#running ??= this.#reconcile()
      .catch((error: unknown) => this.#services.onError('maintaining the Service kubernetes', error))
      .finally(() => {
        this.#running = undefined;
      });
    return this.#running;
  }

  /** Takes this server out of the endpoints, unless other workers keep serving its address. */
  async close({ staysListed = false } = {}): Promise<void> {
    this.#stop?.();
    await this.#running;
    const { address, keepsEndpoints } = this.#options;
    if (staysListed || this.#stop === undefined || address === undefined || !keepsEndpoints) return;
    try {
      await this.#leases.remove(address);
      await this.#keepEndpoints(await this.#leases.addresses());
    } catch (error) {
      this.#services.onError('leaving the endpoints of the Service kubernetes', error);
    }
  }

  async #reconcile(): Promise<void> {
    if (this.#options.keepsOnlyAddress) return this.#keepAddress();
    const parts = [() => this.#keepRange().then(() => this.#keepService()), () => this.#keepAddress()];
    await forEachBounded(parts, parts.length, (keep) => keep());
  }

  async #keepAddress(): Promise<void> {
    const { address, keepsEndpoints, silentServers } = this.#options;
    if (address === undefined || !keepsEndpoints) return;
    await this.#leases.renew(address);
    for (const silent of silentServers?.addresses ?? []) {
      const host = silent.replace(/^\[|\]?:\d+$/g, '');
      if (host !== address) await this.#leases.remove(host);
    }
    await this.#keepEndpoints(await this.#leases.addresses());
  }

  async #keepRange(): Promise<void> {
    const { registry } = this.#services;
    const cidrs = this.#options.network.ranges.map(formatCidr);
    const found = await this.#find(serviceCidrs, '');
    if (found === undefined) {
      const object = {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'ServiceCIDR',
        metadata: { name: NAME },
        spec: { cidrs },
      };
      await unless(registry.create(serviceCidrs, '', object), isAlreadyThere);
    }
    const { spec, status, metadata } = (found ??
      (await registry.get(serviceCidrs, '', NAME))) as unknown as ServiceCIDR;
    const known = spec.cidrs ?? [];
    if (known.length === 1 && cidrs.length === 2 && known[0] === cidrs[0])
      await registry.update(serviceCidrs, '', NAME, (current) => ({ ...current, spec: { cidrs } }) as KubeObject);
    const isOurs = JSON.stringify(known) === JSON.stringify(cidrs);
    const hasReadyCondition = status.conditions?.some(({ type }) => type === 'Ready') === true;
    if (!isOurs || hasReadyCondition || metadata.deletionTimestamp !== undefined) return;
    const ready = {
      type: 'Ready',
      status: 'True',
      reason: '',
      message: 'Kubernetes default Service CIDR is ready',
      lastTransitionTime: timestamp(this.#services.clock.wallMs()),
    };
    const withReady = (current: KubeObject | undefined) =>
      ({ ...current, status: { conditions: [ready] } }) as KubeObject;
    await registry.update(serviceCidrs, '', NAME, withReady, { subresource: 'status' });
  }

  async #keepService(): Promise<void> {
    // The served Service allocates its address like any other.
    const definition = builtIn(this.#services.catalog, '', 'v1', 'services');
    const [range] = this.#options.network.ranges;
    if (definition === undefined || range === undefined) return;
    if ((await this.#find(definition, NAMESPACE)) !== undefined) return;
    const object = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: NAME, namespace: NAMESPACE, labels: { provider: 'kubernetes', component: 'apiserver' } },
      spec: {
        type: 'ClusterIP',
        clusterIP: formatIp(range.family, range.first + 1n),
        sessionAffinity: 'None',
        ports: [{ name: 'https', port: 443, protocol: 'TCP', targetPort: this.#options.port }],
      },
    };
    await unless(this.#services.registry.create(definition, NAMESPACE, object), isAlreadyThere);
  }

  /** The ports are those that the first server wrote: servers on one machine may have several. */
  async #keepEndpoints(addresses: readonly string[]): Promise<void> {
    const found = (await this.#find(endpointsKind, NAMESPACE)) as unknown as Endpoints | undefined;
    const [subset] = found?.subsets ?? [];
    const ports = subset?.ports ?? [{ name: 'https', port: this.#options.port, protocol: 'TCP' }];
    const labels = { 'endpointslice.kubernetes.io/skip-mirror': 'true' };
    const subsets = addresses.length === 0 ? [] : [{ addresses: addresses.map((ip) => ({ ip })), ports }];
    await this.#write(endpointsKind, { apiVersion: 'v1', kind: 'Endpoints', metadata: { labels }, subsets });
    const type = familyOf(addresses[0] ?? '') ?? 'IPv4';
    await this.#write(endpointSlices, {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { labels: { 'kubernetes.io/service-name': NAME } },
      addressType: type,
      endpoints: addresses
        .filter((ip) => familyOf(ip) === type)
        .map((ip) => ({ addresses: [ip], conditions: { ready: true } })),
      ports,
    } as unknown as KubeObject);
  }

  /** Creates the object, or updates it to this content. */
  async #write(definition: ResourceDefinition, wanted: KubeObject): Promise<void> {
    const change = (current: KubeObject | undefined): KubeObject => {
      const labels = { ...(current?.metadata?.['labels'] as object), ...(wanted.metadata?.['labels'] as object) };
      return { ...current, ...wanted, metadata: { ...current?.metadata, name: NAME, namespace: NAMESPACE, labels } };
    };
    const found = await this.#find(definition, NAMESPACE);
    if (same(found, change(found))) return;
    await this.#services.registry.update(definition, NAMESPACE, NAME, change, { allowCreate: true });
  }

  #find(definition: ResourceDefinition, namespace: string): Promise<KubeObject | undefined> {
    return unless(this.#services.registry.get(definition, namespace, NAME), isNotFound);
  }
}
