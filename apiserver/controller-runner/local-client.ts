import { issueLegacyToken } from '../authn/service-account-token.ts';
import type { VerifyingKey } from '../authn/token-keys.ts';
import type { ApiClient, Credentials } from '../controller-api/api-client.ts';
import type { LeaderFence } from '../store/leader-fence.ts';
import type { RegistryOf } from './controller-registry.ts';
import { EventRecorder } from './events.ts';
import { hasCrd } from './has-crd.ts';
import { localObjects } from './local-objects.ts';
import { localCalls } from './object-calls.ts';
import type { RecordServices } from './runner.ts';
import { localScales } from './scale.ts';

interface Identity
  extends Pick<ApiClient, 'authorizer' | 'readAggregated'>,
    Pick<Credentials, 'signingCa' | 'rootCaPem' | 'isRootCaFallback'> {
  readonly tokenKey: VerifyingKey;
}

/** Returns the `ApiClient` for extensions that run in the API server's process. */
export function localClient(services: RecordServices, identity: Identity): ApiClient {
  const { catalog, registry, caches, clock } = services;
  const { authorizer, signingCa, rootCaPem, isRootCaFallback, tokenKey } = identity;
  return {
    features: services.features,
    informers: caches,
    discovery: catalog,
    namespacedObjects(group, plural) {
      const definition = catalog.versionsOf(group, plural)[0];
      return definition?.scope === 'Namespaced' && definition.stored ? localObjects(registry, definition) : undefined;
    },
    hasCrd: (name) => hasCrd(services.calls, name),
    scales: localScales(services),
    readAggregated: identity.readAggregated,
    authorizer,
    credentials: {
      signingCa,
      rootCaPem,
      isRootCaFallback,
      issueLegacyToken: (subject) => issueLegacyToken(subject, tokenKey),
    },
    clock,
  };
}

/** Everything through which controllers reach the API. */
export interface Access {
  readonly services: RecordServices;
  readonly client: ApiClient;
}

/** Returns the access for one period of leadership. Its writes fail from then on, even if the server leads again. */
export function fenceAccess({ services: shared, client }: Access, leader: LeaderFence): Access {
  const registryOf: RegistryOf = (component) => shared.registryOf(component, leader);
  const events = new EventRecorder(registryOf, shared.catalog, shared.clock);
  const services = { ...shared, leader, registryOf, events, calls: localCalls({ ...shared, registryOf }) };
  return { services, client: { ...client, scales: localScales(services) } };
}
