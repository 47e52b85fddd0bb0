import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readUnit } from '../../cli/sudo/unit.ts';
import { temporaryFolder } from '../kit/cluster.ts';

test("a command reads the shipped unit, its drop-ins and its variables by systemd's rules", async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  const { path } = folder;
  mkdirSync(join(path, 'keelson-server.service.d'));
  const dropIn = [
    ...[
      '[Service]',
      'Environment=',
      'Environment="A=a b" \\',
      ' B=overridden',
      '#User=other',
      'SupplementaryGroups=x 7',
    ],
    ...['EnvironmentFile=', `EnvironmentFile=-${path}/absent`, `EnvironmentFile=${path}/variables`],
    ...['ExecStart=', 'ExecStart=keelson server $ARGS'],
  ];
  writeFileSync(join(path, 'keelson-server.service.d', 'own.conf'), dropIn.join('\n'));
  writeFileSync(
    join(path, 'variables'),
    `B = $x/+= #y \r\n#C=1\nD='\\\nE=1'\nF="\\"\\n"\nG=a\\\nb\nARGS=--data-dir=m1`,
  );
  assert.deepEqual(readUnit({ searchPath: [path, 'packaging'] }), {
    user: 'keelson',
    groups: ['x', 7],
    workingDirectory: '/var/lib/keelson',
    environment: {
      A: 'a b',
      B: '$x/+= #y',
      D: '\\\nE=1',
      F: '"\\n',
      G: 'ab',
      ARGS: '--data-dir=m1',
      KEELSON_DATA_DIR: '/var/lib/keelson/m1',
    },
  });
});

test('a unit without its configuration file applies only to a restore into its directory', async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  const { path } = folder;
  writeFileSync(
    join(path, 'keelson-server.service'),
    `Environment=A=1\nWorkingDirectory=/data\nExecStart=keelson server --config-file ${path}/absent`,
  );
  const read = (restoresInto?: string) => readUnit({ searchPath: [path], restoresInto })?.environment;
  assert.equal(read(), undefined);
  assert.equal(read('/other'), undefined);
  assert.deepEqual(read('/data/'), { A: '1', KEELSON_CONFIG_FILE: 'none', KEELSON_DATA_DIR: '/data' });
});
