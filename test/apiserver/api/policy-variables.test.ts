import assert from 'node:assert/strict';
import { it } from 'node:test';
import { validateExpression } from '../../../apiserver/api/admissionregistration/expression-rules.ts';
import { policyTypes, validateValidation } from '../../../apiserver/api/admissionregistration/policy-rules.ts';

const VARIABLES = [
  { name: 'user', expression: 'request.userInfo' },
  { name: 'groups', expression: 'variables.user.groups' },
  { name: 'kinds', expression: '[request.kind]' },
  { name: 'name', expression: 'request.name' },
];

it('variables of a policy keep their types, but nothing is known of the fields of objects in them', () => {
  const environment = policyTypes({ variables: VARIABLES });
  const judged = (expression: string): readonly string[] =>
    validateExpression(expression, environment, ['bool'], { field: 'at' }).map(({ message }) => message);
  assert.deepEqual(judged("variables.user.shoe == 'x' && variables.kinds[0].shoe == 'x'"), []);
  assert.deepEqual(judged("'x' in variables.groups"), []);
  assert.match(judged('variables.name == 1')[0] ?? '', /applied to '\(string, int\)'/);
  assert.match(judged("variables.kinds == 'x'")[0] ?? '', /applied to '\(list\(dyn\), string\)'/);
});

it('expressions have the types that kube-apiserver finds', () => {
  const environment = policyTypes({});
  for (const [expression, expected] of [
    ["object.x[?'a']", /but got dyn$/],
    ["{?'a': optional.none(), 'b': 1}", /but got map\(string, int\)$/],
    ["{'a': 'x', 'b': namespaceObject.metadata.name}", /but got map\(string, string\)$/],
    ['namespaceObject.metadata.shoe', /undefined field 'shoe'/],
    ["{?'a': 'x'}", /expected type 'optional_type\(string\)' but found 'string'/],
    ['object.x.optFlatMap(x, 1)', /no matching overload/],
  ] as const)
    assert.match(validateExpression(expression, environment, ['bool'], { field: 'at' })[0]?.message ?? '', expected);
  const validation = { expression: 'true', messageExpression: "authorizer.path('/').check('get').reason()" };
  assert.match(
    validateValidation(validation, 'at', environment)[0]?.message ?? '',
    /undeclared reference to 'authorizer'/,
  );
});
