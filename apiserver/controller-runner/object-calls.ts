import { applyPatch } from '../apply/apply-patch.ts';
import { isNotFound, unless } from '../controller-api/calls.ts';
import type { ControllerRecord } from '../controller-api/record.ts';
import { noSuchPath, notFound } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { timestamp } from '../registry/object-meta.ts';
import type { DeleteOptions, WriteOptions } from '../registry/registry.ts';
import { apiVersionOf, conform } from '../scheme/decode.ts';
import { isArray, isObject, type Json, type KubeObject, setOwn } from '../scheme/json.ts';
import { isSharedFieldSet } from '../scheme/shared-field-sets.ts';
import { finish } from '../scheme/steps.ts';
import type { ControllerServices } from './controller.ts';
import type { RegistryOf } from './controller-registry.ts';

export type ResourceName = Pick<ResourceDefinition, 'group' | 'version' | 'plural'>;

export interface ObjectName {
  readonly resource: ResourceName;
  readonly namespace: string;
  readonly name: string;
}

/** The identity that a controller writes with. See `ControllerRecord`. */
export interface Writer {
  readonly component: string;
  readonly fieldManager: ControllerRecord['fieldManager'];
}

/** A write to an existing object. It does not affect another object with the same name. */
export interface ObjectWrite extends ObjectName {
  readonly uid: string | undefined;
  readonly writer: Writer;
  readonly subresource?: string | undefined;
  readonly isBrief?: boolean | undefined;
}

/** The requests behind `Tools`, which documents them. All arguments except `change` are plain data. */
export interface ObjectCalls {
  live(object: ObjectName): Promise<KubeObject | undefined>;
  create(call: {
    readonly resource: ResourceName;
    readonly object: KubeObject;
    readonly writer: Writer;
    readonly isBrief?: boolean | undefined;
  }): Promise<KubeObject>;
  update(write: ObjectWrite, change: (draft: KubeObject) => void): Promise<KubeObject>;
  apply(write: ObjectWrite & { readonly patch: KubeObject; readonly manager: string }): Promise<KubeObject>;
  bind(write: ObjectWrite & { readonly nodeName: string }): Promise<void>;
  /** Returns the resourceVersion of an object that stays until it is finalized, and undefined for one that is gone. */
  remove(
    write: ObjectWrite & Pick<DeleteOptions, 'gracePeriodSeconds' | 'propagationPolicy'>,
  ): Promise<string | undefined>;
}

/** The calls in the API server's process. */
export interface LocalCalls extends ObjectCalls {
  /**
   * Like `update`, but `replace` leaves the stored object as it is. It returns one that shares the unchanged fields, which
   * are not decoded again, and has no undefined values.
   */
  replace(write: ObjectWrite, replace: (stored: KubeObject) => KubeObject): Promise<KubeObject>;
}

/** Returns the calls of controllers, served by the registry. */
export function localCalls({
  registry,
  catalog,
  clock,
  registryOf,
}: Pick<ControllerServices, 'registry' | 'catalog' | 'clock'> & { readonly registryOf: RegistryOf }): LocalCalls {
  const find = ({ group, version, plural }: ResourceName): ResourceDefinition => {
    const definition = catalog.lookup(group, version, plural);
    if (definition === undefined) throw noSuchPath();
    return definition;
  };
  /** `normalized` is applied to the result of `change`. */
  const writeChange = async (
    write: ObjectWrite,
    change: (stored: KubeObject) => KubeObject,
    normalized: (next: KubeObject, definition: ResourceDefinition, stored: KubeObject) => KubeObject,
    leavesSpec = false,
  ): Promise<KubeObject> => {
    const definition = find(write.resource);
    const changed = (current: KubeObject | undefined): KubeObject => {
      const stored = intended(write, current);
      return normalized(change(stored), definition, stored);
    };
    const options = { ...optionsOf(write), leavesSpec };
    const own = registryOf(write.writer.component);
    return (await own.update(definition, write.namespace, write.name, changed, options)).object;
  };
  return {
    live: async ({ resource, namespace, name }) => unless(registry.get(find(resource), namespace, name), isNotFound),
    async create({ resource, object, writer }) {
      const definition = find(resource);
      const full = decoded(typed(object, definition), definition);
      const { namespace = '' } = object.metadata ?? {};
      return registryOf(writer.component).create(definition, namespace, full, optionsOf({ writer }));
    },
    update(write, change) {
      const changed = (draft: KubeObject): KubeObject => {
        change(draft);
        return draft;
      };
      return writeChange(write, changed, decoded);
    },
    replace: (write, replace) =>
      writeChange(write, replace, (next, definition, known) => conform(next, definition, { known }).object, true),
    async apply(write) {
      const definition = find(write.resource);
      const endpoint = definition.subresources.find(({ name }) => name === write.subresource);
      const kind = registry.managedKind(definition, endpoint);
      const applied = (current: KubeObject | undefined): KubeObject => {
        const applier = { manager: write.manager, time: timestamp(clock.wallMs()), force: true };
        return decoded(
          finish(applyPatch(kind, intended(write, current), typed(write.patch, definition), applier)),
          definition,
        );
      };
      const options = { ...optionsOf(write), isApplied: true };
      const own = registryOf(write.writer.component);
      return (await own.update(definition, write.namespace, write.name, applied, options)).object;
    },
    async bind({ resource, namespace, name, uid = '', writer, nodeName }) {
      const target = { kind: 'Node', name: nodeName };
      await registryOf(writer.component).createSubresource(
        { definition: find(resource), namespace, name, subresource: 'binding' },
        { kind: 'Binding', apiVersion: 'v1', metadata: { name, namespace, uid }, target },
      );
    },
    async remove({ resource, namespace, name, uid = '', writer, subresource: _, ...options }) {
      const { object, gone } = await registryOf(writer.component).delete(find(resource), namespace, name, {
        ...options,
        preconditions: { uid },
      });
      return gone ? undefined : (object.metadata?.resourceVersion ?? '');
    },
  };
}

const typed = (object: KubeObject, definition: ResourceDefinition): KubeObject => ({
  kind: definition.kind,
  apiVersion: apiVersionOf(definition),
  ...object,
});

/** Errors: ApiError 404 if the name now belongs to another object. */
function intended({ resource, name, uid }: ObjectWrite, current: KubeObject | undefined): KubeObject {
  if (current !== undefined && current.metadata?.uid === uid) return current;
  throw notFound({ group: resource.group, resource: resource.plural }, name);
}

function optionsOf({
  writer: { fieldManager },
  subresource,
}: Pick<ObjectWrite, 'writer' | 'subresource'>): WriteOptions & { readonly subresource?: string } {
  return { ownsObject: true, ...(subresource && { subresource }), ...(fieldManager && { fieldManager }) };
}

/**
 * Normalizes the object as if a client had sent it: unset fields are dropped, and fields that are always serialized are
 * added.
 */
const decoded = (object: KubeObject, definition: ResourceDefinition): KubeObject =>
  conform(withoutUndefined(object), definition).object;

function withoutUndefined(value: Json): Json {
  if (isArray(value)) return value.map(withoutUndefined);
  if (!isObject(value)) return value;
  const copy: Record<string, Json> = {};
  for (const name in value) {
    const inner = value[name];
    if (inner === undefined) continue;
    setOwn(copy, name, name === 'fieldsV1' && isSharedFieldSet(inner) ? inner : withoutUndefined(inner));
  }
  return copy;
}
