import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storeFailure } from '../../../apiserver/store/store-failure.ts';
import { StoreError } from '../../../base/store-error.ts';

test("a failure of a store in the same process has etcd's message", () => {
  const attempt = { verb: 'create', resource: { group: '', resource: 'configmaps' }, write: true };
  const rows = [
    ['NO_SPACE', /etcdserver: mvcc: database space exceeded$/],
    ['REQUEST_TOO_LARGE', /etcdserver: request is too large$/],
    ['NO_LEADER', /etcdserver: no leader$/],
    ['CORRUPT', /etcdserver: corrupt cluster$/],
  ] as const;
  for (const [code, text] of rows) assert.match(String(storeFailure(new StoreError(code), attempt)), text);
});
