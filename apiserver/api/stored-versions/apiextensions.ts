import type { StoredVersion } from '../../registry/definition.ts';
import { copyJson } from '../../scheme/defaults.ts';
import { isObject, type JsonObject, type KubeObject } from '../../scheme/json.ts';
import { bool, list, message, text } from '../../scheme/shapes.ts';
import {
  type CustomResourceDefinition,
  customResourceColumnDefinition,
  customResourceDefinition,
  customResourceSubresources,
  customResourceValidation,
  selectableField,
  webhookClientConfig,
} from '../apiextensions/crd-schema.ts';
import { revised } from './revised-shapes.ts';

const column = revised(customResourceColumnDefinition, '', { jsonPath: undefined, JSONPath: text(6, '') });

let schema = revised(customResourceDefinition, 'spec', {
  version: text(2, ''),
  validation: message(5, customResourceValidation, '', { optional: true }),
  subresources: message(6, customResourceSubresources, '', { optional: true }),
  additionalPrinterColumns: list(8, column, ''),
  preserveUnknownFields: bool(10, '', { optional: true }),
  selectableFields: list(11, selectableField, ''),
});
schema = revised(schema, 'spec.versions', { additionalPrinterColumns: list(6, column, '') });
schema = revised(schema, 'spec.conversion', {
  webhook: undefined,
  webhookClientConfig: message(2, webhookClientConfig, '', { optional: true }),
  conversionReviewVersions: list(3, 'string', ''),
});

/** The fields of a v1beta1 spec that apply to all versions, with their names in each version of v1. */
const SHARED_FIELDS = {
  validation: 'schema',
  subresources: 'subresources',
  additionalPrinterColumns: 'additionalPrinterColumns',
  selectableFields: 'selectableFields',
} as const;

/** Every kube-apiserver stores CustomResourceDefinitions as v1beta1. */
export const crdV1beta1: StoredVersion = {
  schema,
  upgrade(object) {
    const spec = object['spec'] as JsonObject;
    const { version } = spec;
    delete spec['version'];
    if (version !== undefined) spec['versions'] ??= [{ name: version, served: true, storage: true }];
    const versions = (spec['versions'] ?? []) as JsonObject[];
    for (const [shared, own] of Object.entries(SHARED_FIELDS)) {
      const value = spec[shared];
      delete spec[shared];
      if (value !== undefined) for (const one of versions) one[own] = copyJson(value);
    }
    for (const { additionalPrinterColumns: columns = [] } of versions) {
      for (const one of columns as JsonObject[]) {
        one['jsonPath'] = one['JSONPath'] ?? '';
        delete one['JSONPath'];
      }
    }
    if (isObject(spec['conversion'])) spec['conversion'] = upgradeConversion(spec['conversion']);
    applyBetaDefaults(object as CustomResourceDefinition);
    return object;
  },
};

function upgradeConversion({ webhookClientConfig: clientConfig, ...conversion }: JsonObject): JsonObject {
  const { conversionReviewVersions, ...rest } = conversion;
  const versions = conversionReviewVersions ?? (rest['strategy'] === 'Webhook' ? ['v1beta1'] : undefined);
  if (clientConfig === undefined && versions === undefined) return rest;
  return { ...rest, webhook: { clientConfig: clientConfig ?? null, conversionReviewVersions: versions ?? null } };
}

function applyBetaDefaults({ spec, status }: CustomResourceDefinition): void {
  spec.scope ||= 'Namespaced';
  spec.preserveUnknownFields ??= true;
  const storage = spec.versions?.find((version) => version.storage);
  if (storage !== undefined) status.storedVersions ??= [storage.name];
}

/**
 * Reports whether a CustomResourceDefinition that claims to be v1 has the content of v1beta1. Earlier versions of
 * Keelson wrote such objects; converting them restores their schemas.
 */
export const isMislabelledCrd = ({ apiVersion, kind, spec }: KubeObject): boolean =>
  kind === 'CustomResourceDefinition' &&
  apiVersion === 'apiextensions.k8s.io/v1' &&
  isObject(spec) &&
  spec['version'] !== undefined;
