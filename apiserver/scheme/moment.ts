const MOMENT = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:[.,](\d+))?(?:Z|[+-]\d\d:\d\d)$/;
/** Most times come in the form in which they are answered, on a day that every month has. */
const ANSWERED = /^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|1\d|2[0-8])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\dZ$/;

/**
 * A time of RFC 3339 as it is answered: UTC, in whole seconds or with six digits (Kubernetes' Time and MicroTime).
 * Faults are in the words of Go's time.Parse.
 */
export function readMoment(
  value: string,
  { isMicro }: { readonly isMicro: boolean },
): { readonly text: string } | { readonly fault: string } {
  if (!isMicro && ANSWERED.test(value)) return { text: value };
  const match = MOMENT.exec(value);
  const part = match === null ? undefined : outOfRange(match.slice(1, 7).map(Number));
  if (part !== undefined) return { fault: `parsing time "${value}": ${part} out of range` };
  const ms = match === null ? Number.NaN : Date.parse(value.replace(',', '.'));
  if (Number.isNaN(ms)) {
    const layout = isMicro ? '2006-01-02T15:04:05.000000Z07:00' : '2006-01-02T15:04:05Z07:00';
    return { fault: `parsing time "${value}" as "${layout}": cannot parse "${value}" as "2006"` };
  }
  const seconds = new Date(Math.floor(ms / 1000) * 1000).toISOString().slice(0, 19);
  return { text: isMicro ? `${seconds}.${(match?.[7] ?? '').padEnd(6, '0').slice(0, 6)}Z` : `${seconds}Z` };
}

/** Date.parse takes the 31st of February for a day of March, and hour 24 for the next day. */
function outOfRange([year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0]: number[]): string | undefined {
  if (month < 1 || month > 12) return 'month';
  if (hour > 23) return 'hour';
  if (minute > 59) return 'minute';
  if (second > 59) return 'second';
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  return date.getUTCDate() === day ? undefined : 'day';
}
