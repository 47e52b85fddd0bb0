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
  duration: isDuration,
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

/** Go's durations, or numbers with units anywhere in the string (`2 days`). Source: kube-openapi strfmt. */
function isDuration(value: string): boolean {
  if ('nanos' in parseGoDuration(value)) return true;
  const amounts = [...value.matchAll(/(?<!\d)(\d+)[\t\n\f\r ]*([A-Za-zµ]+)/g)];
  return (
    amounts.every(([, amount]) => Number(amount) < 2 ** 63) &&
    amounts.some(([, , unit = '']) => DURATION_UNIT.test(unit))
  );
}
const DURATION_UNIT = /^(?:(?:ns|us|µs|ms|s|m|h|hr|d|w|wk)$|nano|micro|milli|sec|min|hour|day|week)/i;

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
