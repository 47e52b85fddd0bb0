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
const doubleOf = ({ value = '' }: Outcome): number => Number(/^double\((.*)\)$/.exec(value)?.[1]);
const unnumbered = ({ problem }: Outcome) => comparable(problem?.replace(/_var\d+/g, '_var'));

const COLLECTING = /\.(map|filter|exists_one|existsOne|transform\w+|sortBy)\(/;

/** contributing/differences.md lists these too. */
const KNOWN: Readonly<Record<string, (found: Found) => boolean>> = {
  'cel-go panics': ({ real }) => failure(real).startsWith('internal error'),
  'the key of a map is a scalar': ({ own }) => failure(own).startsWith('unsupported key type'),
  'a message names a type of Go': ({ real, own }) =>
    [real, own].every((one) => /^(invalid qualifier type|got '|unsupported comprehension)/.test(failure(one))),
  'a loop that collects values ends at its first error': ({ source, field, real }) =>
    real.error !== undefined && (field === 'cost' || field === 'error') && COLLECTING.test(source),
  'a loop that ends at an error costs less, also if an operator absorbs the error': ({ source, field, real, own }) =>
    field === 'cost' && own.cost < real.cost && COLLECTING.test(source) && /(\|\| true|&& false)\)/.test(source),
  'a list with an optional item can be formatted': ({ source, real }) =>
    /formatting: .* was given optional_type/.test(real.problem ?? '') && /format\(.*[[ ]\?\S/.test(source),
  'a constant index of a wrong type fails only when it is evaluated': ({ real, own }) =>
    real.problem?.startsWith('invalid qualifier type') === true && own.problem === undefined,
  'has() of an optional value is a valid index': ({ source, real }) =>
    real.error === 'invalid qualifier type: *types.Optional' && /\[\??has\(/.test(source),
  'an item of an empty literal has another estimate': ({ source, field, real, own }) =>
    field === 'estimate' && real.estimate === own.estimate + 1 && source.includes('= []['),
  'whole doubles stay doubles in a reversed list': ({ source, field }) =>
    field === 'value' && /doubles\.reverse\(\)\.(min|max|sum)\(/.test(source),
  'a computed quantity can be on the right of ==': ({ source, real, own }) =>
    real.error === 'no such overload' && own.error === undefined && /== .*\.(add|sub)\(/.test(source),
  'a quantity is approximated with another last digit': ({ source, field, real, own }) =>
    field === 'value' &&
    source.includes('asApproximateFloat') &&
    Math.abs(doubleOf(real) / doubleOf(own) - 1) <= 2 * Number.EPSILON,
  'a message numbers its type variables otherwise': ({ field, real, own }) =>
    field === 'problem' && unnumbered(real) === unnumbered(own),
  'a time zone is no file': ({ real }) => /(is|not) a directory/.test(failure(real)),
  'a call with arguments of a wrong type fails with another text or cost': ({ source, field, real, own }) =>
    [real, own].every(({ error }) => error?.startsWith('no such overload')) &&
    (field === 'cost' || /flatten|matches|findAll/.test(source)),
  'the type of an empty literal is not widened by a later use': ({ source, real }) =>
    /but found '.*dyn|expected type 'optional_type\(dyn\)' but found 'optional|'\(type\(.*dyn/.test(
      real.problem ?? '',
    ) && /none\(\)|\[\]|\{\}|type\(/.test(source),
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
