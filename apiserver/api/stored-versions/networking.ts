import type { StoredVersion } from '../../registry/definition.ts';
import type { JsonObject } from '../../scheme/json.ts';
import { intOrString, message, text } from '../../scheme/shapes.ts';
import { type Ingress, ingress, ingressBackend } from '../networking/ingress.ts';
import { revised } from './revised-shapes.ts';

const backend = revised(ingressBackend, '', {
  service: undefined,
  serviceName: text(1, ''),
  servicePort: intOrString(2, ''),
});

const withPaths = revised(ingress, 'spec.rules.http.paths', { backend: message(2, backend, '') });

/** The Ingress of networking.k8s.io/v1beta1 and extensions/v1beta1. */
export const ingressV1beta1: StoredVersion = {
  schema: revised(withPaths, 'spec', {
    defaultBackend: undefined,
    backend: message(1, backend, '', { optional: true }),
  }),
  upgrade(object) {
    const { backend: fallback, ...spec } = object['spec'] as JsonObject;
    object['spec'] =
      fallback === undefined ? spec : { ...spec, defaultBackend: upgradeBackend(fallback as JsonObject) };
    for (const path of ((object as Ingress).spec.rules ?? []).flatMap(({ http }) => http?.paths ?? [])) {
      path.backend = upgradeBackend(path.backend as JsonObject);
      path.pathType ??= 'ImplementationSpecific';
    }
    return object;
  },
};

function upgradeBackend({ serviceName: name = '', servicePort: port = 0, ...rest }: JsonObject): JsonObject {
  if (name === '' && (port === 0 || port === '')) return rest;
  return { ...rest, service: { name, port: typeof port === 'string' ? { name: port } : { number: port } } };
}
