import { issueLegacyToken } from '../authn/service-account-token.ts';
import type { VerifyingKey } from '../authn/token-keys.ts';
import type { ApiClient, Credentials } from '../client/api-client.ts';
import type { RecordServices } from './runner.ts';
import { localScales } from './scale.ts';

interface Identity
  extends Pick<ApiClient, 'authorizer'>,
    Pick<Credentials, 'signingCa' | 'rootCaPem' | 'isRootCaFallback'> {
  readonly tokenKey: VerifyingKey;
}

/** Returns the `ApiClient` for extensions that run on the API server's own thread. */
export function localClient(services: RecordServices, identity: Identity): ApiClient {
  const { catalog, registry, caches, clock } = services;
  const { authorizer, signingCa, rootCaPem, isRootCaFallback, tokenKey } = identity;
  return {
    informers: caches,
    discovery: catalog,
    namespacedObjects(group, plural) {
      const definition = catalog.versionsOf(group, plural)[0];
      return definition?.scope === 'Namespaced' && definition.stored ? registry.cache(definition) : undefined;
    },
    scales: localScales(services),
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
