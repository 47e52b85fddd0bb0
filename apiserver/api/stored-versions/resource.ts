import type { StoredVersion } from '../../registry/definition.ts';
import type { JsonObject, KubeObject } from '../../scheme/json.ts';
import type { Schema } from '../../scheme/schema.ts';
import { bool, type Field, list, map, message, shape, text } from '../../scheme/shapes.ts';
import { deviceSubRequest, exactDeviceRequest } from '../resource/resource-claim.ts';
import { device, resourceSlice } from '../resource/resource-slice.ts';
import { renumbered, revised } from './revised-shapes.ts';

/** Dynamic resource allocation before v1beta2, which has the shapes of v1. */

/** Returns fields of `from` under other protobuf numbers. */
const numbered = (from: Schema, numbers: Readonly<Record<string, number>>): Record<string, Field> =>
  Object.fromEntries(Object.entries(numbers).map(([name, number]) => [name, renumbered(from, name, number)]));

/** A request has the fields of `exactly` at its own level. */
const request = shape('io.k8s.api.resource.v1beta1.DeviceRequest', '', {
  name: text(1, ''),
  ...numbered(exactDeviceRequest, { selectors: 3, allocationMode: 4, count: 5, adminAccess: 6 }),
  ...numbered(exactDeviceRequest, { tolerations: 8, capacity: 9, derivedAttributes: 10 }),
  deviceClassName: text(2, ''),
  firstAvailable: list(
    7,
    revised(deviceSubRequest, '', numbered(deviceSubRequest, { tolerations: 7, capacity: 8, derivedAttributes: 9 })),
    '',
  ),
});

/** A ResourceClaim or its template. `path` leads to the claim's spec. */
export const claimV1beta1 = (current: Schema, path: 'spec' | 'spec.spec'): StoredVersion => ({
  schema: revised(current, `${path}.devices`, { requests: list(1, request, '') }),
  upgrade(object) {
    const devices = `${path}.devices`.split('.').reduce<JsonObject>((part, name) => part[name] as JsonObject, object);
    const requests = (devices['requests'] ?? []) as JsonObject[];
    devices['requests'] = requests.map(({ name = '', firstAvailable = [], ...exactly }) => ({
      name,
      ...(Object.keys(exactly).length === 0 ? {} : { exactly }),
      firstAvailable,
    }));
    return object;
  },
});

/** A device has everything but its name in `basic`. */
const basicDevice = shape('io.k8s.api.resource.v1beta1.BasicDevice', '', {
  ...numbered(device, { attributes: 1, capacity: 2, consumesCounters: 3, nodeName: 4, nodeSelector: 5, allNodes: 6 }),
  ...numbered(device, { taints: 7, bindsToNode: 8, bindingConditions: 9, bindingFailureConditions: 10 }),
  ...numbered(device, {
    allowMultipleAllocations: 11,
    nodeAllocatableResourceMappings: 12,
    nodeAllocatableResources: 14,
  }),
});

function sliceWith(basic: Schema): Schema {
  const fields = { name: text(1, ''), basic: message(2, basic, '', { optional: true }) };
  const devices = list(6, shape('io.k8s.api.resource.v1beta1.Device', '', fields), '');
  return revised(resourceSlice, 'spec', { nodeName: text(3, ''), allNodes: bool(5, ''), devices });
}

/** Returns the devices of the slice, which are in the form of v1 afterwards. */
function flattenDevices(object: KubeObject): readonly JsonObject[] {
  const spec = object['spec'] as JsonObject;
  const devices = (spec['devices'] ?? []) as JsonObject[];
  const flat = devices.map(({ name = '', basic }) => ({ name, ...(basic as JsonObject | undefined) }));
  spec['devices'] = flat;
  return flat;
}

export const sliceV1beta1: StoredVersion = {
  schema: sliceWith(basicDevice),
  upgrade(object) {
    flattenDevices(object);
    return object;
  },
};

/** As v1beta1, but a capacity is a plain quantity. */
export const sliceV1alpha3: StoredVersion = {
  schema: sliceWith(revised(basicDevice, '', { capacity: map(2, 'quantity', '') })),
  upgrade(object) {
    for (const one of flattenDevices(object)) {
      const amounts = Object.entries((one['capacity'] ?? {}) as JsonObject);
      one['capacity'] = Object.fromEntries(amounts.map(([name, value]) => [name, { value }]));
    }
    return object;
  },
};
