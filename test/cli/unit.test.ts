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
  assert.deepEqual(readUnit([path, 'packaging']), {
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
