import type { Service, ServicePort } from '../api/core/service.ts';
import { getsNodePorts, needsHealthCheck, nodePortsOf, usesNodePorts } from '../api/core/service-traits.ts';
import { type ApiError, fieldInvalid, internalError, invalid } from '../errors.ts';
import { groupBy, isAmong } from '../scheme/lists.ts';
import type { NoPort } from './node-ports.ts';

/** A node port that a Service needs. `port` 0: any. */
export interface PortRequest {
  readonly port: number;
  /** Writes the port into the Service. */
  readonly fill: (port: number) => void;
  /** Creates the error for a failed allocation. */
  readonly refuse: (why: NoPort) => ApiError;
}

/**
 * Returns the ports that a new Service needs. Source: Kubernetes registry/core/service/storage/alloc.go initNodePorts.
 */
export function portRequestsOfNew(service: Service): readonly PortRequest[] {
  const { ports = [] } = service.spec;
  const requests: PortRequest[] = [];
  // A port that is open for two protocols has one node port.
  const shared = new Map<number, { readonly port: number; readonly members: ServicePort[] }>();
  const chosen = groupBy(
    ports.filter(({ nodePort = 0 }) => nodePort !== 0),
    ({ port }) => port,
  );
  for (const [i, port] of usesNodePorts(service) ? ports.entries() : []) {
    const own = port.nodePort ?? 0;
    if (own === 0 && !getsNodePorts(service)) continue;
    const number = port.port ?? 0;
    const group = shared.get(number);
    if (group !== undefined && (own === 0 || own === group.port)) {
      group.members.push(port);
      continue;
    }
    const requested = chosen.get(number)?.[0]?.nodePort ?? 0;
    const added = { port: group === undefined ? requested : own, members: [port] };
    if (group === undefined) shared.set(number, added);
    requests.push(requestFor(service, i, added));
  }
  return [...requests, ...(needsHealthCheck(service) ? [healthCheckRequest(service)] : [])];
}

/** Returns the ports that a changed Service needs in addition to its own. */
export function portRequestsOfChanged(next: Service, old: Service): readonly PortRequest[] {
  const known = new Set(nodePortsOf(old));
  const requests: PortRequest[] = [];
  for (const [i, port] of usesNodePorts(next) ? (next.spec.ports ?? []).entries() : []) {
    const own = port.nodePort ?? 0;
    if (own === 0 ? !getsNodePorts(next) : known.has(own)) continue;
    if (own !== 0) known.add(own);
    requests.push(requestFor(next, i, { port: own, members: [port] }));
  }
  return [...requests, ...(needsHealthCheck(next) && !needsHealthCheck(old) ? [healthCheckRequest(next)] : [])];
}

/** Returns the ports that a changed Service no longer needs. */
export function portsToRelease(next: Service, old: Service): readonly number[] {
  const kept = usesNodePorts(next) ? nodePortsOf(next) : [];
  const before = usesNodePorts(old) ? nodePortsOf(old) : [];
  const check = needsHealthCheck(old) && !needsHealthCheck(next) ? [old.spec.healthCheckNodePort ?? 0] : [];
  return [...before.filter((port) => !isAmong(kept, port)), ...check.filter((port) => port !== 0)];
}

/** Returns every node port of a Service. */
export const allPortsOf = (service: Service): readonly number[] => [
  ...nodePortsOf(service),
  ...(needsHealthCheck(service) && service.spec.healthCheckNodePort ? [service.spec.healthCheckNodePort] : []),
];

function requestFor(
  { metadata }: Service,
  i: number,
  { port, members }: { readonly port: number; readonly members: readonly ServicePort[] },
): PortRequest {
  return {
    port,
    fill: (given) => {
      for (const member of members) member.nodePort = given;
    },
    refuse: (why) =>
      why.isFull
        ? internalError(`failed to allocate a nodePort: ${why.message}`)
        : invalid({ group: '', kind: 'Service' }, metadata.name ?? '', [
            fieldInvalid(`spec.ports[${i}].nodePort`, port, why.message),
          ]),
  };
}

function healthCheckRequest({ spec }: Service): PortRequest {
  const port = spec.healthCheckNodePort ?? 0;
  const what = port === 0 ? 'a HealthCheck NodePort 0' : `requested HealthCheck NodePort ${port}`;
  return {
    port,
    fill: (given) => {
      spec.healthCheckNodePort = given;
    },
    refuse: (why) => internalError(`failed to allocate ${what}: ${why.message}`),
  };
}
