import type { RequestContext } from '../request.ts';
import { copyJson } from '../scheme/defaults.ts';
import type { KubeObject } from '../scheme/json.ts';
import { admitSubresourceBody } from './admit.ts';
import { confirm } from './commit.ts';
import type { ResourceDefinition } from './definition.ts';
import { dropRepeatedOwners, takeNamespace } from './object-meta.ts';
import { recordManagers } from './record-managers.ts';
import type { Registry, WriteOptions } from './registry.ts';
import type { Action, ActionSubresource, Cluster } from './subresource.ts';
import type { RegistryParts, WriteTarget } from './write-target.ts';

/** The object that an action is for. */
export interface Parent extends Pick<WriteTarget, 'definition' | 'namespace' | 'name'> {
  /** The resource of the request, if the body and not the path names the parent (`bindings`). */
  readonly postedTo?: ResourceDefinition;
}

/** Serves a POST on a subresource (TokenRequest, Binding, Eviction). Errors: ApiError, 404 without the parent. */
export async function createSubresource(
  parts: RegistryParts & { readonly registry: Registry },
  { definition, namespace, name, postedTo }: Parent,
  subresource: ActionSubresource,
  body: KubeObject,
  options: WriteOptions & { readonly context: RequestContext; readonly cluster: Cluster },
): Promise<KubeObject> {
  const { registry, reads } = parts;
  const object = copyJson(body);
  takeNamespace(definition, object, namespace);
  const requested =
    postedTo === undefined ? { definition, subresource: subresource.name } : { definition: postedTo, subresource: '' };
  const target: WriteTarget = { ...requested, namespace, name, options };
  subresource.defaults?.(object);
  if (subresource.returnsBody === true) {
    dropRepeatedOwners(object, options.context, 'before admission');
    await recordManagers(parts, target, object, undefined);
  }
  await admitSubresourceBody(parts, target, object, 'mutate');
  const cached = subresource.acceptsStaleParent === true ? reads.cached(definition, namespace, name) : undefined;
  const parent = await (cached ? reads.decode(definition, cached) : registry.get(definition, namespace, name));
  subresource.prepare?.(object, parent);
  await admitSubresourceBody(parts, target, object, 'validate');
  if (subresource.writesAsServer === true) await confirm(parts, target);
  const changeParent: Action['changeParent'] = async (change) => {
    const changed = (current: KubeObject = parent): KubeObject => change(current);
    const write = { ...options, subresource: subresource.name };
    return (await registry.update(definition, namespace, name, changed, write)).object;
  };
  const { context, cluster, dryRun = false } = options;
  return subresource.create(object, parent, { context, dryRun, cluster, changeParent });
}
