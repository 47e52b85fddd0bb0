import { goQuoted } from '../../errors.ts';

/** The bytes of an address, or the reason why a string is not one. */
export type Parsed = { readonly bytes: readonly number[]; readonly zone: string } | { readonly problem: string };

/** Reads addresses of both families as Go's netip.ParseAddr does, whose messages clients see. */
export function parseAddress(text: string): Parsed {
  const first = /[.:%]/.exec(text)?.[0];
  const found =
    first === '.'
      ? fourBytes(text)
      : first === ':'
        ? sixteenBytes(text)
        : { why: first === '%' ? 'missing IPv6 address' : 'unable to parse IP' };
  if ('bytes' in found) return found;
  const at = found.at === undefined || found.at === '' ? '' : ` (at ${goQuoted(found.at)})`;
  return { problem: `ParseAddr(${goQuoted(text)}): ${found.why}${at}` };
}

type Attempt =
  | { readonly bytes: readonly number[]; readonly zone: string }
  | { readonly why: string; readonly at?: string };

function fourBytes(text: string): Attempt {
  const bytes = [0];
  let digits = 0;
  for (let i = 0; i < text.length; i++) {
    const character = text[i] ?? '';
    const last = bytes.length - 1;
    if (character === '.') {
      if (i === 0 || i === text.length - 1 || text[i - 1] === '.')
        return { why: 'IPv4 field must have at least one digit', at: text.slice(i) };
      if (bytes.length === 4) return { why: 'IPv4 address too long' };
      bytes.push(0);
      digits = 0;
    } else if (character >= '0' && character <= '9') {
      if (digits === 1 && bytes[last] === 0) return { why: 'IPv4 field has octet with leading zero' };
      const value = (bytes[last] ?? 0) * 10 + Number(character);
      if (value > 255) return { why: 'IPv4 field has value >255' };
      bytes[last] = value;
      digits++;
    } else return { why: 'unexpected character', at: text.slice(i) };
  }
  return bytes.length < 4 ? { why: 'IPv4 address too short' } : { bytes, zone: '' };
}

function sixteenBytes(text: string): Attempt {
  const percent = text.indexOf('%');
  const zone = percent < 0 ? '' : text.slice(percent + 1);
  if (percent >= 0 && zone === '') return { why: 'zone must be a non-empty string' };
  let rest = percent < 0 ? text : text.slice(0, percent);
  const bytes: number[] = [];
  /** The position of `::`. */
  let gap = -1;
  if (rest.startsWith('::')) {
    gap = 0;
    rest = rest.slice(2);
  }
  while (rest !== '' && bytes.length < 16) {
    const group = /^[0-9a-fA-F]*/.exec(rest)?.[0] ?? '';
    if (group.length > 4) return { why: 'each group must have 4 or less digits', at: rest };
    if (group === '') return { why: 'each colon-separated field must have at least one digit', at: rest };
    if (rest[group.length] === '.') {
      if (gap < 0 && bytes.length !== 12)
        return { why: 'embedded IPv4 address must replace the final 2 fields of the address', at: rest };
      if (bytes.length > 12)
        return { why: 'too many hex fields to fit an embedded IPv4 at the end of the address', at: rest };
      const tail = fourBytes(rest);
      if (!('bytes' in tail)) return tail;
      bytes.push(...tail.bytes);
      rest = '';
      break;
    }
    const value = Number.parseInt(group, 16);
    bytes.push(value >> 8, value & 255);
    rest = rest.slice(group.length);
    if (rest === '') break;
    if (!rest.startsWith(':')) return { why: 'unexpected character, want colon', at: rest };
    if (rest === ':') return { why: 'colon must be followed by more characters', at: rest };
    rest = rest.slice(1);
    if (!rest.startsWith(':')) continue;
    if (gap >= 0) return { why: 'multiple :: in address', at: rest };
    gap = bytes.length;
    rest = rest.slice(1);
  }
  if (rest !== '') return { why: 'trailing garbage after address', at: rest };
  if (bytes.length === 16)
    return gap < 0 ? { bytes, zone } : { why: 'the :: must expand to at least one field of zeros' };
  if (gap < 0) return { why: 'address string too short' };
  const zeros = Array<number>(16 - bytes.length).fill(0);
  return { bytes: [...bytes.slice(0, gap), ...zeros, ...bytes.slice(gap)], zone };
}

/** Formats an address in its shortest form, with `::` for the longest run of zeros. */
export function addressText(bytes: readonly number[]): string {
  if (bytes.length === 4) return bytes.join('.');
  const groups = Array.from({ length: 8 }, (_, i) =>
    (((bytes[2 * i] ?? 0) << 8) | (bytes[2 * i + 1] ?? 0)).toString(16),
  );
  let start = -1;
  let length = 1;
  for (let i = 0; i < 8; i++) {
    let end = i;
    while (groups[end] === '0') end++;
    if (end - i > length) [start, length] = [i, end - i];
  }
  if (start < 0) return groups.join(':');
  return `${groups.slice(0, start).join(':')}::${groups.slice(start + length).join(':')}`;
}

/** Reports whether an address is IPv4-mapped, like `::ffff:1.2.3.4`. */
export const isMapped = (bytes: readonly number[]): boolean =>
  bytes.length === 16 && bytes.every((byte, i) => i > 11 || byte === (i < 10 ? 0 : 255));
