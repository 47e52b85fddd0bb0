import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { apiServerSettings } from '../../config/apiserver/options.ts';
import { Settings } from '../../config/settings.ts';
import { nodeHost } from '../../server/host/node.ts';
import { masterPlacement } from '../../server/master/run/run.ts';
import { addressesOf, defaultShared, deriveApiServerSettings } from '../../server/master/state/derived-settings.ts';
import { pathsOf } from '../../server/master/state/directory.ts';
import { nodeRuntime } from '../../server/master-process/runtime.ts';
import { startComponents } from '../../server/start.ts';

const folder = await mkdtemp(join(tmpdir(), 'keelson-master-'));
after(() => rm(folder, { recursive: true, force: true }));
const paths = pathsOf(join(folder, 'data'));

/** Parses `name=value name`. */
const settingsOf = (text: string): Settings =>
  Settings.of(
    'master',
    new Map(
      text
        .split(' ')
        .filter(Boolean)
        .map((flag) => [flag.split('=')[0] ?? '', flag.split('=')[1] ?? 'true']),
    ),
  );

it('a wrong command line is a usage error, and nothing is written', async () => {
  const rows = [
    ['init join=127.0.0.1:1', /exclude each other/],
    ['join=127.0.0.1:1', /--join needs --token, --token-file or KEELSON_TOKEN/],
    ['join=http://127.0.0.1:1', /for --join: must be like https/],
    [`join=127.0.0.1:1 token-file=${join(folder, 'none')}`, /--token-file: cannot read/],
    ['init token=keelson1.x', /--token needs --join/],
    ['init token=x', /--token must have at least 32 random/],
    ['init name=a,b', /for --name/],
    ['init advertise-address=0.0.0.0', /for --advertise-address/],
    ['init listen-client-urls=http://127.0.0.1:2379', /a master needs https/],
    ['init peer-auto-tls', /--peer-auto-tls cannot be used/],
    ['init client-ca-file=x', /--client-ca-file cannot be used/],
    ['init force-new-cluster', /run keelson cluster recover/],
    ['init election-timeout=1', /--election-timeout/],
    ['init advertise-address=127.0.0.1 authorization-mode=x', /"x" is not a valid mode/],
  ] as const;
  const placement = masterPlacement({
    host: { ...nodeHost, environment: {}, print: assert.fail },
    runtime: nodeRuntime,
    notices: [],
  });
  for (const [flags, message] of rows) {
    const start = async () => startComponents(settingsOf(flags).with({ 'data-dir': paths.root }), { placement });
    await assert.rejects(start, { name: 'UsageError', message }, flags);
  }
  assert.ok(!existsSync(paths.root));
});

it('a master is reached at its address, on the ports of its flags', () => {
  const rows = [
    ['', '10.0.0.1', '10.0.0.1:6443 10.0.0.1:2379 10.0.0.1:2380'],
    ['secure-port=443', 'fd00::1', '[fd00::1]:443 [fd00::1]:2379 [fd00::1]:2380'],
    [
      'listen-peer-urls=https://0.0.0.0:2 listen-client-urls=https://127.0.0.1:1,https://10.0.0.1:1',
      '10.0.0.1',
      '10.0.0.1:6443 10.0.0.1:1 10.0.0.1:2',
    ],
    ['initial-advertise-peer-urls=https://m1:2', '10.0.0.1', '10.0.0.1:6443 10.0.0.1:2379 m1:2'],
  ] as const;
  for (const [flags, address, expected] of rows) {
    const { apiUrl, clientUrl, peerUrl } = addressesOf(settingsOf(flags), address);
    assert.equal([apiUrl, clientUrl, peerUrl].join(' ').replaceAll('https://', ''), expected);
  }
});

it('a master restricts nodes, also when other admission plugins are enabled', () => {
  const none = settingsOf('');
  const record = { ...addressesOf(none, '10.0.0.1'), shared: defaultShared() };
  const settings = apiServerSettings(
    deriveApiServerSettings(settingsOf('enable-admission-plugins=AlwaysPullImages'), { machine: paths, record }),
  );
  assert.deepEqual(settings.authorizationModes, ['Node', 'RBAC']);
  assert.deepEqual(settings.admission.enable, ['NodeRestriction', 'AlwaysPullImages']);
  assert.equal(settings.authentication.bootstrapTokens, true);
});
