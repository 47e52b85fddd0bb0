import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ratcheting } from '../../../../apiserver/api/core/pod-spec/ratcheting.ts';
import { fieldInvalid } from '../../../../apiserver/errors.ts';

/** Rejects every value. */
const validatorOf = (field: (index: number) => string) =>
  ratcheting((values: readonly string[]) => values.map((value, i) => fieldInvalid(field(i), value, 'is wrong')));

test('an update may keep a stored value that other releases accept, but may not add one', () => {
  const validate = validatorOf((i) => `spec.tolerations[${i}].operator`);
  assert.deepEqual(validate(['Gt'], ['Gt']), []);
  assert.deepEqual(validate(['Lt', 'Gt'], ['Gt']), [fieldInvalid('spec.tolerations[0].operator', 'Lt', 'is wrong')]);
});

test('other errors are reported although the stored object has them too', () => {
  assert.equal(validatorOf((i) => `spec.containers[${i}].name`)(['Web'], ['Web']).length, 1);
});
