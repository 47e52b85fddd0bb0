import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileExpression } from '../../../apiserver/cel/program.ts';
import { typeOfKind } from '../../../apiserver/cel/schema-types.ts';
import { RESERVED_WORDS } from '../../../apiserver/cel/types.ts';
import { valueFrom } from '../../../apiserver/cel/values.ts';

/** These are tokens of the grammar, so they cannot follow a dot. */
const TOKENS = ['true', 'false', 'null', 'in'];

test('a reserved word names its field with or without escaping', () => {
  for (const word of RESERVED_WORDS) {
    const self = typeOfKind({ type: 'object', properties: { [word]: { type: 'string' } } }, 'Link');
    for (const name of TOKENS.includes(word) ? [`__${word}__`] : [`__${word}__`, word]) {
      const source = `has(self.${name}) && self.${name} == 'a' && self.?${name}.hasValue()`;
      const program = compileExpression(source, { variables: { self } });
      assert.equal(program.run({ self: valueFrom({ [word]: 'a' }, self) }), true, source);
      assert.equal(program.run({ self: valueFrom({}, self) }), false, source);
    }
  }
});
