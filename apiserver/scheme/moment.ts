/** These match the common case: a time already in its served form, on a day that every year has. */
const DAY = String.raw`(?:0[1-9]|1[0-2])-(?:0[1-9]|1\d|2[0-8])|(?:0[13-9]|1[0-2])-(?:29|30)|(?:0[13578]|1[02])-31`;
const SECOND = String.raw`^\d{4}-(?:${DAY})T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d`;
const SERVED_TIME = new RegExp(`${SECOND}Z$`);
const SERVED_MICRO_TIME = new RegExp(String.raw`${SECOND}\.\d{6}Z$`);

/** The parts of Go's layout, each with the text that it matches. */
type Layout = readonly (readonly [part: string, text: RegExp])[];

const DATE_AND_MINUTE: Layout = [
  ['2006', /^\d{4}/],
  ['-', /^-/],
  ['01', /^\d\d/],
  ['-', /^-/],
  ['02', /^\d\d/],
  ['T', /^T/],
  ['15', /^\d\d?/],
  [':', /^:/],
  ['04', /^\d\d/],
  [':', /^:/],
];
const ZONE = ['Z07:00', /^(?:Z|[+-]\d\d:\d\d)/] as const;
const TIME: Layout = [...DATE_AND_MINUTE, ['05', /^\d\d(?:[.,]\d+)?/], ZONE];
const MICRO_TIME: Layout = [...DATE_AND_MINUTE, ['05', /^\d\d/], ['.000000', /^[.,]\d{6}/], ZONE];

/**
 * Returns an RFC 3339 time as it is served: UTC, in whole seconds or with six fractional digits (Kubernetes' Time and
 * MicroTime). A MicroTime must have exactly six. Errors have the messages of Go's time.Parse.
 */
export function readMoment(
  value: string,
  { isMicro }: { readonly isMicro: boolean },
): { readonly text: string } | { readonly fault: string } {
  if ((isMicro ? SERVED_MICRO_TIME : SERVED_TIME).test(value)) return { text: value };
  const layout = isMicro ? MICRO_TIME : TIME;
  const failed = (why: string): { readonly fault: string } => ({
    fault: `parsing time ${JSON.stringify(value)}${why}`,
  });
  const found = new Map<string, string>();
  let rest = value;
  for (const [part, pattern] of layout) {
    const text = pattern.exec(rest)?.[0];
    if (text === undefined)
      return failed(` as "${layout.map(([one]) => one).join('')}": cannot parse ${JSON.stringify(rest)} as "${part}"`);
    found.set(part, text);
    rest = rest.slice(text.length);
  }
  if (rest !== '') return failed(`: extra text: ${JSON.stringify(rest)}`);
  const date = dateOf(found);
  if (typeof date === 'string') return failed(`: ${date} out of range`);
  return { text: `${date.toISOString().slice(0, 19)}${isMicro ? `.${found.get('.000000')?.slice(1)}` : ''}Z` };
}

/** Returns the time in whole seconds, or the name of the part that is out of range. */
function dateOf(found: ReadonlyMap<string, string>): Date | string {
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = ['2006', '01', '02', '15', '04', '05'].map(
    (part) => Number.parseInt(found.get(part) ?? '', 10),
  );
  const zone = found.get(ZONE[0]) ?? '';
  const zoneHours = Number(zone.slice(1, 3));
  const zoneMinutes = Number(zone.slice(4));
  if (month < 1 || month > 12) return 'month';
  if (hour > 23) return 'hour';
  if (minute > 59) return 'minute';
  if (second > 59) return 'second';
  if (zoneHours > 24) return 'time zone offset hour';
  if (zoneMinutes > 60) return 'time zone offset minute';
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  if (date.getUTCDate() !== day) return 'day';
  date.setUTCHours(hour, minute - (zone.startsWith('-') ? -1 : 1) * (60 * zoneHours + zoneMinutes), second);
  // Clients could not read such a time back.
  return date.getUTCFullYear() < 0 || date.getUTCFullYear() > 9999 ? 'year' : date;
}
