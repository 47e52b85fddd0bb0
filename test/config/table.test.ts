import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { apiServerSettings } from '../../config/apiserver/options.ts';
import { storeSettings } from '../../config/apiserver/store-options.ts';
import { archiveSettings } from '../../config/backup-options.ts';
import { memberOptions } from '../../config/member/options.ts';
import { defaultOf, type Mode } from '../../config/setting.ts';
import { SETTINGS, Settings, settingNames, tableOf } from '../../config/settings.ts';
import { MASTER_SETTINGS } from '../../config/table/master.ts';
import { UP_SETTINGS } from '../../config/table/up.ts';
import { UsageError } from '../../config/usage-error.ts';
import { Values } from '../../config/values.ts';
import { temporaryFolder } from '../kit/cluster.ts';

const folder = await temporaryFolder();
after(folder.remove);
const webhook = join(folder.path, 'webhook');
writeFileSync(
  webhook,
  `{current-context: a, contexts: [{name: a, context: {cluster: a}}], clusters: [{name: a, cluster: {server: "https://127.0.0.1:1"}}]}`,
);

const readArchive = (settings: Settings) => archiveSettings(settings, {});
/** The functions that turn each mode's settings into the options of its parts. */
const READERS: Readonly<Record<Mode, readonly ((settings: Settings) => unknown)[]>> = {
  member: [memberOptions],
  apiserver: [apiServerSettings, storeSettings, readArchive],
  server: [memberOptions, apiServerSettings],
  master: [memberOptions, apiServerSettings],
  up: [memberOptions, apiServerSettings],
  embedded: [apiServerSettings],
};

const HTTPS = ['https://127.0.0.1:1'];
/** Settings that switch features on, whose further settings are read only then. */
const FEATURES: readonly Parameters<Settings['with']>[0][] = [
  {
    'etcd-servers': HTTPS,
    'audit-log-path': '-',
    'audit-webhook-config-file': webhook,
    'authentication-token-webhook-config-file': webhook,
    'authorization-mode': ['Webhook'],
    'authorization-webhook-config-file': webhook,
  },
  { 'oidc-issuer-url': 'https://127.0.0.1:1', 'oidc-client-id': 'a', 'oidc-groups-claim': 'groups' },
  { 'requestheader-client-ca-file': join(folder.path, 'ca.crt') },
  { 'listen-client-urls': HTTPS, 'auto-tls': true },
  { 'listen-client-urls': HTTPS, 'cert-file': webhook, 'key-file': webhook },
  { 'listen-peer-urls': HTTPS, 'peer-cert-file': webhook, 'peer-key-file': webhook, 'peer-trusted-ca-file': webhook },
];
writeFileSync(join(folder.path, 'ca.crt'), rootCertificates[0] ?? '');

/** A command reads its own settings while it runs, so those are looked up in its source. */
const OF_COMMANDS = { ...MASTER_SETTINGS, ...UP_SETTINGS, 'config-file': true, 'backup-proof-interval': true };
const source = ['cli', 'server', 'config/member']
  .flatMap((root) => readdirSync(root, { recursive: true, encoding: 'utf8' }).map((path) => join(root, path)))
  .concat('config/recovery-flags.ts')
  .flatMap((path) => (path.endsWith('.ts') ? readFileSync(path, 'utf8') : []))
  .join('\n');

for (const mode of Object.keys(READERS) as Mode[]) {
  test(`${mode}: every setting is read, rejected or documented as ignored`, (t) => {
    const spies = [t.mock.method(Values.prototype, 'get'), t.mock.method(Values.prototype, 'has')];
    for (const feature of FEATURES) {
      for (const read of READERS[mode]) {
        try {
          read(Settings.of(mode).with(feature));
        } catch (error) {
          assert.ok(error instanceof UsageError, String(error));
        }
      }
    }
    const read = new Set<unknown>(spies.flatMap(({ mock }) => mock.calls.map((call) => call.arguments[0])));
    const table = tableOf(mode);
    const lost = Object.entries(table).filter(([name, { ignored, why, only, renamed }]) => {
      if (name in OF_COMMANDS) return !new RegExp(`\\.(?:get|has|given)\\('${name}'\\)`).test(source);
      if (renamed !== undefined) return !(renamed in table);
      return ignored ? why === undefined || read.has(name) : only === undefined && !read.has(name);
    });
    assert.deepEqual(
      lost.map(([name]) => name),
      [],
    );
    for (const name of Object.keys(SETTINGS).filter((each) => !(each in table)))
      assert.throws(() => Settings.of(mode, { [name]: '1' }), /cannot be used with|unknown setting/, name);
  });

  test(`${mode}: every default survives its canonical text and JSON`, () => {
    const [defaults, table] = [Settings.of(mode), tableOf(mode)];
    for (const name of settingNames((row) => defaultOf(row, mode) !== undefined).filter((each) => each in table)) {
      const copy = Settings.fromJSON(JSON.parse(JSON.stringify(Settings.of(mode, { [name]: defaults.textOf(name) }))));
      assert.deepEqual([copy.get(name), copy.sourceOf(name).kind], [defaults.get(name), 'flag'], name);
    }
  });
}

test('--tls-san takes host names and addresses', () => {
  const hostsOf = (text: string) => apiServerSettings(Settings.of('master', { 'tls-san': text })).hosts;
  const valid = ['api.example.com', '*.example.com', 'm1', '192.0.2.1', 'fd00::1'];
  assert.deepEqual(hostsOf(valid.join(', ')), valid);
  for (const text of [
    'https://a',
    'a:6443',
    'a b',
    '192.0.2.300',
    '192.0.2.0/24',
    '[::1]',
    '*',
    'a..b',
    `${'a'.repeat(64)}.b`,
  ])
    assert.throws(() => hostsOf(text), /for --tls-san: must be a host name or an IP address/, text);
});
