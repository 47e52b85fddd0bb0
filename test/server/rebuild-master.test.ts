import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeHost } from '../../server/host/node.ts';
import { rebuildMaster } from '../../server/master/membership/commands.ts';
import { machineAt, writeRecord } from '../../server/master/state/directory.ts';
import { temporaryFolder } from '../kit/cluster.ts';

test('the rebuild of a master that knows no other advises --endpoints, or a restore', async (t) => {
  const { path, remove } = await temporaryFolder();
  t.after(remove);
  const machine = machineAt(nodeHost, path);
  const urls = { apiUrl: 'https://m:1', clientUrl: 'https://m:2', peerUrl: 'https://m:3' };
  const record = { formatVersion: 1, name: 'm', address: 'm', ...urls, others: [], shared: {} } as const;
  await writeRecord(machine, { ...record, state: 'founding' }, undefined);
  await assert.rejects(rebuildMaster(machine, { print: assert.fail }), /just joined.*--endpoints.*restore a backup/);
});
