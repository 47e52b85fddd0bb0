import type { Outcome } from './outcome.ts';

/** The first part of an outcome that differs, and the reason if the difference is known. */
export interface Difference {
  readonly field: keyof Outcome;
  readonly reason: string | undefined;
}

interface Found {
  readonly source: string;
  readonly field: keyof Outcome;
  readonly real: Outcome;
  readonly own: Outcome;
}

const failure = ({ problem, error }: Outcome): string => problem ?? error ?? '';

/** docs/replacing/kubernetes-differences.md lists these too. */
const KNOWN: Readonly<Record<string, (found: Found) => boolean>> = {
  'cel-go panics': ({ real }) => failure(real).startsWith('internal error'),
  'the key of a map is a scalar': ({ own }) => failure(own).startsWith('unsupported key type'),
  'a message names a type of Go': ({ real, own }) =>
    [real, own].every((one) => /^(invalid qualifier type|got '|unsupported comprehension)/.test(failure(one))),
  'a loop that collects values ends at its first error': ({ source, field, real }) =>
    real.error !== undefined &&
    (field === 'cost' || field === 'error') &&
    /\.(map|filter|exists_one|existsOne|transform\w+|sortBy)\(/.test(source),
  'a time zone is no file': ({ real }) => /(is|not) a directory/.test(failure(real)),
  'a negative range is empty, as up to 1.36': ({ real }) => failure(real).includes('size must be non-negative, got'),
  'the empty string is found beyond the end, as up to 1.36': ({ source, field }) =>
    field === 'value' && /ndexOf\("", /.test(source),
  'a call with arguments of a wrong type fails with another text or cost': ({ source, field, real, own }) =>
    [real, own].every(({ error }) => error?.startsWith('no such overload')) &&
    (field === 'cost' || /flatten|matches/.test(source)),
  'the type of an empty literal is not widened by a later use': ({ source, real }) =>
    /but found '.*dyn|'\(type\(.*dyn/.test(real.problem ?? '') && /none\(\)|\[\]|\{\}|type\(/.test(source),
  'an extreme quantity is rejected, or rounded otherwise': ({ source }) =>
    /quantity\(+"([^"]{19}|[+-]?[PE]i")/i.test(source),
  'a syntax error lists other tokens': ({ real, own }) =>
    /Syntax error/.test(failure(real)) && own.problem !== undefined,
  'an undeclared name gets no suggestion': ({ real, own }) =>
    [real, own].every((one) => failure(one).includes('undeclared reference')),
  'an expression with several mistakes has other follow-up errors': ({ real, own }) =>
    real.problem?.includes('\nERROR') === true && firstLine(real) === firstLine(own),
};

/** The number in a type's name is arbitrary, and an estimate beyond a double's precision exceeds every limit. */
export function comparable(value: string | number | undefined): string | number | undefined {
  return typeof value === 'number' ? Math.min(value, 2 ** 50) : value?.replace(/selfType\d+/g, 'selfType');
}

const firstLine = ({ problem }: Outcome) => comparable(problem?.split('\n')[0]);

export function differenceOf(source: string, real: Outcome, own: Outcome): Difference | undefined {
  const fields = ['problem', 'type', 'estimate', 'value', 'error', 'cost'] as const;
  const field = fields.find((name) => comparable(real[name]) !== comparable(own[name]));
  if (field === undefined) return undefined;
  return { field, reason: Object.keys(KNOWN).find((reason) => KNOWN[reason]?.({ source, field, real, own })) };
}
