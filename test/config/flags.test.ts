import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { VERSION } from '../../base/version.ts';
import { apiServerSettings } from '../../config/apiserver/options.ts';
import { storeSettings } from '../../config/apiserver/store-options.ts';
import { memberOptions } from '../../config/member/options.ts';
import { loadMemberSettings } from '../../config/member/sources.ts';
import { Settings } from '../../config/settings.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { createCa } from '../../pki/certificate.ts';

const folder = mkdtempSync(join(tmpdir(), 'keelson-cli-'));
after(() => rmSync(folder, { recursive: true, force: true }));
const file = (name: string, content: string): string => {
  const path = join(folder, name);
  writeFileSync(path, content);
  return path;
};
const given = (flags: Readonly<Record<string, string>>) => new Map(Object.entries(flags));
const refused = (run: () => unknown, text: RegExp) =>
  assert.throws(
    run,
    (error: unknown) => error instanceof UsageError && text.test(error.message) && !error.message.includes('\n'),
    String(text),
  );

it('the version is that of the package', () => {
  assert.equal(VERSION, (JSON.parse(readFileSync('package.json', 'utf8')) as { version: string }).version);
});

describe('a member', () => {
  const base = {
    name: 'm1',
    'initial-advertise-peer-urls': 'http://a:2380',
    'initial-cluster': 'm1=http://a:2380,m2=http://b:2380',
  };
  it('takes several URLs for peers and for clients', () => {
    const flags = {
      'listen-peer-urls': 'http://127.0.0.1:1,http://[::1]:80',
      'listen-client-urls': 'http://127.0.0.1:3,http://[::1]:4',
    };
    const { config, listenClientUrls } = memberOptions(Settings.of('member', flags));
    assert.deepEqual(config.listenPeerAddresses, ['127.0.0.1:1', '[::1]:80']);
    assert.deepEqual(config.initialCluster[0]?.peerUrls, ['http://127.0.0.1:1', 'http://[::1]:80']);
    assert.deepEqual(listenClientUrls, ['http://127.0.0.1:3', 'http://[::1]:4']);
  });
  it("has etcd's defaults", () => {
    const { config, listenClientUrls } = memberOptions(Settings.of('member'));
    assert.deepEqual(
      [config.name, config.listenPeerAddresses.join(), config.tickMs, config.electionTicks, config.quotaBytes],
      ['default', 'localhost:2380', 100, 10, 2 * 1024 ** 3],
    );
    assert.deepEqual(config.initialCluster, [{ name: 'default', peerUrls: ['http://localhost:2380'] }]);
    assert.deepEqual(listenClientUrls, ['http://localhost:2379']);
    assert.match(config.dataDir, /\/default\.etcd$/);
    const empty = memberOptions(Settings.of('member', { 'data-dir': '', 'wal-dir': '' })).config;
    assert.deepEqual([empty.dataDir, empty.walDir], [config.dataDir, undefined], 'empty: not given, as with etcd');
  });
  it('keeps as much of the log as by default when the counts are 0', () => {
    const { config } = memberOptions(Settings.of('member', { 'snapshot-count': '0', 'snapshot-catchup-entries': '0' }));
    assert.deepEqual([config.limits?.compactEveryEntries, config.limits?.catchUpEntries], [10_000, 5000]);
  });
  it('of a cluster', () => {
    assert.deepEqual(
      memberOptions(Settings.of('member', base)).config.initialCluster.map(({ name }) => name),
      ['m1', 'm2'],
    );
  });
  it('of a cluster whose URLs are written with a slash here and without there', () => {
    const { config } = memberOptions(
      Settings.of('member', { ...base, 'initial-cluster': 'm1=http://a:2380/,m2=http://b:2380' }),
    );
    assert.deepEqual(
      [config.initialCluster[0]?.peerUrls, config.advertisePeerUrls],
      [['http://a:2380'], ['http://a:2380']],
    );
  });
  const rows: readonly (readonly [Readonly<Record<string, string>>, RegExp])[] = [
    [
      { 'listen-client-urls': 'localhost:2379' },
      /invalid value "localhost:2379" for --listen-client-urls: URL must begin with http:\/\/ or https:\/\//,
    ],
    [{ 'listen-client-urls': 'http://localhost' }, /URL must have a port/],
    [{ 'listen-client-urls': 'http://127.0.0.1:1/x' }, /URL must not contain a path/],
    [{ 'listen-client-urls': 'https://127.0.0.1:1' }, /--cert-file and --key-file are needed/],
    [
      { 'listen-client-urls': 'https://127.0.0.1:1', 'cert-file': '/nope', 'key-file': '/nope' },
      /--cert-file: \/nope: cannot be read: ENOENT/,
    ],
    [{ 'client-cert-auth': 'true' }, /--client-cert-auth needs an https URL/],
    [{ 'listen-peer-urls': 'https://127.0.0.1:1' }, /--peer-cert-file is needed/],
    [
      { 'election-timeout': '400' },
      /--election-timeout\[400ms\] should be at least as 5 times as --heartbeat-interval\[100ms\]/,
    ],
    [{ 'heartbeat-interval': 'x' }, /invalid value "x" for --heartbeat-interval/],
    [{ 'busy-poll': '2s' }, /invalid value "2s" for --busy-poll: must be at most 1000ms/],
    [{ 'initial-cluster-state': 'old' }, /must be new or existing/],
    [{ ...base, name: 'm3' }, /couldn't find local name "m3" in the initial cluster configuration/],
    [
      { ...base, 'initial-advertise-peer-urls': 'http://c:2380' },
      /--initial-cluster has m1=http:\/\/a:2380 but --initial-advertise-peer-urls is http:\/\/c:2380/,
    ],
    [{ 'initial-cluster': 'm1' }, /"m1" is not NAME=URL/],
    [{ 'log-level': 'loud' }, /invalid value "loud" for --log-level/],
    [
      { 'socket-reuse-port': 'true' },
      /--socket-reuse-port is not supported with the value "true": only "false" is supported \(Node 20 cannot/,
    ],
    [{ 'discovery-srv': 'example.com' }, /--discovery-srv is not supported .* \(the initial members are listed in/],
    [{ discovery: 'https://discovery.etcd.io/x' }, /--discovery is not supported/],
    [{ 'enable-v2': 'true' }, /--enable-v2 is not supported .* \(etcd's v2 store is not implemented\)/],
    [{ 'listen-client-urls': 'http://example.com:1' }, /expected IP in URL for binding/],
    [{ 'listen-client-urls': 'http://0.0.0.0:1' }, /--advertise-client-urls is required when/],
    [{ 'tls-min-version': 'TLS1.1' }, /--tls-min-version: unexpected TLS version "TLS1.1"/],
    [{ 'tls-min-version': 'TLS1.3', 'tls-max-version': 'TLS1.2' }, /min version \(TLS1.3\) is greater than max/],
    [{ 'cipher-suites': 'TLS_NULL' }, /--cipher-suites: unexpected TLS cipher suite "TLS_NULL"/],
    [
      { 'cipher-suites': 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'tls-min-version': 'TLS1.3' },
      /cipher suites cannot be configured when only TLS1.3 is enabled/,
    ],
    [
      { 'listen-client-urls': 'https://127.0.0.1:1', 'auto-tls': 'true', 'client-cert-auth': 'true' },
      /--auto-tls and --client-cert-auth are mutually exclusive/,
    ],
    [{ 'feature-gates': 'Foo=true' }, /--feature-gates: unrecognized feature gate: Foo/],
    [{ 'feature-gates': 'AllAlpha' }, /missing bool value for feature gate AllAlpha/],
    [{ 'log-format': 'xml' }, /invalid value "xml" for --log-format/],
    [{ 'log-outputs': 'default,stderr' }, /multi logoutput for "default" is not supported/],
    [{ 'watch-progress-notify-interval': '10ms' }, /must be at least 100ms/],
    [{ 'max-concurrent-streams': '0' }, /invalid value "0" for --max-concurrent-streams/],
    [{ 'client-cert-auth': 'maybe' }, /must be true or false/],
  ];
  for (const [flags, text] of rows)
    it(`rejects ${JSON.stringify(flags)}`, () => refused(() => memberOptions(Settings.of('member', flags)), text));

  it('does not require --initial-cluster to name a member that has data', () => {
    file('FORMAT', 'keelson 5\n');
    const flags = { ...base, 'data-dir': folder };
    assert.equal(memberOptions(Settings.of('member', { ...flags, name: 'renamed' })).config.name, 'renamed');
    const moved = memberOptions(Settings.of('member', { ...flags, 'initial-advertise-peer-urls': 'http://c:2380' }));
    assert.deepEqual(moved.config.advertisePeerUrls, ['http://c:2380']);
  });

  it('reads the command line and the environment', () => {
    const { settings } = loadMemberSettings(given({ name: 'flag' }), { ETCD_SNAPSHOT_COUNT: '7' });
    assert.deepEqual([settings.textOf('name'), settings.textOf('snapshot-count')], ['flag', '7']);
  });
  it('reads a file instead of both', () => {
    const path = file(
      'etcd.yaml',
      'name: file\ninitial-cluster-token: t\nheartbeat-interval: 200\nelection-timeout: 2000\nlisten-client-urls: http://127.0.0.1:1\nclient-transport-security:\n  client-cert-auth: false\n',
    );
    const { settings } = loadMemberSettings(given({ name: 'flag', 'config-file': path }), {
      ETCD_SNAPSHOT_COUNT: '7',
    });
    assert.deepEqual(
      [settings.textOf('name'), settings.textOf('snapshot-count'), settings.textOf('client-cert-auth')],
      ['file', '10000', 'false'],
    );
    assert.equal(memberOptions(settings).config.tickMs, 200);
  });
  for (const [text, refusal] of [
    ['- a', /must hold settings by name/],
    ['a: [', /is not YAML/],
  ] as const) {
    it(`rejects the file ${text}`, () =>
      refused(() => loadMemberSettings(given({ 'config-file': file('bad.yaml', text) }), {}), refusal));
  }
});

describe('an API server', () => {
  it('has safe defaults', () => {
    const settings = apiServerSettings(Settings.of('apiserver'));
    assert.deepEqual(
      [settings.port, settings.authorizationModes, settings.authentication.anonymous, settings.storePrefix],
      [6443, ['RBAC'], true, '/registry'],
    );
    assert.deepEqual([settings.tlsVersion, settings.compactionIntervalMs], ['TLSv1.2', 300_000]);
    assert.deepEqual(settings.apiAudiences, ['https://kubernetes.default.svc.cluster.local']);
    assert.deepEqual(settings.controllers, [
      'garbage-collection',
      'namespace-deletion',
      'namespace-defaults',
      'role-aggregation',
      'storage-version-migrator',
    ]);
  });
  it('uses the configured TLS settings and compaction interval', () => {
    const flags = { 'tls-min-version': 'VersionTLS13', 'etcd-compaction-interval': '0' };
    const settings = apiServerSettings(
      Settings.of('apiserver', { ...flags, 'tls-cipher-suites': 'TLS_AES_128_GCM_SHA256' }),
    );
    assert.deepEqual([settings.tlsVersion, settings.compactionIntervalMs], ['TLSv1.3', 0]);
    assert.match(settings.ciphers ?? '', /TLS_AES_128_GCM_SHA256/);
    refused(
      () => apiServerSettings(Settings.of('apiserver', { 'tls-min-version': '1.3' })),
      /unknown tls version "1.3"/,
    );
    refused(
      () => apiServerSettings(Settings.of('apiserver', { 'tls-cipher-suites': 'NONE' })),
      /--tls-cipher-suites: /,
    );
  });
  it('accepts the flags in kube-apiserver manifests', () => {
    const settings = apiServerSettings(
      Settings.of('apiserver', {
        'service-cluster-ip-range': '10.0.0.0/24',
        'allow-privileged': 'true',
        'disable-admission-plugins': 'ServiceAccount',
        'authorization-mode': 'Node,RBAC',
        'enable-admission-plugins': 'NodeRestriction',
      }),
    );
    assert.deepEqual(settings.idle, []);
    assert.deepEqual(settings.authorizationModes, ['Node', 'RBAC']);
  });
  it('recognizes the identity headers even without a front proxy CA', () => {
    const { frontProxy } = apiServerSettings(Settings.of('apiserver', { 'requestheader-group-headers': 'X-Teams' }));
    assert.deepEqual([frontProxy.identityHeaders.groupHeaders, frontProxy.requestHeaders], [['X-Teams'], undefined]);
  });
  it('rejects a front proxy CA with which every client could name any user', () => {
    const [own, other] = ['clients', 'proxies'].map((name) => createCa(name, Date.now()).certificatePem);
    const read = (pem: string, flags = {}) =>
      apiServerSettings(
        Settings.of('apiserver', {
          'client-ca-file': file('clients.crt', `${own}`),
          'requestheader-client-ca-file': file('proxies.crt', pem),
          ...flags,
        }),
      );
    refused(() => read(`${other}${own}`), /overlapping certificates/);
    read(`${other}`);
    read(`${own}`, { 'requestheader-allowed-names': 'proxy' });
  });
  const csv = file('tokens.csv', 'a,b\n');
  const rows: readonly (readonly [Readonly<Record<string, string>>, RegExp])[] = [
    [{ 'secure-port': '70000' }, /must be a whole number from 0 to 65535/],
    [{ 'bind-address': 'localhost' }, /must be an IP address/],
    [{ 'authorization-mode': 'RBCA' }, /"RBCA" is not a valid mode \(Did you mean RBAC\?\)$/],
    [{ 'authorization-mode': 'node,rbac' }, /"node" is not a valid mode \(Did you mean Node\?\)$/],
    [{ 'feature-gates': 'EnvFiles=false,WatchLists=true' }, /gate: WatchLists \(Did you mean WatchList\?\)$/],
    [{ 'feature-gates': 'WatchList' }, /missing bool value for feature gate WatchList/],
    [{ 'feature-gates': 'WatchList=no' }, /"no" is not true or false/],
    [{ 'feature-gates': 'kube:ImageVolume=false' }, /"ImageVolume=false" .* has locked this gate to true/],
    [{ 'feature-gates': 'OpenAPIEnums=false' }, /cannot switch this feature off/],
    [{ 'feature-gates': 'ContainerStopSignals=true' }, /does not have this feature/],
    [{ 'feature-gates': 'AllAlpha=true' }, /does not have this feature/],
    [{ 'feature-gates': 'AllBeta=false' }, /name the gates/],
    [{ 'feature-gates': 'ResourceHealthStatus=false' }, /also set ResourceHealthStatusMessage=false/],
    [{ 'authorization-mode': 'xyz' }, /"xyz" is not a valid mode$/],
    [{ 'authorization-mode': 'Webhook' }, /the mode Webhook needs --authorization-webhook-config-file/],
    [{ 'authorization-webhook-config-file': 'x' }, /cannot specify --authorization-webhook-config-file without mode/],
    [{ 'authorization-config': 'x', 'authorization-mode': 'RBAC' }, /--authorization-config can not be specified when/],
    [
      { 'authorization-config': file('authz.yaml', 'kind: A\napiVersion: v1') },
      /authz.yaml: no kind "A" is registered/,
    ],
    [
      {
        'authentication-config': file(
          'authn.yaml',
          `{kind: AuthenticationConfiguration, apiVersion: apiserver.config.k8s.io/v1,
            jwt: [{issuer: {url: "https://i", audiences: [a]}, claimMappings: {username: {expression: "claims."}}}]}`,
        ),
      },
      /authn.yaml: jwt\[0\].claimMappings.username.expression: .*compilation failed: ERROR: <input>:1:/,
    ],
    [{ 'oidc-issuer-url': 'https://i' }, /--oidc-issuer-url and --oidc-client-id must be specified together/],
    [{ 'oidc-issuer-url': 'http://i', 'oidc-client-id': 'a' }, /issuer.url: .*URL scheme must be https/],
    [
      { 'oidc-client-id': 'a', 'authentication-config': 'x' },
      /--authentication-config and --oidc-\* flags are mutually/,
    ],
    [{ 'authentication-config': '/nope' }, /--authentication-config: cannot read \/nope: ENOENT/],
    [{ 'authentication-token-webhook-config-file': '/nope' }, /webhook-config-file: cannot read \/nope: ENOENT/],
    [{ 'authorization-mode': 'RBAC,RBAC' }, /has a mode more than once/],
    [{ 'enable-admission-plugins': 'Foo' }, /enable-admission-plugins plugin "Foo" is unknown$/],
    [{ 'disable-admission-plugins': 'podsecurity' }, /"podsecurity" is unknown \(Did you mean PodSecurity\?\)$/],
    [{ 'token-auth-file': csv }, /must have at least 3 columns/],
    [{ 'token-auth-file': '/nope' }, /--token-auth-file: cannot read \/nope: ENOENT/],
    [{ 'tls-cert-file': csv }, /--tls-cert-file and --tls-private-key-file must be specified together/],
    [{ 'client-ca-file': csv }, /--client-ca-file: .* holds no PEM certificate/],
    [{ 'service-account-key-file': csv }, /holds no RSA or EC key/],
    [{ 'audit-policy-file': '/nope' }, /--audit-policy-file: cannot read \/nope: ENOENT/],
    [
      { 'audit-policy-file': file('audit.yaml', 'kind: Policy\napiVersion: audit.k8s.io/v1\n') },
      /audit.yaml: loaded illegal policy with 0 rules$/,
    ],
    [{ 'audit-log-path': '-', 'audit-log-format': 'xml' }, /invalid audit log format xml, allowed formats are/],
    [{ 'audit-log-path': '-', 'audit-log-mode': 'slow' }, /invalid audit log mode slow, allowed modes are "batch,/],
    [
      { 'audit-webhook-config-file': file('hook', '{current-context: a, contexts: []}') },
      /--audit-webhook-config-file: \S+hook: invalid configuration: context "a" does not exist$/,
    ],
    [{ 'encryption-provider-config': '/nope' }, /--encryption-provider-config: cannot read \/nope: ENOENT/],
    [
      { 'encryption-provider-config': file('keys.yaml', 'kind: EncryptionConfiguration\napiVersion: v1\n') },
      /--encryption-provider-config: \S+keys.yaml: no kind "EncryptionConfiguration" is registered for version "v1"/,
    ],
    [
      { 'encryption-provider-config-automatic-reload': 'true' },
      /-automatic-reload must be set with --encryption-provider-config/,
    ],
    [{ 'anonymous-auth': 'perhaps' }, /must be true or false/],
    [{ controllers: 'all' }, /--controllers: "all" is not known$/],
    [{ controllers: '*,-Workload' }, /--controllers: "-Workload" is not known \(Did you mean workloads\?\)$/],
    [{ 'etcd-prefix': 'registry' }, /must begin with \//],
    [{ 'service-account-max-token-expiration': '10m' }, /must be at least 1h/],
  ];
  for (const [flags, text] of rows)
    it(`rejects ${JSON.stringify(flags)}`, () =>
      refused(() => apiServerSettings(Settings.of('apiserver', flags)), text));
  it('needs a store', () => {
    refused(() => storeSettings(Settings.of('apiserver')), /--etcd-servers must be specified/);
    refused(
      () => storeSettings(Settings.of('apiserver', { 'etcd-servers': 'http://a:1', 'etcd-certfile': 'x' })),
      /must be specified together/,
    );
    assert.deepEqual(storeSettings(Settings.of('apiserver', { 'etcd-servers': 'http://a:1,http://b:1' })).endpoints, [
      'http://a:1',
      'http://b:1',
    ]);
  });
});

it("durations are Go's", () => {
  const rows: readonly (readonly [string, number])[] = [
    ['0', 0],
    ['10s', 10_000],
    ['1m30s', 90_000],
    ['500ms', 500],
    ['1.5h', 5_400_000],
  ];
  for (const [text, ms] of rows) assert.equal(parseFlags({ d: { type: 'duration' } }, { d: text }).get('d'), ms);
  for (const text of ['10', 's', '1x', '1s2', ''])
    refused(() => parseFlags({ d: { type: 'duration' } }, { d: text }).get('d'), /must be a duration/);
});
