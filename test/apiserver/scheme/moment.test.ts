import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readMoment } from '../../../apiserver/scheme/moment.ts';

for (const [value, isMicro, text] of [
  ['2026-02-28T23:59:59Z', false, '2026-02-28T23:59:59Z'],
  ['2024-02-29T00:00:00Z', false, '2024-02-29T00:00:00Z'],
  ['2026-01-31T00:30:00.9+01:00', false, '2026-01-30T23:30:00Z'],
  ['2026-01-01T00:00:00,250000Z', true, '2026-01-01T00:00:00.250000Z'],
] as const)
  it(`${value} is answered as ${text}`, () => assert.deepEqual(readMoment(value, { isMicro }), { text }));

for (const [value, part] of [
  ['2026-02-29T00:00:00Z', 'day'],
  ['2026-04-31T00:00:00Z', 'day'],
  ['2026-04-00T00:00:00Z', 'day'],
  ['2026-13-01T00:00:00Z', 'month'],
  ['2026-01-01T24:00:00Z', 'hour'],
  ['2026-01-01T00:60:00Z', 'minute'],
  ['2026-01-01T00:00:60Z', 'second'],
] as const)
  it(`${value} is rejected for its ${part}`, () => {
    const fault = `parsing time "${value}": ${part} out of range`;
    assert.deepEqual(readMoment(value, { isMicro: false }), { fault });
  });

it('accepts the same days in the served form as with an offset', () => {
  const twoDigits = Array.from({ length: 33 }, (_, i) => String(i).padStart(2, '0'));
  const dates = ['2024', '2026'].flatMap((year) =>
    twoDigits.flatMap((month) => twoDigits.map((day) => `${year}-${month}-${day}`)),
  );
  for (const isMicro of [false, true]) {
    const accepted = (zone: string): readonly string[] =>
      dates.flatMap((date) => {
        const result = readMoment(`${date}T23:59:59${isMicro ? '.000001' : ''}${zone}`, { isMicro });
        return 'text' in result ? [result.text] : [];
      });
    assert.equal(accepted('Z').length, 366 + 365);
    assert.deepEqual(accepted('Z'), accepted('+00:00'));
  }
});
