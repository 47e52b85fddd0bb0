import { methodNotAllowed } from '../errors.ts';
import type { RequestContext } from '../request.ts';
import { copyJson } from '../scheme/defaults.ts';
import type { KubeObject } from '../scheme/json.ts';
import { admitSubresourceBody } from './admit.ts';
import type { Cluster, ResourceDefinition, Subresource } from './definition.ts';
import { takeNamespace, timestamp } from './object-meta.ts';
import type { Registry, WriteOptions } from './registry.ts';
import type { RegistryParts, WriteTarget } from './write-target.ts';

/** The answer when the parent was changed. */
const SUCCESS: KubeObject = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 };

/** Answers a POST on a subresource (TokenRequest, Binding, Eviction). Errors: ApiError, 404 without the parent. */
export async function createSubresource(
  parts: RegistryParts & { readonly registry: Registry },
  {
    definition,
    namespace,
    name,
    postedTo,
  }: Pick<WriteTarget, 'definition' | 'namespace' | 'name'> & {
    /** The resource of the request, if the body and not the path names the parent (`bindings`). */
    readonly postedTo?: ResourceDefinition;
  },
  subresource: Subresource,
  body: KubeObject,
  options: WriteOptions & { readonly context: RequestContext; readonly cluster: Cluster },
): Promise<KubeObject> {
  const { registry, clock } = parts;
  const { create, change } = subresource;
  if (create === undefined && change === undefined) throw methodNotAllowed();
  const object = copyJson(body);
  const target: WriteTarget = { definition, namespace, name, subresource: subresource.name, options };
  takeNamespace(definition, object, namespace);
  const admitted = postedTo === undefined ? target : { ...target, definition: postedTo, subresource: '' };
  await admitSubresourceBody(parts, admitted, object);
  const parent = await registry.get(definition, namespace, name);
  const { context, cluster, dryRun = false } = options;
  if (create !== undefined) return create(object, parent, context, { dryRun, cluster });
  const changed = (current: KubeObject = parent): KubeObject =>
    change?.(current, object, timestamp(clock.wallMs())) ?? parent;
  await registry.update(definition, namespace, name, changed, { ...options, subresource: subresource.name });
  return copyJson(SUCCESS);
}
