import {
  type EndpointAddress,
  type Endpoints,
  endpoints as endpointsShape,
} from '../../../apiserver/api/core/endpoints.ts';
import { service as serviceShape } from '../../../apiserver/api/core/service.ts';
import {
  type Endpoint,
  type EndpointPort,
  type EndpointSlice,
  endpointSlice as sliceShape,
} from '../../../apiserver/api/discovery/endpoint-slice.ts';
import { formatIp, type IpFamily, parseIp } from '../../../apiserver/api/meta/ip.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { isLeavingNamespace, unless } from '../../../apiserver/controller-api/calls.ts';
import { defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { keyOf, related } from '../../../apiserver/controller-api/watches.ts';
import { groupBy } from '../../../apiserver/scheme/lists.ts';
import { controllerReference } from '../claim.ts';
import { selectedBy } from '../selection.ts';
import { MANAGED_BY, portsKey, SERVICE } from './endpoint-slices.ts';
import { repackSubsets } from './repack-subsets.ts';
import { TRIGGER_TIME } from './trigger-times.ts';

const MIRROR = 'endpointslicemirroring-controller.k8s.io';
const SKIP = 'endpointslice.kubernetes.io/skip-mirror';
/** Endpoints with this annotation are leader election locks, not addresses. */
const LEADER = 'control-plane.alpha.kubernetes.io/leader';
/** These annotations describe the Endpoints object itself. */
const NOT_COPIED = [TRIGGER_TIME, 'kubectl.kubernetes.io/last-applied-configuration'];
/** Maximum number of addresses per subset. Source: --mirroring-max-endpoints-per-subset. */
const MAX_ENDPOINTS = 1_000;

/** The contents of one EndpointSlice. */
interface Content {
  readonly addressType: IpFamily;
  readonly ports: EndpointPort[];
  readonly endpoints: Endpoint[];
}

/**
 * Copies the Endpoints that users write for Services without a selector into EndpointSlices, which proxies read.
 * Source: pkg/controller/endpointslicemirroring.
 */
export const endpointSliceMirroringController = defineController({
  name: 'endpointslicemirroring',
  component: 'endpoint-slice-mirroring-controller',
  watches: [
    related(serviceShape, (service) => (service.spec.selector === undefined ? [keyOf(service)] : [])),
    // Most Endpoints belong to Services with a selector. When their Service is created or changed later, that wakes the
    // controller.
    related(endpointsShape, (one, caches) => {
      const key = keyOf(one);
      const service = caches.of(serviceShape)?.get(key.namespace, key.name);
      return service === undefined || service.spec.selector !== undefined ? [] : [key];
    }),
    related(sliceShape, ({ metadata }) => {
      const name = metadata.labels?.[MANAGED_BY] === MIRROR ? metadata.labels[SERVICE] : undefined;
      return name === undefined ? [] : [{ namespace: metadata.namespace ?? '', name }];
    }),
  ],
  async reconcile({ namespace, name }, tools) {
    const slices = selectedBy(tools, sliceShape, namespace, { matchLabels: { [MANAGED_BY]: MIRROR, [SERVICE]: name } });
    const service = tools.get(serviceShape, namespace, name);
    const endpoints = tools.get(endpointsShape, namespace, name);
    const isMirrored = service !== undefined && service.spec.selector === undefined;
    if (isMirrored && endpoints !== undefined && allowsMirror(endpoints)) await mirror(tools, endpoints, slices);
    else for (const slice of slices) await tools.remove(sliceShape, slice);
  },
});

const allowsMirror = ({ metadata: { labels, annotations } }: Endpoints): boolean =>
  labels?.[SKIP] !== 'true' && annotations?.[LEADER] === undefined;

async function mirror(tools: Tools, endpoints: Endpoints, slices: readonly EndpointSlice[]): Promise<void> {
  const { namespace = '', name = '', labels, annotations = {}, deletionTimestamp } = endpoints.metadata;
  const metadata = {
    labels: { ...labels, [SERVICE]: name, [MANAGED_BY]: MIRROR },
    annotations: Object.fromEntries(Object.entries(annotations).filter(([key]) => !NOT_COPIED.includes(key))),
    ownerReferences: [controllerReference(endpointsShape, endpoints)],
  };
  const contents = contentsOf(tools, endpoints);
  const idOf = ({ addressType, ports }: Content | EndpointSlice): string => portsKey(addressType, ports);
  const byPorts = groupBy(slices, idOf);
  const exact = contents.map((content) => byPorts.get(idOf(content))?.shift());
  const left = groupBy([...byPorts.values()].flat(), ({ addressType }) => addressType);
  for (const [i, content] of contents.entries()) {
    // A slice whose ports no longer exist is reused for others. Only its address type is immutable.
    const slice = exact[i] ?? left.get(content.addressType)?.shift();
    if (slice !== undefined) await keep(tools, slice, { ...content, metadata });
    else if (!deletionTimestamp) {
      const created = { ...content, metadata: { ...metadata, namespace, generateName: `${name}-` } };
      await unless(tools.create<EndpointSlice>(sliceShape, created), isLeavingNamespace);
    }
  }
  for (const slice of [...left.values()].flat()) await tools.remove(sliceShape, slice);
}

async function keep(
  tools: Tools,
  slice: EndpointSlice,
  { ports, endpoints, metadata }: Content & { readonly metadata: Partial<EndpointSlice['metadata']> },
): Promise<void> {
  const { labels, annotations = {}, ownerReferences } = slice.metadata;
  const isSame =
    same(slice.ports ?? [], ports) &&
    same(slice.endpoints ?? [], endpoints) &&
    same({ labels, annotations, ownerReferences }, metadata);
  if (isSame) return;
  await tools.update<EndpointSlice>(sliceShape, slice, (draft) => {
    draft.ports = ports;
    draft.endpoints = endpoints;
    Object.assign(draft.metadata, metadata);
  });
}

/** Returns one slice for each port set and address family. Skipped addresses are reported in events. */
function contentsOf(tools: Tools, endpoints: Endpoints): readonly Content[] {
  const contents: Content[] = [];
  let invalid = 0;
  let skipped = 0;
  for (const group of repackSubsets(endpoints.subsets ?? [])) {
    const ports = group.ports.map(({ name = '', protocol = 'TCP', port, appProtocol }) => ({
      name,
      protocol,
      port,
      ...(appProtocol === undefined ? {} : { appProtocol }),
    }));
    const families: Record<IpFamily, Endpoint[]> = { IPv4: [], IPv6: [] };
    let added = 0;
    for (const { address, isReady } of group.addresses) {
      if (added === MAX_ENDPOINTS) break;
      const ip = parseIp(address.ip);
      if (ip === undefined) invalid++;
      else {
        families[ip.family].push(endpointOf(address, { ip: formatIp(ip.family, ip.value), isReady }));
        added++;
      }
    }
    skipped += group.addresses.length - added;
    for (const addressType of ['IPv4', 'IPv6'] as const)
      if (families[addressType].length > 0) contents.push({ addressType, ports, endpoints: families[addressType] });
  }
  const warn = (reason: string, message: string): void => tools.event(endpoints, { type: 'Warning', reason, message });
  if (invalid > 0) warn('InvalidIPAddress', `Skipped ${invalid} invalid IP addresses when mirroring to EndpointSlices`);
  if (skipped > invalid)
    warn(
      'TooManyAddressesToMirror',
      `A max of ${MAX_ENDPOINTS} addresses can be mirrored to EndpointSlices per Endpoints subset. ${skipped} addresses were skipped`,
    );
  return contents;
}

function endpointOf(
  { hostname, nodeName, targetRef }: EndpointAddress,
  { ip, isReady }: { readonly ip: string; readonly isReady: boolean },
): Endpoint {
  return {
    addresses: [ip],
    conditions: { ready: isReady },
    ...(hostname ? { hostname } : {}),
    ...(targetRef === undefined ? {} : { targetRef }),
    ...(nodeName === undefined ? {} : { nodeName }),
  };
}
