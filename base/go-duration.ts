const UNIT_NANOS: ReadonlyMap<string, bigint> = new Map([
  ['ns', 1n],
  ['us', 1000n],
  ['\u00b5s', 1000n],
  ['\u03bcs', 1000n],
  ['ms', 1_000_000n],
  ['s', 1_000_000_000n],
  ['m', 60_000_000_000n],
  ['h', 3_600_000_000_000n],
]);
/** The magnitude of the smallest int64. */
const LIMIT_NANOS = 2n ** 63n;
/** A whole part with more digits overflows, and a fraction's further digits are below a nanosecond. */
const MAX_DIGITS = 19;
/** Go has no such limit, but each part costs a microsecond. */
const MAX_LENGTH = 1024;

/** Parses a duration such as `1h30m` or `-1.5s` like Go's time.ParseDuration, with the same error messages. */
export function parseGoDuration(text: string): { readonly nanos: bigint } | { readonly problem: string } {
  const failed = (reason: string) => ({ problem: `time: ${reason} ${JSON.stringify(text)}` });
  const unsigned = text.replace(/^[-+]/, '');
  if (unsigned === '0') return { nanos: 0n };
  if (unsigned === '' || text.length > MAX_LENGTH) return failed('invalid duration');
  const part = /(\d*)(?:\.(\d*))?([^\d.]*)/y;
  let nanos = 0n;
  while (part.lastIndex < unsigned.length) {
    const [, whole = '', fraction = '', unit = ''] = part.exec(unsigned) ?? [];
    const digits = whole.replace(/^0+/, '');
    if (whole + fraction === '' || digits.length > MAX_DIGITS) return failed('invalid duration');
    if (unit === '') return failed('missing unit in duration');
    const unitNanos = UNIT_NANOS.get(unit);
    if (unitNanos === undefined) return failed(`unknown unit ${JSON.stringify(unit)} in duration`);
    const decimals = fraction.slice(0, MAX_DIGITS);
    nanos += BigInt(digits) * unitNanos + (BigInt(decimals) * unitNanos) / 10n ** BigInt(decimals.length);
    if (nanos > LIMIT_NANOS) return failed('invalid duration');
  }
  if (text.startsWith('-')) return { nanos: -nanos };
  return nanos === LIMIT_NANOS ? failed('invalid duration') : { nanos };
}

/** Returns a Go duration in milliseconds; undefined if the text is malformed or the duration is negative. */
export function goDurationMs(text: string): number | undefined {
  const parsed = parseGoDuration(text);
  return 'problem' in parsed || parsed.nanos < 0n ? undefined : Number(parsed.nanos) / 1e6;
}
