import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { memberOptions } from '../../config/member/options.ts';
import { loadMemberSettings } from '../../config/member/sources.ts';

const TEXT = 'initial-cluster: a=http://a:2380,b=http://b:2380\nrestore-to: 2026-03-01T14:30:00Z\n';
const DECLARATION = {
  members: ['a', 'b'].map((name) => ({ name, peerUrls: [`http://${name}:2380`] })),
  restore: { target: { type: 'time', timeMs: Date.UTC(2026, 2, 1, 14, 30) }, timeline: undefined },
  recoverAt: undefined,
};

function setUp(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'declared-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = (content: string | Buffer): string => {
    writeFileSync(join(folder, 'file'), content);
    return join(folder, 'file');
  };
  const read = (flags: Readonly<Record<string, string>>) => {
    const all = {
      'data-dir': join(folder, 'data'),
      'backup-url': 'file:///archive',
      'declared-members': 'true',
      ...flags,
    };
    return memberOptions(loadMemberSettings(new Map(Object.entries(all)), {}).settings).declared;
  };
  return { folder, file, read };
}

test('files give the same result however they were saved', (t) => {
  const { file, read } = setUp(t);
  const savings = (text: string) => [
    text,
    text.trimEnd(),
    `\ufeff${text.replaceAll('\n', '\r\n')}\r\n`,
    Buffer.from(`\ufeff${text}`, 'utf16le'),
  ];
  for (const content of [...savings(TEXT), TEXT.replaceAll(/: (.*)/g, ': "$1"')])
    assert.deepEqual(read({ 'declaration-file': file(content) })?.read(), DECLARATION);
  for (const content of savings(' pass word\n'))
    assert.equal(read({ 'root-password-file': file(content) })?.rootPassword, ' pass word');
});

test('the declaration is read again, and may be empty', (t) => {
  const { file, read } = setUp(t);
  const declared = read({ 'declaration-file': file(TEXT) });
  file('initial-cluster: ""\nrestore-to: 2000000007\nrestore-from-timeline: 2\nrecover-at: "9"');
  const restore = { target: { type: 'revision', revision: 2_000_000_007 }, timeline: 2 };
  assert.deepEqual(declared?.read(), { members: [], restore, recoverAt: 9 });
});

test('a mistake in the declaration stops only a member without data', (t) => {
  const { folder, file, read } = setUp(t);
  const flags = { 'declaration-file': file('restore-too: latest') };
  const mistake = /line 1: unknown setting "restore-too".*restore-to/;
  assert.throws(() => read(flags), mistake);
  mkdirSync(join(folder, 'data'));
  writeFileSync(join(folder, 'data', 'FORMAT'), '5');
  const declared = read(flags);
  assert.throws(() => declared?.read(), mistake);
});

test('settings that cannot take effect are rejected', (t) => {
  const { file, read } = setUp(t);
  const rejects = (flags: Record<string, string>, message: RegExp): void =>
    assert.throws(() => read(flags), { name: 'UsageError', message });
  for (const point of ['10m ago', 'yesterday 14:00', '14:30', 'Mar 1 14:30'])
    rejects({ 'restore-to': point }, /depends on the current time/);
  rejects({ 'restore-to': 'newest' }, /must be latest, a revision, or a time/);
  rejects({ 'restore-to': 'latest', 'wal-dir': '/log' }, /cannot be used with --wal-dir/);
  rejects({ 'restore-to': 'latest', 'declared-members': 'false' }, /needs --declared-members/);
  rejects({ 'restore-from-timeline': '2' }, /needs --restore-to/);
  rejects({ 'restore-to': 'latest', 'declaration-file': file(TEXT) }, /set it in that file/);
  rejects({ 'declaration-file': file('initial-cluster: a') }, /"a" is not NAME=URL/);
  for (const password of ['\n', 'two\nlines', 'x'.repeat(73)])
    rejects({ 'root-password-file': file(password) }, /must have one line of 1 to 72 bytes$/);
});

test("a file replaces the archive's flags, and a mistake in it names its line and stops only a new member", (t) => {
  const { folder, file, read } = setUp(t);
  const flags = { 'backup-settings-file': file('backup-url: file:///other'), 'backup-keep-all': '1d' };
  const readBackup = read(flags)?.readBackup ?? assert.fail();
  assert.deepEqual([readBackup()?.url, readBackup()?.retention], ['file:///other', undefined]);
  file('backup-url: ""');
  assert.equal(readBackup(), undefined);
  file('backup-keep-all: 7d\nbackup-url: ftp://a');
  const mistake = /--backup-url: expected .*\/file line 2\)$/;
  assert.throws(readBackup, mistake);
  assert.throws(() => read(flags), mistake);
  mkdirSync(join(folder, 'data'));
  writeFileSync(join(folder, 'data', 'FORMAT'), '5');
  assert.ok(read(flags));
  rmSync(join(folder, 'file'));
  assert.equal(readBackup()?.url, 'file:///archive');
});
