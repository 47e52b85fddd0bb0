import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Located } from '../../history/objects.ts';
import type { PastQuery } from '../../history/query.ts';
import { terminatingAdvice } from '../../history/undelete/advice.ts';

test('the advice for a terminating namespace does not assume that it has claims', async () => {
  const place = { definition: { builtIn: true, kind: 'Namespace' }, namespace: '', name: 'shop' } as Located;
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } };
  assert.match(
    await terminatingAdvice({} as PastQuery, place, namespace),
    /^undelete again when it is gone\. If it has claims, first run kubectl patch pv .* destroys their volumes$/,
  );
});
