import { parseGoDuration } from '../../base/go-duration.ts';
import { dns1123Label, dns1123Subdomain } from './names.ts';
import { isCidr, isEmail, isFour, isHostname, isMac, isSix, isUri } from './network-formats.ts';
import type { Schema } from './schema.ts';

/**
 * Returns the format that constrains a schema's values, or '' for none. Source: apiextensions validation/formats.go.
 */
export function formatOf({ type, format, intOrString }: Schema): string {
  if (format === undefined) return '';
  if (type === 'integer' && !intOrString) return format === 'int32' || format === 'int64' ? format : '';
  if (type === 'number' && !intOrString) return format === 'float' || format === 'double' ? format : '';
  if (type !== undefined && type !== 'string' && !intOrString) return '';
  return Object.hasOwn(FORMATS, format.replaceAll('-', '')) ? format : '';
}

/** Reports whether a string has a format. An unknown format accepts everything. Source: kube-openapi strfmt. */
export function formatAccepts(format: string, value: string): boolean {
  const accepts = FORMATS[format.replaceAll('-', '')];
  return accepts === undefined || accepts(value);
}

const pattern =
  (regex: RegExp) =>
  (value: string): boolean =>
    regex.test(value);

const uuid = (version: string, variant = '[0-9a-f]'): ((value: string) => boolean) =>
  pattern(new RegExp(`^[0-9a-f]{8}-?[0-9a-f]{4}-?${version}[0-9a-f]{3}-?${variant}[0-9a-f]{3}-?[0-9a-f]{12}$`, 'i'));

const BYTE = String.raw`[\t\n\f\r ]*(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)[\t\n\f\r ]*`;

/** Names without dashes: Kubernetes treats `date-time` and `datetime` as the same format. */
const FORMATS: Readonly<Record<string, (value: string) => boolean>> = {
  bsonobjectid: pattern(/^[0-9a-f]{24}$/i),
  byte: (value) => value.length % 4 === 0 && /^[A-Za-z0-9+/]+={0,2}$/.test(value),
  cidr: isCidr,
  creditcard: isCreditCard,
  date: isDate,
  datetime: isDateTime,
  duration: (value) => durationNanos(value) !== undefined,
  email: isEmail,
  hexcolor: pattern(/^#?(?:[0-9a-f]{3}|[0-9a-f]{6})$/i),
  hostname: isHostname,
  ipv4: isFour,
  ipv6: isSix,
  isbn: (value) => isIsbn10(value) || isIsbn13(value),
  isbn10: isIsbn10,
  isbn13: isIsbn13,
  k8slongname: (value) => dns1123Subdomain(value).length === 0,
  k8sshortname: (value) => dns1123Label(value).length === 0,
  mac: isMac,
  password: () => true,
  rgbcolor: pattern(new RegExp(String.raw`^rgb\(${BYTE},${BYTE},${BYTE}\)$`)),
  ssn: pattern(/^\d{3}[- ]\d{2}[- ]\d{4}$/),
  uri: isUri,
  uuid: uuid('[0-9a-f]'),
  uuid3: uuid('3'),
  uuid4: uuid('4', '[89ab]'),
  uuid5: uuid('5', '[89ab]'),
};

/**
 * Parses the format `duration`: Go's durations, or numbers with units anywhere in the string (`2 days`). Returns
 * undefined if it is invalid. Source: kube-openapi strfmt.
 */
export function durationNanos(value: string): bigint | undefined {
  const parsed = parseGoDuration(value);
  if ('nanos' in parsed) return parsed.nanos;
  let total: bigint | undefined;
  for (const [, amount = '', unit = ''] of value.matchAll(/(?<!\d)(\d+)[\t\n\f\r ]*([A-Za-zµ]+)/g)) {
    if (Number(amount) >= 2 ** 63) return undefined;
    const [, nanos] = DURATION_UNITS.find(([names]) => names.test(unit)) ?? [];
    if (nanos !== undefined) total = BigInt.asIntN(64, (total ?? 0n) + BigInt(amount) * BigInt(nanos));
  }
  return total;
}

const DURATION_UNITS: readonly (readonly [names: RegExp, nanos: number])[] = [
  [/^(?:ns$|nano)/i, 1],
  [/^(?:[uµ]s$|micro)/i, 1e3],
  [/^(?:ms$|milli)/i, 1e6],
  [/^(?:s$|sec)/i, 1e9],
  [/^(?:m$|min)/i, 60e9],
  [/^(?:hr?$|hour)/i, 3_600e9],
  [/^(?:d$|day)/i, 86_400e9],
  [/^(?:wk?$|week)/i, 604_800e9],
];

function isDate(value: string): boolean {
  const ms = /^\d{4}-\d\d-\d\d$/.test(value) ? Date.parse(`${value}T00:00:00Z`) : Number.NaN;
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(value);
}

/** Needs a zone. Like kube-apiserver, accepts any character before the fraction and ignores what follows a second T. */
function isDateTime(value: string): boolean {
  const [date = '', time = ''] = value.split(/t/i, 2);
  return isDate(date) && /^(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:[^\n]\d+)?(?:z|[+-]\d\d:\d\d)$/iu.test(time);
}

/** The prefixes and lengths of Visa, Mastercard, Discover, American Express, Diners Club and JCB. */
const CARDS = [
  /^4\d{12}(?:\d{3})?$/,
  /^5[1-5]\d{14}$/,
  /^(?:6011|65\d\d)\d{12}$/,
  /^3[47]\d{13}$/,
  /^(?:30[0-5]|3[68]\d)\d{11}$/,
  /^(?:2131|1800|35\d{3})\d{11}$/,
];

/** Ignores everything but digits; the last one is a Luhn checksum. */
function isCreditCard(value: string): boolean {
  const digits = value.replace(/\D/g, '');
  if (!CARDS.some((card) => card.test(digits))) return false;
  const sum = [...digits].reverse().reduce((total, digit, i) => {
    const weighted = Number(digit) * (1 + (i % 2));
    return total + (weighted > 9 ? weighted - 9 : weighted);
  }, 0);
  return sum % 10 === 0;
}

const compactIsbn = (value: string): string => value.replace(/[-\t\n\f\r ]/g, '');

function isIsbn10(value: string): boolean {
  const compact = compactIsbn(value);
  if (!/^\d{9}[\dX]$/.test(compact)) return false;
  const sum = [...compact].reduce((total, char, i) => total + (10 - i) * (char === 'X' ? 10 : Number(char)), 0);
  return sum % 11 === 0;
}

function isIsbn13(value: string): boolean {
  const compact = compactIsbn(value);
  if (!/^\d{13}$/.test(compact)) return false;
  return [...compact].reduce((total, digit, i) => total + Number(digit) * (i % 2 === 0 ? 1 : 3), 0) % 10 === 0;
}
