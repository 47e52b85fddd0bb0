import { endpointsKind } from '../api/core/endpoints-kind.ts';
import type { Service } from '../api/core/service.ts';
import { alignClusterIps, completeStoredService, keepGivenValues } from '../api/core/service-intent.ts';
import { isHeadless, needsClusterIp } from '../api/core/service-traits.ts';
import { servedWith } from '../api/gates/serving.ts';
import type { IpFamily } from '../api/meta/ip.ts';
import { ipAddresses } from '../api/networking/ip-address-kind.ts';
import { ApiError, fieldInvalid, internalError, invalid } from '../errors.ts';
import type { Reservation, ReserveOptions, Strategy } from '../registry/definition.ts';
import type { Registry } from '../registry/registry.ts';
import { checkEarly } from '../registry/validation.ts';
import type { Features } from '../scheme/features.ts';
import { type ClusterIps, NoAddress, type Owner } from './cluster-ips.ts';
import { chooseFamilies, staysPreferred } from './ip-families.ts';
import { type NodePorts, NoPort } from './node-ports.ts';
import {
  allPortsOf,
  type PortRequest,
  portRequestsOfChanged,
  portRequestsOfNew,
  portsToRelease,
} from './port-requests.ts';

export interface ServiceClaimsOptions {
  readonly ips: ClusterIps;
  readonly ports: NodePorts;
  readonly registry: Registry;
  readonly features: Features;
  /** The families of --service-cluster-ip-range, in their order. */
  readonly families: readonly IpFamily[];
  /** Called when an allocation cannot be released. The repair loop releases it later. */
  readonly onError: (what: string, error: unknown) => void;
}

/** Allocates and releases the addresses and ports of Services. Source: Kubernetes registry/core/service/storage. */
export function serviceClaims(
  options: ServiceClaimsOptions,
): Pick<Strategy, 'reserve' | 'released' | 'completeStored'> {
  const { ips, ports, registry, onError } = options;
  const giveBack = async (owner: Owner, addresses: readonly string[], nodePorts: readonly number[]): Promise<void> => {
    const work = [...addresses.map((ip) => ips.release(ip, owner)), ports.release(nodePorts)];
    for (const result of await Promise.allSettled(work))
      if (result.status === 'rejected') onError(`releasing the allocations of ${ownerText(owner)}`, result.reason);
  };
  const choose = servedWith(options.features, chooseFamilies);
  return {
    completeStored: (object) => completeStoredService(object as Service, options.families[0]),
    reserve: async (object, before, how) => {
      const { dryRun } = how;
      const next = object as Service;
      const old = before as Service | undefined;
      const owner = ownerOf(next);
      if (old !== undefined) keepGivenValues(next, old);
      alignClusterIps(next, old);
      checkEarly({ group: '', kind: 'Service' }, next.metadata.name ?? '', () => choose(next, old, options.families));
      const addresses: string[] = [];
      let taken: readonly number[] = [];
      const undo = async (): Promise<void> => {
        how.dependencies?.drop(ipAddresses);
        if (!dryRun) await giveBack(owner, addresses, taken);
      };
      try {
        await takeAddresses(ips, { next, old, owner, how, addresses });
        taken = await takePorts(
          ports,
          old === undefined ? portRequestsOfNew(next) : portRequestsOfChanged(next, old),
          dryRun,
        );
      } catch (error) {
        await undo();
        throw error;
      }
      const keep = async (): Promise<void> => {
        if (old === undefined || dryRun) return;
        await giveBack(owner, addressesToRelease(next, old), portsToRelease(next, old));
      };
      return { keep, undo } satisfies Reservation;
    },
    released: async (object) => {
      const service = object as Service;
      const owner = ownerOf(service);
      await giveBack(owner, addressesOf(service), allPortsOf(service));
      // A new Service of the same name must not inherit this one's endpoints.
      await registry.delete(endpointsKind, owner.namespace, owner.name).catch((error: unknown) => {
        if (!(error instanceof ApiError && error.code === 404))
          onError(`deleting the endpoints of ${ownerText(owner)}`, error);
      });
    },
  };
}

const ownerOf = ({ metadata }: Service): Owner => ({
  namespace: metadata.namespace ?? '',
  name: metadata.name ?? '',
});
const ownerText = ({ namespace, name }: Owner): string => `Service ${namespace}/${name}`;

/** Returns the cluster IPs that a Service holds. */
export const addressesOf = (service: Service): readonly string[] =>
  needsClusterIp(service) && !isHeadless(service) ? (service.spec.clusterIPs ?? []).filter((ip) => ip !== '') : [];

const addressesToRelease = (next: Service, old: Service): readonly string[] => {
  const kept = addressesOf(next);
  return addressesOf(old).filter((ip) => !kept.includes(ip));
};

/** Fills clusterIPs in the order of ipFamilies. `addresses` receives the allocated addresses. */
async function takeAddresses(
  ips: ClusterIps,
  about: {
    readonly next: Service;
    readonly old: Service | undefined;
    readonly owner: Owner;
    readonly how: ReserveOptions;
    readonly addresses: string[];
  },
): Promise<void> {
  const { next, old, owner, how, addresses } = about;
  const { spec } = next;
  if (!needsClusterIp(next) || isHeadless(next) || staysPreferred(next, old)) return;
  if (old !== undefined && needsClusterIp(old) && isHeadless(old)) return;
  // A Service's first address never changes. Validation checks a different value later.
  const from = old === undefined || !needsClusterIp(old) ? 0 : (old.spec.ipFamilies ?? []).length;
  const chosen = [...(spec.clusterIPs ?? [])];
  for (const [i, family] of (spec.ipFamilies ?? []).entries()) {
    if (i < from) continue;
    try {
      const ip = await ips.take(family as IpFamily, chosen[i] ?? '', owner, how);
      addresses.push(ip);
      chosen[i] = ip;
    } catch (error) {
      throw error instanceof NoAddress ? refusalOf(next, chosen[i] ?? '', error) : error;
    }
  }
  if (addresses.length === 0) return;
  spec.clusterIPs = chosen;
  if (from === 0) spec.clusterIP = chosen[0] ?? '';
}

function refusalOf({ metadata, spec }: Service, wanted: string, why: NoAddress): ApiError {
  const name = metadata.name ?? '';
  if (why.isFull) return internalError(`failed to allocate a serviceIP for Service "${name}": ${why.message}`);
  const text = `failed to allocate IP${wanted === '' ? '' : ` ${wanted}`}: ${why.message}`;
  return invalid({ group: '', kind: 'Service' }, name, [fieldInvalid('spec.clusterIPs', spec.clusterIPs, text)]);
}

/** The first port that a dry run shows in place of an allocated one. Source: portallocator/operation.go. */
const FIRST_DUMMY_PORT = 32_769;

async function takePorts(
  ports: NodePorts,
  requests: readonly PortRequest[],
  dryRun: boolean,
): Promise<readonly number[]> {
  if (requests.length === 0) return [];
  const wanted = requests.map(({ port }) => port);
  const given = dryRun
    ? await pretendPorts(ports, requests)
    : await ports.take(wanted, (i, why) => (requests[i] as PortRequest).refuse(why));
  for (const [i, request] of requests.entries()) request.fill(given[i] as number);
  return given;
}

async function pretendPorts(ports: NodePorts, requests: readonly PortRequest[]): Promise<readonly number[]> {
  const used = new Set(await ports.used());
  const given: number[] = [];
  let highest: number | undefined;
  for (const { port, refuse } of requests) {
    if (port !== 0 && used.has(port)) throw refuse(new NoPort('provided port is already allocated'));
    const chosen = port !== 0 ? port : highest === undefined ? FIRST_DUMMY_PORT : highest + 1;
    highest = Math.max(highest ?? chosen, chosen);
    used.add(chosen);
    given.push(chosen);
  }
  return given;
}
