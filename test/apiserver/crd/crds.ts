import {
  type CustomResourceDefinition,
  customResourceDefinition,
} from '../../../apiserver/api/apiextensions/crd-schema.ts';
import { validateCrd } from '../../../apiserver/crd/validation.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { finish } from '../../../apiserver/scheme/steps.ts';
import { decoded } from '../kit/decoded.ts';

/** Returns a CRD of widgets.acme.example as stored after its creation; `schema` is v1's, `spec` replaces parts. */
export function widgetCrd(
  schema: JsonObject = { type: 'object' },
  spec: JsonObject = {},
  version: JsonObject = {},
): CustomResourceDefinition {
  return decoded(customResourceDefinition, {
    kind: 'CustomResourceDefinition',
    apiVersion: 'apiextensions.k8s.io/v1',
    metadata: { name: 'widgets.acme.example', uid: 'u1' },
    spec: {
      group: 'acme.example',
      scope: 'Namespaced',
      names: { plural: 'widgets', singular: 'widget', kind: 'Widget', listKind: 'WidgetList' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema }, ...version }],
      conversion: { strategy: 'None' },
      ...spec,
    },
    status: { conditions: [], acceptedNames: { plural: '', kind: '' }, storedVersions: ['v1'] },
  });
}

export const object = (properties: JsonObject, more: JsonObject = {}): JsonObject => ({
  type: 'object',
  properties,
  ...more,
});

/** The schema of an object whose `spec` has this one. */
export const spec = (schema: JsonObject): JsonObject => object({ spec: schema });

/** Returns the validation errors of a CRD, one line each. */
export const validationErrors = (crd: CustomResourceDefinition): readonly string[] =>
  finish(validateCrd(crd)).map(({ field, message }) => `${field}: ${message}`);

/** The path of a schema that all versions share. */
export const SCHEMA = 'spec.validation.openAPIV3Schema';
