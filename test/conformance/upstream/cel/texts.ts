import type { Random } from '../../../../base/random.ts';

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/** Samples of each syntax that a function or a format parses. Most are valid, and the others nearly so. */
export const TEXTS = {
  plain: ['', 'a', 'b', 'abc', 'a,b,,c', ' A b\t', 'héllo wörld', '日本語', 'a😀b', 'x"y\\z\n', 'ab'.repeat(20)],
  name: [...words('a a-b a.b a- A 1a a_b example.com/a a/b/c -a'), 'a'.repeat(64)],
  number: words('0 1 -1 +7 007 1.5 1e3 .5 1e999 0x10 1_000 NaN -Inf 9223372036854775808 18446744073709551616'),
  bool: words('true false t F 1 TRUE yes'),
  pattern: words(String.raw`a ^a.*$ [a-c]+ (a|b)* \d+ \pL (?i)A . a{2} x* \b (?P<n>a) [[:alpha:]] ( a** \1`),
  duration: [...words('0 1s 1h30m -1.5h 100ms 1ns 1µs 1d 2w 2562047h 2562048h 1 P1D'), '3 days', '1 hour 5 min'],
  date: words('2024-02-29 2023-02-29 0001-01-01 9999-12-31 1969-12-31'),
  time: words(`2024-02-29T23:59:59Z 2023-07-01T01:02:03.456+05:30 1969-12-31T23:59:59.999999999-08:00
    0001-01-01T00:00:00Z 9999-12-31T23:59:59Z 2024-01-01t00:00:00z 2024-01-01T24:00:00Z 2024-01-01T1:00:00,5Z`),
  zone: ['', ...words('UTC Europe/Berlin America/New_York +05:30 -08:00 -00:30 2:00 +25:00 Nowhere')],
  ip: words(`10.0.0.1 127.0.0.1 0.0.0.0 224.0.0.1 169.254.1.1 255.255.255.255 01.2.3.4 :: ::1 fe80::1 fe80::1%a ff02::1
    2001:DB8::1 2001:db8:0:0:1:0:0:1 ::ffff:1.2.3.4 ::1.2.3.4`),
  cidr: words(
    '10.0.0.0/8 10.0.0.1/24 0.0.0.0/0 10.0.0.1/32 10.0.0.0/33 ::/0 2001:db8::/32 fe80::1/128 ::ffff:1.2.3.4/120',
  ),
  url: words(`https://example.com https://u:p@example.com:8443/a%20b/c?x=1&x=2#top /a/b //a/b http://[::1]:80/ mailto:a@b
    HTTP://Example.com/ä?q=a+b file:///a a/b * http://a/%2f?a;b http://a#b`),
  quantity: words('0 1 -1 100m 1000m 1.0 1.5 1.5Gi 1Ki 50k 1.5k 1e3 1E-3 1n 0.1n 8Ei 1Pi 10E 9223372036854775807 1K'),
  version: words('1.2.3 0.0.0 1.2.3-rc.1 1.2.3-rc.10 1.2.3-1 1.2.3+a.b v1.2.3 1.2 v1 01.02.03 1.2-a 1.2.3-01'),
  uuid: words('123e4567-e89b-42d3-a456-426614174000 123E4567E89B32D3A456426614174000'),
  base64: ['', ...words('YQ== YWI= YWJj +/+/ -_-_ YQ')],
  format: words('dns1123Label qualifiedName uri uuid byte date datetime none'),
} as const;

export type Syntax = keyof typeof TEXTS;

/** Returns a sample, sometimes with one character removed, added or replaced. */
export function textOf(random: Random, samples: readonly string[]): string {
  const characters = [...random.pick(samples)];
  if (random.chance(0.15)) {
    const added = random.chance(0.7) ? random.pick([...'019aeZ.:/-+% ']) : '';
    characters.splice(random.between(0, characters.length), random.between(0, 1), added);
  }
  return characters.join('');
}
