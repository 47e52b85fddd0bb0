import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseDuration, parseTime } from '../../backup/parse-time.ts';
import { momentParameter } from '../../cli/past/client.ts';
import { backupRestoreSettings, restorePoint } from '../../config/backup-command-options.ts';
import { BACKUP_PRUNE_FLAGS } from '../../config/backup-flags.ts';
import { parseFlags } from '../../config/values.ts';
import { causeOf } from '../../server/process/ending.ts';

const NOW_MS = Date.parse('2026-11-10T12:00:00Z');

function parseIn(zone: string, text: string): number | undefined {
  const before = process.env['TZ'];
  process.env['TZ'] = zone;
  try {
    return parseTime(text, NOW_MS);
  } finally {
    if (before === undefined) delete process.env['TZ'];
    else process.env['TZ'] = before;
  }
}

test('the spellings of date, the journal and systemd are accepted', () => {
  const cases = [
    ['Europe/Berlin', 'Sun Mar  1 14:30:05 CET 2026', '2026-03-01T13:30:05Z'],
    ['Europe/Berlin', 'Sun Oct 25 02:30:00 CEST 2026', '2026-10-25T00:30:00Z'],
    ['Europe/Berlin', 'Sun Oct 25 02:30:00 CET 2026', '2026-10-25T01:30:00Z'],
    ['America/New_York', 'Wed Jul  1 02:30:05 PM EDT 2026', '2026-07-01T18:30:05Z'],
    ['America/New_York', 'Wed 01 Jul 2026 12:30:05 AM EDT', '2026-07-01T04:30:05Z'],
    ['America/Chicago', 'Sun Mar  1 14:30:05 CST 2026', '2026-03-01T20:30:05Z'],
    ['Asia/Shanghai', 'Sun Mar  1 14:30:05 CST 2026', '2026-03-01T06:30:05Z'],
    ['Asia/Kolkata', 'Sun Mar  1 14:30:05 IST 2026', '2026-03-01T09:00:05Z'],
    ['Europe/Dublin', 'Wed  1 Jul 14:30:05 IST 2026', '2026-07-01T13:30:05Z'],
    ['America/Sao_Paulo', 'Sun Mar  1 14:30:05 -03 2026', '2026-03-01T17:30:05Z'],
    ['UTC', 'Sun Mar  1 14:30:05 CET 2026', '2026-03-01T13:30:05Z'],
    ['UTC', 'Sun, 01 Mar 2026 14:30:05 +0545', '2026-03-01T08:45:05Z'],
    ['UTC', '2026-03-01T14+01:00', '2026-03-01T13:00:00Z'],
    ['UTC', '2026-03-01T14:30-05:00', '2026-03-01T19:30:00Z'],
    ['UTC', '2026-03-01T14:30:05,123999999+01:00', '2026-03-01T13:30:05.123Z'],
    ['UTC', '2026-03-01 14:30:05.123999999+01:00', '2026-03-01T13:30:05.123Z'],
    ['Europe/Berlin', 'Mar 01 14:30:05', '2026-03-01T13:30:05Z'],
    ['Europe/Berlin', 'Dec 31 14:30:05.123456', '2025-12-31T13:30:05.123Z'],
    ['UTC', 'Nov 11 01:00:00', '2026-11-11T01:00:00Z'],
    ['UTC', '2026-03-01T14:30:05+0100', '2026-03-01T13:30:05Z'],
    ['Europe/Berlin', 'Wed 2026-07-01 14:30:05 CEST', '2026-07-01T12:30:05Z'],
    ['UTC', '1772366400.123999', '2026-03-01T12:00:00.123Z'],
    ['UTC', 'Sunday 2026-03-01 14:30 Pacific/Auckland', '2026-03-01T01:30:00Z'],
    ['UTC', '-1h', '2026-11-10T11:00:00Z'],
    ['UTC', '2h 30min ago', '2026-11-10T09:30:00Z'],
    ['UTC', '1H30M ago', '2026-11-10T10:30:00Z'],
    ['UTC', '+3h', '2026-11-10T15:00:00Z'],
    ['Europe/Berlin', 'yesterday', '2026-11-08T23:00:00Z'],
    ['Pacific/Auckland', 'yesterday UTC', '2026-11-09T00:00:00Z'],
    ['America/Havana', '2026-03-08', '2026-03-08T05:00:00Z'],
    ['UTC', '1772366400', undefined],
    ['UTC', '2026-03-01 14:30 XYZ', undefined],
    ['UTC', '2026-03-01 14:30 Europe/Nowhere', undefined],
  ] as const;
  for (const [zone, text, time] of cases) assert.equal(parseIn(zone, text), time && Date.parse(time), text);
});

test('an ambiguous or nonexistent time is rejected with the reason', () => {
  const cases = [
    ['UTC', '1M ago', /m for minutes/],
    ['UTC', '-1h 2M', /m for minutes/],
    ['UTC', 'a month ago', /lengths vary/],
    ['Europe/Berlin', '2026-10-25 02:30', /twice.*\+02:00 for the first or \+01:00/],
    ['America/New_York', 'Nov 01 01:30:00', /twice.*-04:00 for the first or -05:00/],
    ['Australia/Lord_Howe', '2026-04-05 01:45', /twice/],
    ['UTC', '2026-10-25 02:30 Europe/Berlin', /twice/],
    ['Europe/Berlin', '2026-03-29 02:30', /does not exist/],
    ['America/New_York', 'Sun Mar  1 10:30:00 CST 2026', /CST is ambiguous.*-06:00 or -05:00 or \+08:00/],
    ['Europe/Helsinki', '2026-03-01 10:30 IST', /IST is ambiguous/],
    ['Europe/Berlin', '2026-07-01 12:00 CET', /CET is \+01:00, but local time is then \+02:00/],
    ['UTC', 'Mon Mar  1 10:30:00 UTC 2026', /2026-03-01 is a Sunday/],
    ['UTC', 'Mon 10:30', /2026-11-10 is a Tuesday/],
    ['UTC', '01-03-26 10:30', /YYYY-MM-DD/],
  ] as const;
  for (const [zone, text, message] of cases) assert.throws(() => parseIn(zone, text), { message }, text);
  assert.equal(parseDuration('1 Min'), 60_000);
});

test('commands report an ambiguous time or period with exit code 2', () => {
  const readers = [
    () => parseFlags(BACKUP_PRUNE_FLAGS, { 'keep-all': '1M' }),
    () => backupRestoreSettings(new Map([['to-time', '1M ago']]), NOW_MS),
    () => restorePoint('1M ago', NOW_MS),
    () => momentParameter('since', '1M'),
  ];
  for (const read of readers)
    assert.throws(read, (error) => causeOf(error).code === 2 && /M is ambiguous/.test(causeOf(error).message));
});
