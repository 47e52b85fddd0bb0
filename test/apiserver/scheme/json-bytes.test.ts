import assert from 'node:assert/strict';
import { it } from 'node:test';
import { findProperty } from '../../../apiserver/scheme/json-bytes.ts';

it('a property is found after strings of any length, with escapes at any position', () => {
  for (const escaped of ['"', '\\', '\\"', '\\\\', '"}', 'é'])
    for (let before = 0; before < 140; before++)
      for (const after of ['', 'x']) {
        const text = `${'a'.repeat(before)}${escaped}${after}`;
        const bytes = Buffer.from(JSON.stringify({ uix: text, below: [{ uid: text }], uid: text }));
        const span = findProperty(bytes, 0, 'uid');
        assert.deepEqual(span, {
          start: bytes.length - 1 - Buffer.byteLength(JSON.stringify(text)),
          end: bytes.length - 1,
        });
      }
});
