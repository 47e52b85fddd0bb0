import type { ContainerPort } from './containers.ts';
import type { PodSpec } from './pod-spec.ts';
import { everyContainer } from './visit.ts';

/**
 * Each port is compared with at most this many earlier ones of its number; all pairs would give a quadratic number of
 * warnings.
 */
const MAX_COMPARED = 16;

/** Warns of ports that are defined more than once. Source: Kubernetes api/pod/warnings.go. */
export function portWarnings(spec: PodSpec, field: string): readonly string[] {
  const seen = new Map<string, { readonly at: string; readonly port: ContainerPort }[]>();
  const warnings: string[] = [];
  for (const { container, field: place } of everyContainer(spec, field)) {
    for (const [i, port] of (container.ports ?? []).entries()) {
      const at = `${place}.ports[${i}]`;
      if (port.hostIP && !port.hostPort) warnings.push(`${at}: hostIP set without hostPort: ${goText(port)}`);
      const key = `${port.containerPort}/${port.protocol ?? ''}`;
      const others = seen.get(key) ?? [];
      for (const other of others) {
        const how = overlapOf(port, other.port);
        if (how !== undefined) warnings.push(`${at}: ${how} port definition with ${other.at}`);
      }
      if (others.length < MAX_COMPARED) seen.set(key, [...others, { at, port }]);
    }
  }
  return warnings;
}

function overlapOf(a: ContainerPort, b: ContainerPort): string | undefined {
  const ipA = a.hostIP ?? '';
  const ipB = b.hostIP ?? '';
  const portA = a.hostPort ?? 0;
  const portB = b.hostPort ?? 0;
  if (ipA === ipB && portA === portB) return 'duplicate';
  if (portA === 0 || portB === 0) return 'overlapping';
  return portA === portB && (ipA === '') !== (ipB === '') ? 'dangerously ambiguous' : undefined;
}

/** Formats a port as Go's %+v prints the struct. */
const goText = ({ name = '', hostPort = 0, containerPort, protocol = '', hostIP = '' }: ContainerPort): string =>
  `{Name:${name} HostPort:${hostPort} ContainerPort:${containerPort} Protocol:${protocol} HostIP:${hostIP}}`;

/** Warns of a port name that an earlier container has. */
export function portNameWarnings(spec: PodSpec, field: string): readonly string[] {
  const firstPlaces = new Map<string, string>();
  return everyContainer(spec, field).flatMap(({ container, field: place }) =>
    (container.ports ?? []).flatMap(({ name = '' }, i) => {
      const at = `${place}.ports[${i}]`;
      const first = firstPlaces.get(name);
      if (first !== undefined)
        return [
          `${at}: duplicate port name "${name}" with ${first}, services and probes that select ports by name will use ${first}`,
        ];
      if (name !== '') firstPlaces.set(name, at);
      return [];
    }),
  );
}
