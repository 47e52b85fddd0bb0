import assert from 'node:assert/strict';
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readKey } from '../../setup/openpgp.ts';
import { locate, SYSTEM_PATH } from '../../setup/program.ts';
import { installKey } from '../../setup/signing-key.ts';
import { temporaryFolder } from '../kit/cluster.ts';

/** Exported by GnuPG: one key before and after --quick-set-expire, and another key that never expires. */
const KEYS = {
  expired: `-----BEGIN PGP PUBLIC KEY BLOCK-----

mDMEXgvhABYJKwYBBAHaRw8BAQdAhSoNQ4NvzoaS+3V2JZSS1BB1mPfr/lgbuEc+
txLkkQK0BHRlc3SIlgQTFggAPhYhBJ+Yr3ZyXeSR2b4ejRi80qS8tkv3BQJeC+EA
AhsDBQkB4TOABQsJCAcCBhUKCQgLAgQWAgMBAh4BAheAAAoJEBi80qS8tkv32aoB
AJh8T8/AwDRS8TWIWlLfb6Aw52UIA517Q8P4XwsumScMAQDO5JWHXYEgg1p0cAj/
NuQuMidUIJ6lZMW0dnf3HlptCQ==
=b5xe
-----END PGP PUBLIC KEY BLOCK-----
`,
  renewed: `-----BEGIN PGP PUBLIC KEY BLOCK-----

mDMEXgvhABYJKwYBBAHaRw8BAQdAhSoNQ4NvzoaS+3V2JZSS1BB1mPfr/lgbuEc+
txLkkQK0BHRlc3SIlgQTFggAPgIbAwULCQgHAgYVCgkICwIEFgIDAQIeAQIXgBYh
BJ+Yr3ZyXeSR2b4ejRi80qS8tkv3BQJe1EUABQmWex7AAAoJEBi80qS8tkv3W88B
AJHSI8Oph7Dzdb0v2wHRt55LUHlbkp+55FH/a6ZHSjCOAQCGfNiGPCmOt5BUfXN9
wgwQRea+9Kd5Cki+v2kLSn2nAg==
=DJYr
-----END PGP PUBLIC KEY BLOCK-----
`,
  other: `-----BEGIN PGP PUBLIC KEY BLOCK-----

mDMEazv4SxYJKwYBBAHaRw8BAQdA3cT5GylMGBQBXukyTljk0XQ02nV24BIc7Rb6
Hw33w1W0BW90aGVyiJAEExYIADgWIQSOWRGneTAMy+A380qcTMmXvap2UAUCazv4
SwIbAwULCQgHAgYVCgkICwIEFgIDAQIeAQIXgAAKCRCcTMmXvap2UFBuAP9fTPtH
uO27tNEjKc9CxYW7r6oVV7bIrECOwZ+HJt4CFwD7Bo3Wls7qHK+9sP2Q3+vrRPl9
BT5O61qShlPNxNv90go=
=oape
-----END PGP PUBLIC KEY BLOCK-----
`,
};
type Name = keyof typeof KEYS;

test("a key's expiry is read, and no truncated key throws", () => {
  const days = [KEYS.expired, KEYS.renewed].map((text) =>
    new Date(readKey(text)?.expiresMs ?? 0).toISOString().slice(0, 10),
  );
  assert.deepEqual(days, ['2020-12-31', '2100-01-01']);
  assert.equal(readKey(KEYS.other)?.expiresMs, Number.POSITIVE_INFINITY);
  const end = KEYS.renewed.indexOf('\n-----END');
  for (let length = 0; length < end; length++) readKey(KEYS.renewed.slice(0, length) + KEYS.renewed.slice(end));
});

const skip = locate(SYSTEM_PATH, 'curl') === undefined && 'needs curl';

test('an expired key is replaced by a renewed copy of the same key', { skip }, async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  const at = (name: string): string => join(folder.path, name);
  for (const [name, text] of Object.entries(KEYS)) writeFileSync(at(name), text);
  const path = at('installed');
  const rows: readonly [
    own: Name,
    installed: Name | 'binary' | undefined,
    others: readonly string[],
    expected: Name | RegExp,
  ][] = [
    ['other', 'renewed', [], 'other'],
    ['expired', undefined, ['missing', 'other', 'expired', 'renewed'], 'renewed'],
    ['expired', 'renewed', [], 'renewed'],
    ['expired', 'expired', ['missing', 'other'], /expired on 2020-12-31.*expired too.*save a renewed copy as /],
    ['expired', 'other', [], /has another key than 9F98AF76/],
    ['expired', 'binary', [], /is not an ASCII-armored key.*--install=false/],
  ];
  for (const [own, installed, others, expected] of rows) {
    rmSync(path, { force: true });
    const binary = Buffer.from(KEYS.renewed.split('\n').slice(2, -3).join(''), 'base64');
    if (installed !== undefined)
      writeFileSync(path, installed === 'binary' ? binary : KEYS[installed], { mode: 0o600 });
    const [url = '', ...otherUrls] = [own, ...others].map((name) => `file://${at(name)}`);
    const installing = installKey({ path, url, otherUrls }, at('scratch'));
    if (expected instanceof RegExp) await assert.rejects(installing, expected);
    else assert.equal(await installing.then(() => readFileSync(path, 'utf8')), KEYS[expected]);
    if (expected === installed) assert.equal(statSync(path).mode & 0o777, 0o644);
  }
});
