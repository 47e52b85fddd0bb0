import type { Scale } from '../api/autoscaling/scale.ts';
import type { Scales, ScaleTarget } from '../controller-api/api-client.ts';
import { ApiError, noSuchPath, notFound } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { View } from '../registry/subresource.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { RecordServices } from './runner.ts';

/** Reads and writes the `scale` subresource through the registry. */
export function localScales({ registry, catalog, registryOf }: RecordServices): Scales {
  const find = ({ kind, apiVersion = 'v1' }: ScaleTarget) => {
    const [version = '', group = ''] = apiVersion.split('/').reverse();
    const definition = catalog.lookupKind(group, version, kind);
    const scale = definition?.subresources.find(({ name }) => name === 'scale');
    if (definition === undefined || scale?.type !== 'view')
      throw new ApiError(404, 'NotFound', `no matches for kind "${kind}" in group "${group}"`);
    // The reference comes from an object in a namespace, and must not lead out of it.
    if (definition.scope !== 'Namespaced') throw noSuchPath();
    return { definition, view: scale.view };
  };
  return {
    async read(namespace, reference) {
      const { definition, view } = find(reference);
      return view.read(await registry.get(definition, namespace, reference.name)) as unknown as Scale;
    },
    async write(namespace, reference, { replicas, component }) {
      const { definition, view } = find(reference);
      const scaled = change(definition, view, reference.name, replicas);
      await registryOf(component).update(definition, namespace, reference.name, scaled, { subresource: 'scale' });
    },
  };
}

const change =
  (definition: ResourceDefinition, view: View, name: string, replicas: number) =>
  (current: KubeObject | undefined): KubeObject => {
    if (current === undefined) throw notFound({ group: definition.group, resource: definition.plural }, name);
    const scale = view.read(current) as unknown as Scale;
    return view.write(current, { ...scale, spec: { replicas } } as unknown as KubeObject);
  };
