import { type KubeResource, NAMESPACES, type Place } from '../../../kubernetes/client.ts';
import type { Fields } from '../../../kubernetes/object.ts';

/** An object to create. `content` has everything but its name. */
export interface Manifest extends Place {
  readonly content: Fields;
}

/** The group of all custom resources of these workloads. */
export const GROUP = 'chaos.example.com';

export const core = (plural: string): KubeResource => ({ root: '/api/v1', plural });

export const custom = (plural: string, version = 'v1'): KubeResource => ({ root: `/apis/${GROUP}/${version}`, plural });

export const namespaceManifest = (name: string): Manifest => ({
  resource: NAMESPACES,
  namespace: '',
  name,
  content: {},
});

export const quotaManifest = (namespace: string, name: string, hard: Fields): Manifest => ({
  resource: core('resourcequotas'),
  namespace,
  name,
  content: { spec: { hard } },
});

/** Returns a CRD. Its default version accepts any field. */
export function crdManifest(
  plural: string,
  { versions = [versionOf({ 'x-kubernetes-preserve-unknown-fields': true })], scope = 'Namespaced' } = {},
): Manifest {
  return {
    resource: { root: '/apis/apiextensions.k8s.io/v1', plural: 'customresourcedefinitions' },
    namespace: '',
    name: `${plural}.${GROUP}`,
    content: { spec: { group: GROUP, scope, names: { plural, kind: kindOf(plural) }, versions } },
  };
}

/** Returns the version v1 of a CRD, with these keywords at the root of its schema. */
export const versionOf = (schema: Fields): Fields => ({
  name: 'v1',
  served: true,
  storage: true,
  schema: { openAPIV3Schema: { type: 'object', ...schema } },
});

/** Returns the body of a request that writes a whole object. */
export function bodyOf({ resource: { root, plural }, name, content }: Manifest): Fields {
  const metadata = { ...(content['metadata'] as Fields | undefined), name: name.split('/')[0] };
  return { ...content, apiVersion: root.replace(/^\/apis?\//, ''), kind: kindOf(plural), metadata };
}

const KINDS: Readonly<Record<string, string>> = {
  configmaps: 'ConfigMap',
  customresourcedefinitions: 'CustomResourceDefinition',
  mutatingwebhookconfigurations: 'MutatingWebhookConfiguration',
  resourcequotas: 'ResourceQuota',
  validatingwebhookconfigurations: 'ValidatingWebhookConfiguration',
};

const kindOf = (plural: string): string => KINDS[plural] ?? `${plural.charAt(0).toUpperCase()}${plural.slice(1, -1)}`;
