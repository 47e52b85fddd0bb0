import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { memberOptions } from '../../config/member/options.ts';
import { loadMemberSettings } from '../../config/member/sources.ts';
import { Settings } from '../../config/settings.ts';
import { readSettingsFile } from '../../config/settings-file.ts';
import { MEMBER_SETTINGS } from '../../config/table/member.ts';
import { UsageError } from '../../config/usage-error.ts';

const folder = mkdtempSync(join(tmpdir(), 'keelson-config-'));
after(() => rmSync(folder, { recursive: true, force: true }));
let files = 0;
function saved(content: string | Buffer): string {
  const path = join(folder, `${files++}.yaml`);
  writeFileSync(path, content);
  return path;
}
const read = (content: string | Buffer) => readSettingsFile(MEMBER_SETTINGS, saved(content));

test('the file that RKE2 and k3s write', () => {
  const path = saved(`advertise-client-urls: https://10.0.0.5:2379
client-transport-security:
  cert-file: /tls/server-client.crt
  client-cert-auth: true
  key-file: /tls/server-client.key
  trusted-ca-file: /tls/server-ca.crt
data-dir: /var/lib/rancher/rke2/server/db/etcd
election-timeout: 5000
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
heartbeat-interval: 500
initial-advertise-peer-urls: https://10.0.0.5:2380
initial-cluster: server-1a2b=https://10.0.0.5:2380
initial-cluster-state: new
listen-client-http-urls: https://127.0.0.1:2382
listen-client-urls: https://127.0.0.1:2379,https://10.0.0.5:2379
listen-metrics-urls: http://127.0.0.1:2381
listen-peer-urls: https://127.0.0.1:2380,https://10.0.0.5:2380
log-outputs:
- stderr
logger: zap
name: server-1a2b
peer-transport-security:
  cert-file: /tls/peer-server-client.crt
  client-cert-auth: true
  key-file: /tls/peer-server-client.key
  trusted-ca-file: /tls/peer-ca.crt
snapshot-count: 10000
`);
  const { settings, notices } = loadMemberSettings(new Map(), { ETCD_CONFIG_FILE: path });
  assert.deepEqual(
    (
      [
        'watch-progress-notify-interval',
        'initial-corrupt-check',
        'peer-client-cert-auth',
        'peer-trusted-ca-file',
        'cert-file',
        'log-outputs',
        'name',
      ] as const
    ).map((name) => settings.textOf(name)),
    ['5s', 'true', 'true', '/tls/peer-ca.crt', '/tls/server-client.crt', 'stderr', 'server-1a2b'],
  );
  assert.deepEqual(
    notices.map(({ level }) => level),
    ['info'],
  );
});

/** The values that a real etcd 3.5 reads from the same lines, and more spellings. */
const VALUES: readonly (readonly [yaml: string, flag: string, value: string | undefined])[] = [
  ['grpc-keepalive-interval: 7200000000000', 'grpc-keepalive-interval', '7200000000000ns'],
  ['grpc-keepalive-interval: "7200000000000"', 'grpc-keepalive-interval', '7200000000000ns'],
  ['grpc-keepalive-interval: 2h', 'grpc-keepalive-interval', '2h'],
  ['pre-vote: yes', 'pre-vote', 'true'],
  ['pre-vote: off', 'pre-vote', 'false'],
  ['pre-vote: "no"', 'pre-vote', 'false'],
  ['snapshot-count: "500"', 'snapshot-count', '500'],
  ['snapshot-count: 10_000', 'snapshot-count', '10000'],
  ['snapshot-count: 1e4', 'snapshot-count', '10000'],
  ['snapshot-count: 010', 'snapshot-count', '8'],
  ['Snapshot-Count: 7', 'snapshot-count', '7'],
  ['snapshot-count: 1\nsnapshot-count: 2', 'snapshot-count', '2'],
  ['snapshot-count: 1\nsnapshot-count:', 'snapshot-count', undefined],
  ['snapshot-count: 1\n---\nsnapshot-count: 2', 'snapshot-count', '1'],
  ['---\n# written by hand\nsnapshot-count: 1\n...', 'snapshot-count', '1'],
  ['name: no', 'name', 'no'],
  ['name: 007', 'name', '007'],
  ['initial-cluster-token: 2020-01-01', 'initial-cluster-token', '2020-01-01'],
  ['auto-compaction-retention: 1', 'auto-compaction-retention', '1'],
  ['log-outputs: [stderr, /var/log/etcd.log]', 'log-outputs', 'stderr,/var/log/etcd.log'],
  ['log-outputs: stderr,/var/log/etcd.log', 'log-outputs', 'stderr,/var/log/etcd.log'],
  ['log-outputs: []', 'log-outputs', undefined],
  ['cors:\n- http://a\n- http://b', 'cors', 'http://a,http://b'],
  ['x: &tls\n  auto-tls: true\nclient-transport-security:\n  <<: *tls', 'auto-tls', 'true'],
  ['client-transport-security: {auto-tls: true}', 'auto-tls', 'true'],
  ['client-transport-security:', 'auto-tls', undefined],
];
for (const [yaml, flag, value] of VALUES)
  test(`means ${flag}=${value}: ${JSON.stringify(yaml)}`, () =>
    assert.equal(read(yaml).inputs.find(({ name }) => name === flag)?.text, value));

const WARNED: readonly (readonly [yaml: string, message: RegExp, fields: unknown])[] = [
  [
    'foo: 1\nenable-v2: true\ndebug: true\nclient-transport-security:\n  ca-file: /ca\n',
    /^ignored settings that are unknown or retired$/,
    { settings: ['foo', 'enable-v2', 'debug', 'client-transport-security.ca-file'] },
  ],
  ['name: a\nname: b', /repeated: the last one counts/, { settings: ['name'] }],
  ['name: a\n---\nname: b', /only the first document/, { documents: 2 }],
  ['grpc-keepalive-timeout: 20', /nanoseconds/, { settings: ['grpc-keepalive-timeout: 20ns'] }],
  ['', /is empty/, {}],
];
for (const [yaml, message, fields] of WARNED)
  test(`reported, not rejected: ${JSON.stringify(yaml)}`, () => {
    const [notice, ...others] = read(yaml).notices;
    assert.deepEqual([notice?.level, others], ['warn', []]);
    assert.match(notice?.message ?? '', message);
    const { path, ...rest } = notice?.fields ?? {};
    assert.match(String(path), /\.yaml$/);
    assert.deepEqual(rest, fields);
  });

const REFUSED: readonly (readonly [content: string | Buffer, RegExp])[] = [
  ['name: a\nheartbeat-interval: fast', /"fast" for --heartbeat-interval: .* \(\S+\.yaml line 2\)$/],
  ['proxy: "on"', /--proxy is not supported .* \(\S+\.yaml line 1\)$/],
  ['name: {a: 1}', /line 1: "name" must be one value$/],
  ['client-transport-security: yes', /line 1 must hold settings by name under "client-transport-security"/],
  ['- name', /line 1 must hold settings by name$/],
  ['client-transport-security:\n\tauto-tls: true', /line 2 is not YAML: Tabs are not allowed as indentation/],
  ['name: a\ndata-dir:\u00a0/x\nwal-dir: /y', /line 2 has whitespace other than a plain space/],
  ['```yaml\nname: a\n```', /line 1 has a Markdown code fence/],
  [Buffer.from('name: a\n# für uns', 'latin1'), /\.yaml: the text is not valid UTF-8: save it as UTF-8$/],
];
for (const [content, why] of REFUSED)
  test(`rejected: ${JSON.stringify(content.toString('latin1'))}`, () => {
    const path = saved(content);
    assert.throws(
      () => {
        const sources = loadMemberSettings(new Map([['config-file', path]]), {});
        memberOptions(sources.settings);
      },
      (error: unknown) => error instanceof UsageError && why.test(error.message) && !error.message.includes('\n'),
    );
  });

test('limits that etcd accepts are accepted, and a lower limit of our own is reported', () => {
  const { config, notices } = memberOptions(
    Settings.of(
      'member',
      new Map([
        ['max-request-bytes', '209715200'],
        ['max-txn-ops', '1000000'],
      ]),
    ),
  );
  const limit = 100 * 1024 * 1024;
  assert.deepEqual([config.limits?.maxRequestBytes, config.maxTxnOps], [limit, 1_000_000]);
  assert.deepEqual(
    notices.map(({ fields }) => [fields['flag'], fields['limit']]),
    [['max-request-bytes', limit]],
  );
});

test('a variable with a wrong value is named', () => {
  assert.throws(
    () => loadMemberSettings(new Map(), { ETCD_HEARTBEAT_INTERVAL: 'fast' }),
    /for --heartbeat-interval: .* \(ETCD_HEARTBEAT_INTERVAL\)$/,
  );
});
