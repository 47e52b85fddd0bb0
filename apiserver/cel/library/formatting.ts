import { goQuoted } from '../../errors.ts';
import { countWork } from '../../scheme/work.ts';
import { EvaluationError } from '../errors.ts';
import { Duration, durationText, Timestamp, timestampText } from '../times.ts';
import type { Type } from '../types.ts';
import { isDictionary, List, TypeValue, typeNameOf, Uint, type Value } from '../values.ts';
import { numberText } from './numbers.ts';

/** `'%s is %d'.format([…])`: clauses %s %d %f %.2f %e %b %x %X %o, and %%. Source: cel-go ext/formatting.go. */
export function formatText(form: string, args: List): string {
  return interpolated(form, args.size, (clause, i) => {
    const value = args.at(i);
    if (!takes(clause, typeNameOf(value)) && !isNamedNumber(clause, value))
      throw new EvaluationError(unfit(clause, typeNameOf(value)));
    return countText(CLAUSES[clause.verb]?.show(value, clause) ?? '');
  });
}

function countText(text: string): string {
  countWork(text.length);
  return text;
}

/**
 * Returns why arguments of these types do not fit the format, with the argument's index (undefined for the call
 * itself).
 */
export function formatProblem(
  form: string,
  types: readonly Type[],
  names: readonly string[],
): { readonly argument?: number; readonly message: string } | undefined {
  let argument: number | undefined;
  let count = 0;
  try {
    interpolated(form, types.length, (clause, i) => {
      count++;
      const kind = types[i]?.kind ?? 'dyn';
      const isNumberText = 'fe'.includes(clause.verb) && kind === 'string';
      if (kind === 'dyn' || isNumberText || takes(clause, names[i] ?? '')) return '';
      argument = i;
      throw new EvaluationError(unfit(clause, names[i] ?? ''));
    });
  } catch (error) {
    if (!(error instanceof EvaluationError)) throw error;
    return { ...(argument === undefined ? {} : { argument }), message: error.message };
  }
  if (count >= types.length) return undefined;
  return { message: `too many arguments supplied to string.format (expected ${count}, got ${types.length})` };
}

interface Clause {
  readonly verb: string;
  readonly precision: number;
}

const PARSING = 'could not parse formatting clause: ';
/** More decimal places than any number has would only waste memory. */
const MAX_DIGITS = 1000;

function interpolated(form: string, size: number, show: (clause: Clause, i: number) => string): string {
  countWork(50 * size + form.length);
  let text = '';
  let next = 0;
  for (let at = 0; at < form.length; at++) {
    if (form[at] !== '%') {
      text += form[at];
      continue;
    }
    if (form[at + 1] === '%') {
      text += '%';
      at++;
      continue;
    }
    if (next >= size && at + 1 < form.length) throw new EvaluationError(`index ${next} out of range`);
    if (at + 1 >= form.length) throw new EvaluationError('unexpected end of string');
    const { clause, length } = clauseAt(form, at + 1);
    text += show(clause, next++);
    at += length;
  }
  return text;
}

function clauseAt(form: string, at: number): { readonly clause: Clause; readonly length: number } {
  const [all = '', digits] = /^(?:\.(\d*))?/.exec(form.slice(at)) ?? [];
  const verb = String.fromCodePoint(form.codePointAt(at + all.length) ?? 0);
  if (digits !== undefined) {
    const precision = `${PARSING}error while parsing precision: `;
    if (at + all.length >= form.length)
      throw new EvaluationError(`${precision}could not find end of precision specifier`);
    if (digits === '' || Number(digits) > MAX_DIGITS) {
      const why = digits === '' ? 'invalid syntax' : 'value out of range';
      throw new EvaluationError(
        `${precision}error while converting precision to integer: strconv.Atoi: parsing "${digits}": ${why}`,
      );
    }
  }
  if (CLAUSES[verb] === undefined) throw new EvaluationError(`${PARSING}unrecognized formatting clause "${verb}"`);
  return { clause: { verb, precision: Number(digits ?? 6) }, length: all.length + verb.length };
}

const takes = ({ verb }: Clause, typeName: string): boolean => CLAUSES[verb]?.takes.includes(typeName) === true;
const unfit = ({ verb }: Clause, typeName: string): string =>
  `error during formatting: ${CLAUSES[verb]?.rule}, was given ${typeName}`;
const isNamedNumber = ({ verb }: Clause, value: Value): boolean =>
  (verb === 'f' || verb === 'e') && ['NaN', 'Infinity', '-Infinity'].includes(value as string);

interface ClauseKind {
  readonly takes: readonly string[];
  readonly rule: string;
  readonly show: (value: Value, clause: Clause) => string;
}

const whole = (value: Value): bigint => (value instanceof Uint ? value.value : (value as bigint));
const inBase =
  (base: number) =>
  (value: Value): string =>
    whole(value).toString(base);

function hex(value: Value, { verb }: Clause): string {
  const isText = typeof value === 'string' || value instanceof Uint8Array;
  const text = isText ? Buffer.from(value as string).toString('hex') : inBase(16)(value);
  return verb === 'X' ? text.toUpperCase() : text;
}

const NUMBERS = ['int', 'uint'];
const HEX: ClauseKind = {
  takes: [...NUMBERS, 'string', 'bytes'],
  rule: 'only integers, byte buffers, and strings can be formatted as hex',
  show: hex,
};
const CLAUSES: Readonly<Record<string, ClauseKind>> = {
  s: {
    takes: [
      ...NUMBERS,
      ...['list', 'map', 'double', 'bool', 'string', 'bytes', 'type', 'null_type'],
      ...['google.protobuf.Timestamp', 'google.protobuf.Duration'],
    ],
    rule: 'string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps',
    show: plain,
  },
  d: { takes: NUMBERS, rule: 'decimal clause can only be used on integers', show: inBase(10) },
  f: { takes: ['double'], rule: 'fixed-point clause can only be used on doubles', show: fixedPoint },
  e: { takes: ['double'], rule: 'scientific clause can only be used on doubles', show: scientific },
  b: {
    takes: [...NUMBERS, 'bool'],
    rule: 'only integers and bools can be formatted as binary',
    show: (value) => (typeof value === 'boolean' ? String(Number(value)) : inBase(2)(value)),
  },
  o: { takes: NUMBERS, rule: 'octal clause can only be used on integers', show: inBase(8) },
  x: HEX,
  X: HEX,
};

/** Formats a number in English style, with groups of three digits. */
function fixedPoint(value: Value, { precision }: Clause): string {
  const number = Number(value);
  if (!Number.isFinite(number)) return unusual(number);
  const [digits = '', fraction] = rounded(Math.abs(number) < 1e21 ? number : 0, Math.min(precision, 100)).split('.');
  const integer = Math.abs(number) < 1e21 ? digits : String(BigInt(number));
  const grouped = integer.replace(/\B(?=(\d{3})+$)/g, ',');
  return precision === 0 ? grouped : `${grouped}.${(fraction ?? '').padEnd(precision, '0')}`;
}

/** Halves go to the even neighbour. */
function rounded(number: number, digits: number): string {
  const text = number.toFixed(digits);
  const exact = number.toFixed(100);
  const rest = exact.slice(exact.indexOf('.') + 1 + digits);
  if (!/^50*$/.test(rest) || '02468'.includes(text.at(-1) ?? '')) return text;
  // The digits without the half are those of the nearest number towards zero.
  return exact.slice(0, exact.indexOf('.') + (digits === 0 ? 0 : digits + 1));
}

const RAISED = '⁰¹²³⁴⁵⁶⁷⁸⁹';

/** `1.234500×10⁰³`; kube-apiserver always shows six digits, and takes the precision for a width. */
function scientific(value: Value, { precision }: Clause): string {
  const number = Number(value);
  if (!Number.isFinite(number)) return unusual(number).padStart(precision);
  const [digits = '', exponent = ''] = number.toExponential(6).split('e');
  const raised = exponent
    .slice(1)
    .padStart(2, '0')
    .replace(/\d/g, (digit) => RAISED[Number(digit)] ?? '');
  return `${digits}×10${exponent.startsWith('-') ? '⁻' : ''}${raised}`.padStart(precision);
}

const unusual = (number: number): string => (Number.isNaN(number) ? 'NaN' : number > 0 ? '∞' : '-∞');

const utf8 = new TextDecoder('utf-8', { fatal: true });

function plain(value: Value): string {
  if (value instanceof List) return `[${value.values().map(formatItem).join(', ')}]`;
  if (value instanceof Timestamp) return timestampText(value);
  if (value instanceof Duration) return durationText(value);
  if (value instanceof Uint) return String(value.value);
  if (value instanceof TypeValue) return value.name;
  if (typeof value === 'number') return numberText(value);
  if (value instanceof Uint8Array) {
    try {
      return utf8.decode(value);
    } catch {
      const why = 'could not convert argument "invalid UTF-8 in bytes, cannot convert to string" to string';
      throw new EvaluationError(`error during formatting: ${why}`);
    }
  }
  if (value === null || !isDictionary(value)) return String(value);
  const odd = value.keys().find((key) => !['string', 'bool', 'int', 'uint'].includes(typeNameOf(key)));
  if (odd !== undefined)
    throw new EvaluationError(`error during formatting: no formatting function for map key of type ${typeNameOf(odd)}`);
  const entries = value.keys().map((key) => [formatItem(key), formatItem(value.get(key) ?? null)] as const);
  entries.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
  return `{${entries.map(([key, item]) => `${key}:${item}`).join(', ')}}`;
}

const formatItem = (value: Value): string => countText(literal(value));

/** Formats a value as a CEL literal. */
function literal(value: Value): string {
  if (typeof value === 'string') return goQuoted(value);
  if (value instanceof Uint8Array) return `b${goQuoted(plain(value))}`;
  if (value instanceof Timestamp) return `timestamp("${plain(value)}")`;
  if (value instanceof Duration) return `duration("${plain(value)}")`;
  if (typeof value === 'number')
    return Number.isFinite(value)
      ? fixedPoint(value, { verb: 'f', precision: 6 }).replaceAll(',', '')
      : `"${numberText(value)}"`;
  if (value !== null && typeof value === 'object' && !takes({ verb: 's', precision: 0 }, typeNameOf(value)))
    throw new EvaluationError(`error during formatting: no formatting function for ${typeNameOf(value)}`);
  return plain(value);
}
