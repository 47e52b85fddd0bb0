import { isArray, isObject, type Json, type JsonObject } from './json.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { propertiesOf, type Schema, shapeOf } from './schema.ts';

/**
 * Fields that Kubernetes has removed and that older servers stored even when they were unset: protobuf numbers by JSON
 * name, for each shape. An empty one carries no information. One with a value is an unknown field like any other.
 */
const RETIRED_FIELDS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta': { clusterName: 15 },
  'io.k8s.api.core.v1.EphemeralVolumeSource': { readOnly: 2 },
  'io.k8s.api.core.v1.PodResourceClaim': { source: 2 },
  'io.k8s.api.networking.v1.NetworkPolicy': { status: 3 },
  'io.k8s.api.networking.v1.ParentReference': { uid: 5 },
  'io.k8s.api.resource.v1.AllocationResult': { controller: 4 },
  'io.k8s.api.resource.v1.ResourceClaimSpec': { controller: 2 },
  'io.k8s.api.resource.v1.ResourceClaimStatus': { deallocationRequested: 3 },
};

const RETIRED = new Map(
  Object.entries(RETIRED_FIELDS).map(([name, fields]) => [name, new Set(Object.entries(fields).flat())]),
);

/** Reports whether Kubernetes has removed the field with this JSON name or protobuf number from a shape. */
export const isRetiredField = ({ name = '' }: Schema, field: string | number): boolean =>
  RETIRED.get(name)?.has(field) === true;

/**
 * Returns the paths of the fields in `value` that a built-in shape does not have, at most
 * SCHEME_LIMITS.maxReportedFaults. Does not change or type-check the value.
 */
export function unknownFields(value: Json | undefined, schema: Schema): string[] {
  const found: string[] = [];
  if (typeof value === 'object' && value !== null) collect(value, schema, [], found);
  return found;
}

type Step = string | number;

function collect(value: JsonObject | Json[], place: Schema, path: Step[], found: string[]): void {
  if (place.proto?.type === 'raw-json') return;
  const schema = shapeOf(place);
  if (isArray(value)) {
    // Without `items`, the list is the plural form of a union in JSONSchemaProps.
    for (let i = 0; i < value.length; i++) visit(i, value[i], schema.items ?? schema, path, found);
    return;
  }
  const properties = propertiesOf(schema);
  const values = schema.additionalProperties;
  for (const name in value) {
    const inner = value[name];
    const property = properties === undefined ? values : properties.get(name);
    if (typeof property === 'object') visit(name, inner, property, path, found);
    else if (properties !== undefined && !isUnset(schema, name, inner) && hasSpace(found))
      found.push(fieldPath([...path, name]));
  }
}

function visit(step: Step, inner: Json | undefined, of: Schema, path: Step[], found: string[]): void {
  if (typeof inner !== 'object' || inner === null) return;
  path.push(step);
  collect(inner, of, path, found);
  path.pop();
}

function isUnset(schema: Schema, name: string, value: Json | undefined): boolean {
  if (value === null) return true;
  const isEmpty = isObject(value) ? Object.keys(value).length === 0 : value === '' || value === false;
  return isEmpty && isRetiredField(schema, name);
}

/** Reports whether another unknown field may be added to a report. */
export const hasSpace = (found: readonly string[]): boolean => found.length < SCHEME_LIMITS.maxReportedFaults;

const fieldPath = (path: readonly Step[]): string =>
  path.map((step, i) => (typeof step === 'number' ? `[${step}]` : i === 0 ? step : `.${step}`)).join('');
