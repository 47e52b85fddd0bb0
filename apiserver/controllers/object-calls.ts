import type { Namespace } from '../api/core/namespace.ts';
import { applyPatch } from '../apply/apply-patch.ts';
import { isNotFound, unless } from '../client/calls.ts';
import type { ControllerRecord } from '../client/record.ts';
import { noSuchPath, notFound } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { timestamp } from '../registry/object-meta.ts';
import type { DeleteOptions, WriteOptions } from '../registry/registry.ts';
import { apiVersionOf, conform } from '../scheme/decode.ts';
import { isArray, isObject, type Json, type KubeObject, setOwn } from '../scheme/json.ts';
import type { ControllerServices } from './controller.ts';
import { whileItStays } from './namespace-stays.ts';
import { systemContext } from './system-context.ts';

export type ResourceName = Pick<ResourceDefinition, 'group' | 'version' | 'plural'>;

export interface ObjectName {
  readonly resource: ResourceName;
  readonly namespace: string;
  readonly name: string;
}

/** The identity that a controller writes with. See `ControllerRecord`. */
export interface Writer {
  readonly component: ControllerRecord['component'];
  readonly fieldManager: ControllerRecord['fieldManager'];
}

/** A write to an existing object. It does not affect another object with the same name. */
export interface ObjectWrite extends ObjectName {
  readonly uid: string | undefined;
  readonly writer: Writer;
  readonly subresource?: string | undefined;
}

/** The requests behind `Tools`, which documents them. All arguments except `change` are plain data. */
export interface ObjectCalls {
  live(object: ObjectName): Promise<KubeObject | undefined>;
  create(call: {
    readonly resource: ResourceName;
    readonly object: KubeObject;
    readonly writer: Writer;
    readonly inActiveNamespace: Namespace | undefined;
  }): Promise<KubeObject>;
  update(write: ObjectWrite, change: (draft: KubeObject) => void): Promise<KubeObject>;
  apply(write: ObjectWrite & { readonly patch: KubeObject; readonly manager: string }): Promise<KubeObject>;
  /** Returns the resourceVersion of an object that stays until it is finalized, and undefined for one that is gone. */
  remove(
    write: ObjectWrite & Pick<DeleteOptions, 'gracePeriodSeconds' | 'propagationPolicy'>,
  ): Promise<string | undefined>;
}

/** Returns the calls of controllers, served by the registry. */
export function localCalls({
  registry,
  catalog,
  clock,
}: Pick<ControllerServices, 'registry' | 'catalog' | 'clock'>): ObjectCalls {
  const find = ({ group, version, plural }: ResourceName): ResourceDefinition => {
    const definition = catalog.lookup(group, version, plural);
    if (definition === undefined) throw noSuchPath();
    return definition;
  };
  const live: ObjectCalls['live'] = async ({ resource, namespace, name }) =>
    unless(registry.get(find(resource), namespace, name), isNotFound);
  const liveNamespace = (name: string): Promise<KubeObject | undefined> =>
    live({ resource: { group: '', version: 'v1', plural: 'namespaces' }, namespace: '', name });
  return {
    live,
    async create({ resource, object, writer, inActiveNamespace }) {
      const definition = find(resource);
      const full = typed(object, definition);
      const isClient = writer.component !== undefined;
      return registry.create(
        definition,
        object.metadata?.namespace ?? '',
        isClient ? decoded(full, definition) : full,
        {
          ...(inActiveNamespace && { namespacePrecondition: whileItStays(liveNamespace, inActiveNamespace) }),
          ...optionsOf({ writer }),
          ownsObject: isClient,
        },
      );
    },
    async update(write, change) {
      const definition = find(write.resource);
      const isClient = write.writer.component !== undefined;
      // The registry takes over the effect of such an endpoint on the object, as its own work.
      const isTakenOver = definition.subresources.some(
        ({ name, type }) => name === write.subresource && type === 'action',
      );
      const changed = (current: KubeObject | undefined): KubeObject => {
        const draft = intended(write, current);
        change(draft);
        return isClient && !isTakenOver ? decoded(draft, definition) : draft;
      };
      const options = { ...optionsOf(write), ownsObject: isTakenOver || isClient };
      return (await registry.update(definition, write.namespace, write.name, changed, options)).object;
    },
    async apply(write) {
      const definition = find(write.resource);
      const endpoint = definition.subresources.find(({ name }) => name === write.subresource);
      const kind = registry.managedKind(definition, endpoint);
      const applied = (current: KubeObject | undefined): KubeObject => {
        const applier = { manager: write.manager, time: timestamp(clock.wallMs()), force: true };
        return decoded(applyPatch(kind, intended(write, current), typed(write.patch, definition), applier), definition);
      };
      const options = { ...optionsOf(write), isApplied: true, ownsObject: true };
      return (await registry.update(definition, write.namespace, write.name, applied, options)).object;
    },
    async remove({ resource, namespace, name, uid = '', writer, subresource: _, ...options }) {
      const { object, gone } = await registry.delete(find(resource), namespace, name, {
        ...options,
        preconditions: { uid },
        ...optionsOf({ writer }),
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
  writer: { component, fieldManager },
  subresource,
}: Pick<ObjectWrite, 'writer' | 'subresource'>): WriteOptions & { readonly subresource?: string } {
  const endpoint = subresource === undefined ? {} : { subresource };
  if (component !== undefined) return { ...endpoint, context: systemContext(component) };
  return fieldManager === undefined ? endpoint : { ...endpoint, fieldManager };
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
  for (const [name, inner] of Object.entries(value))
    if (inner !== undefined) setOwn(copy, name, withoutUndefined(inner));
  return copy;
}
