import assert from 'node:assert/strict';
import { test } from 'node:test';
import { builtInResources } from '../../../apiserver/api/built-ins.ts';
import { checkObject } from '../../../apiserver/store-check/check-object.ts';
import { spec, widgetCrd } from '../crd/crds.ts';
import { echoServices } from '../services.ts';

/** Returns a kind, an object with the expression, and the field that has it. */
function placesOf(expression: string): readonly (readonly [string, object, string])[] {
  const named = [{ name: 'a', expression }];
  const selectors = [{ cel: { expression } }];
  const crd = (rule: { rule: string; messageExpression?: string }) =>
    widgetCrd(spec({ type: 'string', 'x-kubernetes-validations': [rule] }));
  const rule = 'spec.versions[0].schema.openAPIV3Schema.properties[spec].x-kubernetes-validations[0]';
  const text = `string(${expression})`;
  const devices = {
    requests: [{ firstAvailable: [{ selectors }] }],
    config: [{ opaque: { driver: 'a', parameters: { expression: 'not CEL' } } }],
  };
  return [
    ['CustomResourceDefinition', crd({ rule: expression }), `${rule}.rule`],
    ['CustomResourceDefinition', crd({ rule: 'true', messageExpression: text }), `${rule}.messageExpression`],
    [
      'ValidatingAdmissionPolicy',
      { spec: { variables: named, validations: [{ expression: 'variables.a' }] } },
      'spec.variables[0].expression',
    ],
    ['ValidatingAdmissionPolicy', { spec: { matchConditions: named } }, 'spec.matchConditions[0].expression'],
    [
      'ValidatingAdmissionPolicy',
      { spec: { auditAnnotations: [{ valueExpression: text }] } },
      'spec.auditAnnotations[0].valueExpression',
    ],
    [
      'MutatingAdmissionPolicy',
      { spec: { mutations: [{ jsonPatch: { expression: `[JSONPatch{value: ${expression}}]` } }] } },
      'spec.mutations[0].jsonPatch.expression',
    ],
    [
      'MutatingWebhookConfiguration',
      { webhooks: [{ matchConditions: named }] },
      'webhooks[0].matchConditions[0].expression',
    ],
    ['DeviceClass', { spec: { selectors } }, 'spec.selectors[0].cel.expression'],
    [
      'ResourceClaimTemplate',
      { spec: { spec: { devices } } },
      'spec.spec.devices.requests[0].firstAvailable[0].selectors[0].cel.expression',
    ],
  ];
}

const definitions = builtInResources(echoServices);

function uncompilable(kind: string, content: object): readonly string[] | undefined {
  const definition = definitions.find((one) => one.kind === kind);
  assert.ok(definition);
  const stored = { apiVersion: `${definition.group}/v1`, kind, metadata: { name: 'a' }, ...content };
  const found = checkObject([definition], Buffer.from(JSON.stringify(stored)));
  return found?.problem === 'uncompilable' ? found.fields : undefined;
}

test('the check of a store names each expression that does not compile', () => {
  for (const [kind, content, field] of placesOf('future()')) assert.deepEqual(uncompilable(kind, content), [field]);
});

test('it accepts a function that only stored expressions may call', () => {
  for (const [kind, content] of placesOf("cidr('::/0').isMask()")) assert.equal(uncompilable(kind, content), undefined);
});
