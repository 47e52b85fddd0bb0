const HOUR_MS = 3_600_000;

/** Returns the offset from UTC at an instant. Both are in milliseconds. */
export type Zone = (timeMs: number) => number;

export const localZone: Zone = (timeMs) => -new Date(timeMs).getTimezoneOffset() * 60_000;

/**
 * The names of standard and daylight time, the standard offset in hours and, if the offset does not identify them, the
 * zones that use the names. Source: the tz database, 2025; the last three are other common meanings.
 */
const ABBREVIATIONS: readonly (readonly [names: string, hours: number, zones?: RegExp])[] = [
  ['sst', -11],
  ['hst hdt', -10],
  ['akst akdt', -9],
  ['pst pdt', -8],
  ['mst mdt', -7],
  ['cst cdt', -6],
  ['est edt', -5],
  ['cst cdt', -5, /Havana|Cuba/],
  ['ast adt', -4],
  ['nst ndt', -3.5],
  ['wet west', 0],
  ['gmt bst', 0, /London|Belfast|Guernsey|Jersey|Isle_of_Man|GB/],
  ['gmt ist', 0, /Dublin|Eire/],
  ['cet cest', 1],
  ['met mest', 1],
  ['wat', 1],
  ['eet eest', 2],
  ['cat', 2],
  ['sast', 2],
  ['ist idt', 2, /Jerusalem|Tel_Aviv|Israel/],
  ['eat', 3],
  ['msk', 3],
  ['pkt', 5],
  ['ist', 5.5],
  ['wib', 7],
  ['awst', 8],
  ['hkt', 8],
  ['wita', 8],
  ['cst', 8, /Shanghai|Chongqing|Harbin|Macau|Taipei|PRC|ROC/],
  ['pst', 8, /Manila/],
  ['jst', 9],
  ['kst', 9],
  ['wit', 9],
  ['acst acdt', 9.5],
  ['aest aedt', 10],
  ['chst', 10],
  ['nzst nzdt', 12],
  ['ast', 3, /Riyadh/],
  ['bst', 6, /Dhaka/],
  ['sst', 8, /Singapore/],
];

/** The meaning of a zone's text. `isLocal` marks one of the two names that the local zone alternates between. */
export type ZoneMeaning = { readonly zone: Zone; readonly isLocal?: boolean } | { readonly fault: string };

/** Parses an offset, an abbreviation or a name such as `europe/berlin`, in lower case. Returns undefined if unknown. */
export function parseZone(text: string, nowMs: number): ZoneMeaning | undefined {
  if (text === '') return { zone: localZone };
  if (/^(?:z|utc|gmt)$/.test(text)) return { zone: () => 0 };
  const [, sign, hours, minutes = 0] = /^([+-])([01]\d|2[0-3])(?::?([0-5]\d))?(?: [a-z]{3,5})?$/.exec(text) ?? [];
  if (sign !== undefined) return { zone: () => Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) * 60_000 };
  return text.includes('/') ? namedZone(text) : abbreviatedZone(text, nowMs);
}

function namedZone(timeZone: string): ZoneMeaning | undefined {
  try {
    const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
    const offsetAt: Zone = (timeMs) => {
      const [, sign = '+', hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/.exec(format.format(timeMs)) ?? [];
      return Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) * 60_000;
    };
    return { zone: offsetAt };
  } catch {
    return undefined;
  }
}

function abbreviatedZone(name: string, nowMs: number): ZoneMeaning | undefined {
  const year = new Date(nowMs).getUTCFullYear();
  const januaryMs = localZone(Date.UTC(year, 0));
  const julyMs = localZone(Date.UTC(year, 6));
  const localName = new Intl.DateTimeFormat().resolvedOptions().timeZone ?? '';
  const meanings = ABBREVIATIONS.flatMap(([text, hours, zones]) => {
    const names = text.split(' ');
    const isOurs = hours * HOUR_MS === Math.min(januaryMs, julyMs) && (zones?.test(localName) ?? true);
    const isLocal = isOurs && names.length > 1 && januaryMs !== julyMs;
    return names.includes(name) ? [{ offsetMs: (hours + names.indexOf(name)) * HOUR_MS, isOurs, isLocal }] : [];
  });
  const meaning = meanings.find(({ isOurs }) => isOurs) ?? (meanings.length === 1 ? meanings[0] : undefined);
  if (meaning !== undefined) return { zone: () => meaning.offsetMs, isLocal: meaning.isLocal };
  if (meanings.length === 0) return undefined;
  const offsets = meanings.map(({ offsetMs }) => offsetText(offsetMs)).join(' or ');
  return { fault: `${name.toUpperCase()} is ambiguous: write the offset instead, ${offsets}` };
}

/** Formats an offset as `+01:00`. */
export function offsetText(offsetMs: number): string {
  return `${offsetMs < 0 ? '-' : '+'}${new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)}`;
}
