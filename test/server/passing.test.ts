import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiServerSettings, storeSettings } from '../../config/apiserver/options.ts';
import { memberOptions } from '../../config/member/options.ts';
import { Settings, tableOf } from '../../config/settings.ts';
import { mayPass } from '../../server/process/passing.ts';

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
    const messages = new Set<string>();
    // A certificate is read only together with its key, which is the next row.
    for (const given of names.flatMap((name, i) => [[name], names.slice(i, i + 2)]))
      for (const base of BASES[mode])
        for (const read of READERS[mode])
          try {
            read(Settings.of(mode, new Map([...Object.entries(base), ...given.map((name) => [name, LATE] as const)])));
          } catch (error) {
            if (String(error).includes(LATE)) messages.add((error as Error).message);
          }
    assert.ok(messages.size > 1, [...messages].join('\n'));
    assert.deepEqual(
      [...messages].filter((message) => !mayPass(message)),
      [],
    );
  });
