import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { findTimelines } from '../../backup/read/plan.ts';
import { apiServerSettings } from '../../config/apiserver/options.ts';
import { storeSettings } from '../../config/apiserver/store-options.ts';
import { archiveSettings } from '../../config/backup-options.ts';
import { readText } from '../../config/files.ts';
import { memberOptions } from '../../config/member/options.ts';
import { Settings, tableOf } from '../../config/settings.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { withArchive } from '../../history/archive/open.ts';
import { causeOf } from '../../server/process/ending.ts';
import { lockedDirectory } from '../../server/process/locked-directory.ts';
import { assertCanListen, checkDirectory } from '../../server/process/preflight.ts';

const LATE = '/not-mounted-yet/file';
const READERS = {
  member: [memberOptions],
  apiserver: [(settings: Settings) => apiServerSettings(settings).encryption?.read(), storeSettings],
} as const;
/** The settings with which the files are read. */
const BASES: Readonly<Record<keyof typeof READERS, readonly Record<string, string>[]>> = {
  member: [
    { 'backup-url': 'file:///archive' },
    { 'listen-client-urls': 'https://127.0.0.1:1', 'advertise-client-urls': 'https://127.0.0.1:1' },
  ],
  apiserver: [{ 'etcd-servers': 'https://127.0.0.1:1' }],
};

// test/conformance/bad-days.test.ts has the other conditions, with real processes.
for (const mode of ['member', 'apiserver'] as const)
  test(`every file of a ${mode} may appear late`, () => {
    const rows = Object.entries(tableOf(mode));
    const names = rows.filter(([, { type }]) => type === 'file' || type === 'files').map(([name]) => name);
    const messages = new Map<string, boolean>();
    // A certificate is read only together with its key, which is the next row.
    for (const given of names.flatMap((name, i) => [[name], names.slice(i, i + 2)]))
      for (const base of BASES[mode])
        for (const read of READERS[mode])
          try {
            read(Settings.of(mode, new Map([...Object.entries(base), ...given.map((name) => [name, LATE] as const)])));
          } catch (error) {
            if (String(error).includes(LATE)) messages.set(String(error), causeOf(error).isTransient);
          }
    assert.ok(messages.size > 1, [...messages].join('\n'));
    assert.deepEqual(
      [...messages].filter(([, isTransient]) => !isTransient),
      [],
    );
  });

test('the failing code classifies its error, and the class survives wrappers and serialization', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'keelson-transient-'));
  const lock = await lockedDirectory(root);
  const server = createServer().listen(0, '127.0.0.1');
  t.after(async () => {
    server.close();
    await lock.release();
    await rm(root, { recursive: true });
  });
  await once(server, 'listening');
  await writeFile(join(root, 'file'), '');
  const { port } = server.address() as AddressInfo;
  const placed = Settings.of('apiserver').withTexts(new Map([['token-auth-file', LATE]]), {
    kind: 'cluster',
    place: 'a place',
  });
  const archive = archiveSettings(Settings.of('member', new Map([['backup-url', `file://${root}/archive`]])), {});
  const cases: readonly (readonly [() => unknown, RegExp, boolean])[] = [
    [() => assertCanListen([{ flag: 'port', host: '127.0.0.1', port }]), /is in use/, true],
    [() => checkDirectory('data-dir', join(root, 'file')), /as a directory/, true],
    [() => lockedDirectory(root), /uses this directory/, true],
    [() => withArchive(archive ?? assert.fail(), findTimelines), /no archive/, true],
    [() => placed.check(() => apiServerSettings(placed)), /ENOENT.*a place/, true],
    [() => readText(root, '--config-file'), /EISDIR/, false],
    [() => Promise.reject(new UsageError('cannot read minds')), /cannot read/, false],
  ];
  for (const [provoke, text, isTransient] of cases) {
    const sent = JSON.parse(JSON.stringify(await Promise.resolve().then(provoke).catch(causeOf)));
    const received = causeOf(new ExitError(sent.code, sent.message, sent));
    assert.match(received.message, text);
    assert.deepEqual([received.code, received.isTransient], [EXIT.usage, isTransient], received.message);
  }
});
