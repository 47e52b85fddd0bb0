import {
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
} from '../../errors.ts';
import { byName, repeats } from '../../scheme/lists.ts';
import { textBytes } from './data-size.ts';
import type { PodStatus, ResourceHealth } from './pod.ts';
import type { Container } from './pod-spec/containers.ts';
import type { PodSpec } from './pod-spec/pod-spec.ts';
import { label, subdomain } from './pod-spec/text-rules.ts';

type Errors = readonly FieldError[];

/** Validates the claim that the scheduler created for a Pod's extended resources. */
export function validateExtendedClaimStatus({ extendedResourceClaimStatus: status }: PodStatus, spec: PodSpec): Errors {
  if (status === undefined) return [];
  const field = 'status.extendedResourceClaimStatus';
  const mappings = status.requestMappings ?? [];
  const containers = byName([...(spec.containers ?? []), ...(spec.initContainers ?? [])]);
  const isRepeated = repeats(
    mappings.map((one) => JSON.stringify([one.containerName, one.resourceName, one.requestName])),
  );
  const errors = mappings.flatMap((mapping, i) => {
    const at = `${field}.requestMappings[${i}]`;
    const parts = isRepeated[i] ? (['containerName', 'resourceName', 'requestName'] as const) : [];
    return [
      ...validateTarget(mapping, containers.get(mapping.containerName), at),
      ...label(mapping.requestName, `${field}.requestName`),
      ...parts.map((part) => fieldDuplicate(`${at}.${part}`, mapping[part])),
    ];
  });
  const name = status.resourceClaimName;
  return [
    ...(mappings.length === 0
      ? [fieldRequired(`${field}.requestMappings`, 'at least one request mapping is required')]
      : errors),
    ...(name === ''
      ? [fieldRequired(`${field}.resourceClaimName`, '')]
      : subdomain(name, `${field}.resourceClaimName`)),
  ];
}

function validateTarget(
  { containerName, resourceName }: { readonly containerName: string; readonly resourceName: string },
  container: Container | undefined,
  field: string,
): Errors {
  if (container === undefined) {
    const why = 'must match the name of an entry in spec.initContainers.name or spec.containers.name';
    return [fieldInvalid(`${field}.containerName`, containerName, why)];
  }
  const why =
    'must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests';
  return Object.hasOwn(container.resources.requests ?? {}, resourceName)
    ? []
    : [fieldInvalid(`${field}.resourceName`, resourceName, why)];
}

/** Validates the health of the devices that containers report. */
export function validateAllocatedResources(status: PodStatus, spec: PodSpec): Errors {
  const ofKind = (
    list: 'containerStatuses' | 'initContainerStatuses',
    containers: ReadonlyMap<string | undefined, Container>,
  ): Errors =>
    (status[list] ?? []).flatMap(({ name, allocatedResourcesStatus = [] }, i) =>
      allocatedResourcesStatus.flatMap((allocated, j) => {
        const at = `status.${list}[${i}].allocatedResourcesStatus[${j}]`;
        return [
          ...validateResourceName(allocated.name, containers.get(name), `${at}.name`),
          ...validateHealth(allocated.resources ?? [], `${at}.resources`),
        ];
      }),
    );
  return [
    ...ofKind('containerStatuses', byName(spec.containers)),
    ...ofKind('initContainerStatuses', byName(spec.initContainers)),
    ...(status.ephemeralContainerStatuses ?? []).flatMap(({ allocatedResourcesStatus }, i) =>
      allocatedResourcesStatus === undefined
        ? []
        : [
            fieldForbidden(
              `status.ephemeralContainerStatuses[${i}].allocatedResourcesStatus`,
              'must not be specified in container status',
            ),
          ],
    ),
  ];
}

function validateResourceName(name: string, container: Container | undefined, field: string): Errors {
  if (container === undefined) return [];
  const { requests = {} } = container.resources;
  if (!name.startsWith('claim:'))
    return Object.hasOwn(requests, name)
      ? []
      : [fieldInvalid(field, name, "must match one of the container's resource requests")];
  const why =
    "must match one of the container's resource claims in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty";
  return claimNamesOf(container).has(name) ? [] : [fieldInvalid(field, name, why)];
}

const claimNames = new WeakMap<Container, ReadonlySet<string>>();

/** Returns the names that a status may give to a container's claims. They are listed once for all its entries. */
function claimNamesOf(container: Container): ReadonlySet<string> {
  const { claims = [] } = container.resources;
  const names =
    claimNames.get(container) ??
    new Set(claims.map(({ name, request }) => `claim:${name}${request ? `/${request}` : ''}`));
  claimNames.set(container, names);
  return names;
}

const HEALTH = ['Healthy', 'Unhealthy', 'Unknown'];
const MAX_MESSAGE_BYTES = 1024;

function validateHealth(resources: readonly ResourceHealth[], field: string): Errors {
  const isRepeated = repeats(resources.map(({ resourceID }) => resourceID));
  return resources.flatMap(({ resourceID, health = '', message }, i) => [
    ...(HEALTH.includes(health) ? [] : [fieldNotSupported(`${field}[${i}].health`, health, HEALTH)]),
    ...(message === '' ? [fieldRequired(`${field}[${i}].message`, 'must be non-empty if specified')] : []),
    ...(textBytes(message ?? '') > MAX_MESSAGE_BYTES
      ? [fieldTooLong(`${field}[${i}].message`, MAX_MESSAGE_BYTES)]
      : []),
    ...(isRepeated[i] ? [fieldDuplicate(`${field}[${i}].resourceID`, resourceID)] : []),
  ]);
}
