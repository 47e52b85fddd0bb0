import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { settleNames } from '../../../apiserver/crd/names.ts';
import { validateCrd } from '../../../apiserver/crd/validation.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { finish } from '../../../apiserver/scheme/steps.ts';
import { validationErrors, widgetCrd } from './crds.ts';

describe('a CRD is rejected', () => {
  const v = (name: string, storage: boolean) => ({
    name,
    served: true,
    storage,
    schema: { openAPIV3Schema: { type: 'object' } },
  });
  const rows: readonly (readonly [string, JsonObject, RegExp])[] = [
    [
      'a name that is not plural.group',
      { names: { plural: 'gadgets', singular: 'g', kind: 'G', listKind: 'GList' } },
      /^metadata.name: Invalid value: "widgets.acme.example": must be spec.names.plural\+"."\+spec.group$/m,
    ],
    ['no group', { group: '' }, /^spec.group: Required value$/m],
    [
      'a group without a dot',
      { group: 'acme' },
      /^spec.group: Invalid value: "acme": should be a domain with at least one dot$/m,
    ],
    [
      'a scope nobody knows',
      { scope: 'Global' },
      /^spec.scope: Unsupported value: "Global": supported values: "Cluster", "Namespaced"$/m,
    ],
    ['no storage version', { versions: [v('v1', false)] }, /must have exactly one version marked as storage version/],
    [
      'two storage versions',
      { versions: [v('v1', true), v('v2', true)] },
      /must have exactly one version marked as storage version/,
    ],
    ['one version twice', { versions: [v('v1', true), v('v1', false)] }, /must contain unique version names/],
    [
      'a version that is no label',
      { versions: [v('V1', true)] },
      /^spec.versions\[0\].name: Invalid value: "V1": a DNS-1035 label/m,
    ],
    [
      'a kind like its list',
      { names: { plural: 'widgets', singular: 'w', kind: 'W', listKind: 'W' } },
      /^spec.names.listKind: Invalid value: "W": kind and listKind may not be the same$/m,
    ],
    [
      'a short name in capitals',
      { names: { plural: 'widgets', singular: 'w', kind: 'W', listKind: 'WList', shortNames: ['WD'] } },
      /^spec.names.shortNames\[0\]: Invalid value: "WD": a DNS-1035 label/m,
    ],
    [
      'a conversion webhook',
      { conversion: { strategy: 'Webhook' } },
      /^spec.conversion.webhookClientConfig: Required value: required when strategy is set to Webhook/m,
    ],
    [
      'unknown fields kept by the old flag',
      { preserveUnknownFields: true },
      /^spec.preserveUnknownFields: Invalid value: true/m,
    ],
  ];
  for (const [name, change, text] of rows)
    it(name, () => assert.match(validationErrors(widgetCrd(undefined, change)).join('\n'), text));

  const versions: readonly (readonly [string, JsonObject, RegExp])[] = [
    ['no schema', { schema: {} }, /openAPIV3Schema: Required value/],
    [
      'a column without type',
      { additionalPrinterColumns: [{ name: 'a', jsonPath: '.a' }] },
      /^spec.additionalPrinterColumns\[0\].type: Required value: must be one of boolean,date,integer,number,string$/m,
    ],
    [
      'a column whose path is none',
      { additionalPrinterColumns: [{ name: 'a', type: 'string', jsonPath: 'a' }] },
      /^spec.additionalPrinterColumns\[0\].JSONPath: Invalid value: "a": must be a simple json path starting with \.$/m,
    ],
    [
      'a selectable field that is no field',
      { selectableFields: [{ jsonPath: '.spec.x' }] },
      /^spec.selectableFields\[0\].jsonPath: Invalid value: ".spec.x": is an invalid path: does not refer to a valid field/m,
    ],
    [
      'a selectable field of the metadata',
      { selectableFields: [{ jsonPath: '.metadata.name' }] },
      /does not refer to a valid field/,
    ],
    [
      'scale without paths',
      { subresources: { scale: {} } },
      /^spec.subresources.scale.specReplicasPath: Required value$/m,
    ],
    ['a warning of what is not deprecated', { deprecationWarning: 'x' }, /can only be set for deprecated versions/],
  ];
  for (const [name, change, text] of versions)
    it(name, () => assert.match(validationErrors(widgetCrd(undefined, {}, change)).join('\n'), text));

  it('an unapproved protected group', () => {
    const names = { group: 'x.k8s.io' };
    assert.match(
      validationErrors(widgetCrd(undefined, names)).join('\n'),
      /^metadata.annotations\[api-approved.kubernetes.io\]: Required value: protected groups must have approval/m,
    );
  });

  it('a stored version that is gone', () => {
    const crd = widgetCrd();
    crd.status.storedVersions = ['v0', 'v1'];
    assert.match(
      validationErrors(crd).join('\n'),
      /^status.storedVersions\[0\]: Invalid value: "v0": missing from spec.versions; v0 was previously/m,
    );
  });

  it('a change to an immutable field', () => {
    const old = widgetCrd();
    settleNames(old, [], 'now');
    const next = widgetCrd(undefined, { scope: 'Cluster' });
    assert.deepEqual(
      finish(validateCrd(next, old)).map(({ field, message }) => `${field}: ${message.slice(0, 60)}`),
      ['spec.scope: Invalid value: "Cluster": field is immutable'],
    );
  });
});
