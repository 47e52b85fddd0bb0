import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { describeEmpty } from '../../cli/flags/status-options.ts';
import { temporaryFolder } from '../kit/cluster.ts';

test('status distinguishes a machine without a master from a master that has not joined', async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  assert.match(
    describeEmpty(join(folder.path, 'absent')),
    /^there is no master on this machine.*keelson setup master$/,
  );
  assert.match(describeEmpty(folder.path), /^no master has joined/);
});
