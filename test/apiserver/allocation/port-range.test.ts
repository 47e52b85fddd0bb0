import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePort, parsePortRange, portsOfBits, portsToBits } from '../../../apiserver/allocation/port-range.ts';
import { seededRandom } from '../kit/seeded-random.ts';

test('the record of ports is a number whose lowest bit is the first port', () => {
  const range = { first: 30_000, last: 30_099 };
  const rows: readonly (readonly [ports: readonly number[], hex: string])[] = [
    [[], ''],
    [[30_000], '01'],
    [[30_009], '0200'],
    [[30_000, 30_016], '010001'],
  ];
  for (const [ports, hex] of rows) {
    assert.equal(portsToBits(range, new Set(ports)).toString('hex'), hex);
    assert.deepEqual([...portsOfBits(30_000, Buffer.from(hex, 'hex'))].sort(), ports);
  }
});

test('the last free port is found, and none when all are taken', () => {
  const range = { first: 30_000, last: 30_099 };
  const used = new Set(Array.from({ length: 100 }, (_, i) => 30_000 + i));
  assert.equal(freePort(range, used, seededRandom()), undefined);
  for (const port of [30_000, 30_050, 30_099]) {
    used.delete(port);
    assert.equal(freePort(range, used, seededRandom()), port);
    used.add(port);
  }
});

test('ranges of ports', () => {
  assert.deepEqual(parsePortRange('30000-32767'), { first: 30_000, last: 32_767 });
  assert.deepEqual(parsePortRange('30000+10'), { first: 30_000, last: 30_010 });
  for (const text of ['', 'x', '5-4', '1-70000', '65535+1', '1-2-3'])
    assert.equal(parsePortRange(text), undefined, text);
});
