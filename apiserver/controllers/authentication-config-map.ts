import { pemBlocks } from '../../base/pem.ts';
import type { ConfigMap } from '../api/core/config-map.ts';
import type { RequestHeaders } from '../authn/front-proxy.ts';
import type { Trust } from '../authn/trusted-cas.ts';
import { isAlreadyThere, isConflict, unless } from '../controller-api/calls.ts';
import { builtIn, type ControllerServices, editing } from '../controller-runner/controller.ts';

const NAMESPACE = 'kube-system';
const NAME = 'extension-apiserver-authentication';

/**
 * Publishes the client and proxy authentication settings that controllers and aggregated API servers read from
 * kube-system/extension-apiserver-authentication. Source: controlplane controller/clusterauthenticationtrust.
 */
export async function publishAuthentication(
  services: ControllerServices,
  { clientCaPem, requestHeaders }: Trust,
): Promise<void> {
  const configMaps = builtIn(services.catalog, '', 'v1', 'configmaps');
  if (configMaps === undefined) return;
  const { registry } = services;
  const wanted: Record<string, string> = {
    'client-ca-file': clientCaPem,
    ...(requestHeaders === undefined ? {} : headerSettings(requestHeaders)),
  };
  const object: ConfigMap = {
    kind: 'ConfigMap',
    apiVersion: 'v1',
    metadata: { name: NAME, namespace: NAMESPACE },
    data: wanted,
  };
  const created = await unless(registry.create(configMaps, NAMESPACE, object), isAlreadyThere);
  if (created !== undefined) return;
  const { data } = (await registry.get(configMaps, NAMESPACE, NAME)) as ConfigMap;
  const isPublished = (key: string): boolean => merged(key, data?.[key], wanted[key] ?? '') === data?.[key];
  if (Object.keys(wanted).every(isPublished)) return;
  const add = editing<ConfigMap>((draft) => {
    const before = draft.data ?? {};
    const now = Object.entries(wanted).map(([key, value]) => [key, merged(key, before[key], value)]);
    draft.data = { ...before, ...(Object.fromEntries(now) as Record<string, string>) };
  });
  await unless(registry.update(configMaps, NAMESPACE, NAME, add), isConflict);
}

/** Merges the settings, because another server may trust a different CA or different names. */
function merged(key: string, before: string | undefined, value: string): string {
  if (before === undefined || before === '') return value;
  if (key.endsWith('-ca-file')) return withCertificates(before, value);
  try {
    const [old, more] = [JSON.parse(before), JSON.parse(value)] as [string[], string[]];
    const added = more.filter((one) => !old.includes(one));
    return added.length === 0 ? before : JSON.stringify([...old, ...added]);
  } catch {
    return value;
  }
}

/** Appends the certificates that a bundle lacks. */
function withCertificates(bundle: string, more: string): string {
  const added = pemBlocks(more).filter(({ pem }) => !bundle.includes(pem.trim()));
  return added.length === 0
    ? bundle
    : `${[bundle, ...added.map(({ pem }) => pem)].map((pem) => pem.trim()).join('\n')}\n`;
}

const headerSettings = (settings: RequestHeaders): Record<string, string> => ({
  'requestheader-client-ca-file': settings.clientCaPem,
  'requestheader-allowed-names': JSON.stringify(settings.allowedNames),
  'requestheader-username-headers': JSON.stringify(settings.usernameHeaders),
  'requestheader-uid-headers': JSON.stringify(settings.uidHeaders),
  'requestheader-group-headers': JSON.stringify(settings.groupHeaders),
  'requestheader-extra-headers-prefix': JSON.stringify(settings.extraHeaderPrefixes),
});
