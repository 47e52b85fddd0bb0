import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isRevisionText } from '../../base/revision-text.ts';

test('every positive safe integer is a revision, and nothing else', () => {
  const texts = ['1', '9007199254740991', '9007199254740992', '0', '01', '1e3', '2026-03-01', ''];
  assert.deepEqual(texts.filter(isRevisionText), ['1', '9007199254740991']);
});
