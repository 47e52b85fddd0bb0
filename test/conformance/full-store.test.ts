import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../kit/cluster.ts';
import { Machine, startMasters } from '../kit/masters.ts';
import { output } from '../kit/process.ts';
import { WITHOUT_PROOFS, WITHOUT_WORKLOADS } from './lean-masters.ts';

const FILLER = { metadata: { generateName: 'fill-' }, data: { text: 'x'.repeat(500_000) } };

test("an operator's commands work on a full store, also with a master down", async (t) => {
  const folder = await temporaryFolder();
  const at = (name: string): string => join(folder.path, name);
  await mkdir(at('archive'));
  await writeFile(at('key'), randomBytes(32).toString('base64'));
  const flags = [
    '--quota-backend-bytes=4000000',
    `--backup-url=file://${at('archive')}`,
    `--backup-key-file=${at('key')}`,
  ];
  const create = (name: string) => Machine.onLoopback(at(name), { flags: [`--name=${name}`, ...flags] });
  const [m1, m2, m3] = [await create('m1'), await create('m2'), await create('m3')];
  t.after(async () => {
    await Promise.all([m1, m2, m3].map(({ server }) => server?.stop('SIGKILL')));
    await folder.remove();
  });
  const keelson = (line: string) => m1.keelson(...line.split(' '), `--data-dir=${m1.dataDir}`);
  const createToken = async (more = ''): Promise<string> =>
    JSON.parse(await output(keelson(`token create -o json${more}`))).id;
  const fill = () => m1.send('POST', '/api/v1/namespaces/default/configmaps', FILLER);
  /** Runs commands at the same time. Each row has a command, its output, and its exit code unless that is 0. */
  const expect = (...rows: readonly (readonly [string, RegExp, number?])[]) =>
    Promise.all(
      rows.map(async ([line, pattern, expectedCode = 0]) => {
        const { code, stdout, stderr } = await keelson(line);
        assert.equal(code, expectedCode, `${line}: ${stderr}`);
        assert.match(stdout + stderr, pattern, line);
      }),
    );

  await startMasters([m1], [WITHOUT_WORKLOADS, WITHOUT_PROOFS]);
  const nodeToken = await createToken(' --node');
  for (let i = 0; i < 8; i++) await fill();
  assert.match((await fill()).body.message, /database space exceeded/);
  await expect(['config set feature-gates=WatchList=false', /./]);
  for (const machine of [m2, m3]) await machine.start(machine.argsWith(m1));
  await writeFile(at('leaked'), await output(keelson('kubeconfig --user=ci --group=system:masters')));

  await m3.server?.stop('SIGKILL');
  await m2.server?.stop('SIGKILL');
  await m2.start();
  await expect(
    ['certs revoke leaked', /stored, but not confirmed: waiting for m3\./, 1],
    ['certs list --clients', / ci /],
    [`token delete ${await createToken()}`, /deleted/],
    [`token delete ${nodeToken}`, /deleted/],
    ['backup now', /Archived a base/],
    ['snapshot save snapshot.db', /Snapshot saved/],
    ['status', /has the alarm NOSPACE/],
  );
  const { stderr } = await m2.kubectl(`--server=${m2.url} get --raw /api`, { kubeconfig: at('leaked') });
  assert.match(stderr, /must be logged in/);
  await expect(['cluster remove m3', /removed m3/]);
  await expect(['certs rotate', /rotated/]);
  await expect(['certs rotate --ca', /--finish/]);
  await expect(['config set secrets-encryption=false', /the store is full/, 1]);
  await Promise.all([m1, m2].map(({ server }) => server?.stop('SIGKILL')));
  await expect(['cluster recover --dry-run', /would make/]);
  await expect(['cluster recover --allow-data-loss', /is now the only master/]);
  await m1.start();
  assert.match((await fill()).body.message, /database space exceeded/);
});
