import { failureOf, isAlreadyThere, unless } from '../controller-api/calls.ts';
import { builtIn, type ControllerServices } from '../controller-runner/controller.ts';

const NAMESPACE = 'kube-system';
const NAME = 'kube-apiserver-legacy-service-account-token-tracking';

/**
 * Records the date since which the use of Secret-based tokens has been tracked. The cleaner of such tokens in
 * kube-controller-manager reads the date and does not work without it. Source:
 * pkg/controlplane/controller/legacytokentracking.
 */
export async function trackLegacyTokens({ catalog, registry, clock }: ControllerServices): Promise<void> {
  const configMaps = builtIn(catalog, '', 'v1', 'configmaps');
  if (configMaps === undefined) return;
  if ((await failureOf(registry.get(configMaps, NAMESPACE, NAME))) === undefined) return;
  const object = {
    kind: 'ConfigMap',
    apiVersion: 'v1',
    metadata: { name: NAME, namespace: NAMESPACE },
    data: { since: new Date(clock.wallMs()).toISOString().slice(0, 10) },
  };
  await unless(registry.create(configMaps, NAMESPACE, object), isAlreadyThere);
}
