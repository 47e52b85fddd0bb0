/** An overload as upstream declares it. A type is a text such as `map(K, list(int))`, where `K` is a parameter. */
export interface Signature {
  readonly name: string;
  readonly member: boolean;
  readonly params: readonly string[];
  readonly result: string;
}

export interface Declarations {
  readonly overloads: readonly Signature[];
  /** Name, number of arguments, and whether it has a receiver: `all:2:true`. */
  readonly macros: readonly string[];
}

export const TYPE_PARAMETERS = /\b[A-Z]\b/g;

/** Formats a signature, with its type parameters numbered in their order. */
export function signatureText({ name, member, params, result }: Signature): string {
  const text = `${member ? '.' : ''}${name}(${params.join(', ')}): ${result}`;
  const parameters = [...new Set(text.match(TYPE_PARAMETERS))];
  return text.replace(TYPE_PARAMETERS, (parameter) => `T${parameters.indexOf(parameter)}`);
}

/** Splits a type into its name and parameters. The key of a map has no parameters. */
export function partsOf(type: string): readonly string[] {
  const match = /^(map)\((\w+), (.*)\)$/.exec(type) ?? /^(\w+)\((.*)\)$/.exec(type);
  return match?.slice(1) ?? [type];
}

/** Reports whether `type` is an instance of `pattern`, and binds the pattern's parameters. */
export function bind(pattern: string, type: string, bindings: Map<string, string>): boolean {
  if (pattern.length === 1) {
    bindings.set(pattern, type);
    return true;
  }
  const [name, ...wanted] = partsOf(pattern);
  const [other, ...found] = partsOf(type);
  return name === other && wanted.every((part, i) => bind(part, found[i] ?? '', bindings));
}

/** A production of the generator. In `template`, `$0` is the first operand. */
export interface Form {
  readonly name: string;
  readonly template: string;
  readonly params: readonly string[];
  readonly result: string;
  /** The variables that a macro declares for the operands after the first. */
  readonly locals?: Readonly<Record<string, string>>;
}

export function formOf({ name, member, params, result }: Signature): Form {
  const operands = params.map((_, i) => `$${i}`);
  const form = (template: string): Form => ({ name, template, params, result });
  if (name === '@in') return form('($0 in $1)');
  if (name.startsWith('_[')) return form(name.replaceAll('_', () => operands.shift() ?? ''));
  if (name.includes('_')) return form(`(${name.replaceAll('_', () => ` ${operands.shift()} `).trim()})`);
  return form(member ? `$0.${name}(${operands.slice(1).join(', ')})` : `${name}(${operands.join(', ')})`);
}

function macro(
  name: string,
  locals: Readonly<Record<string, string>>,
  params: readonly string[],
  result: string,
): Form {
  const args = [...Object.keys(locals), ...params.slice(1).map((_, i) => `$${i + 1}`)];
  return { name: `${name}:${args.length}:true`, template: `$0.${name}(${args.join(', ')})`, params, result, locals };
}

const loops = (range: string, { x, k, v }: Readonly<Record<'x' | 'k' | 'v', string>>): readonly Form[] => [
  ...['all', 'exists', 'exists_one'].map((name) => macro(name, { x }, [range, 'bool'], 'bool')),
  ...['all', 'exists', 'exists_one', 'existsOne'].map((name) => macro(name, { k, v }, [range, 'bool'], 'bool')),
  macro('filter', { x }, [range, 'bool'], `list(${x})`),
  ...[[range], [range, 'bool']].flatMap((params) => [
    macro('map', { x }, [...params, 'R'], 'list(R)'),
    macro('transformList', { k, v }, [...params, 'R'], 'list(R)'),
    // No loop ranges over these types of map, which can have several entries.
    macro('transformMap', { k, v }, [...params, 'R'], `map(${k}, R)`),
    macro('transformMapEntry', { k, v }, [...params, `map(${k}, R)`], `map(${k}, R)`),
  ]),
];

/** Upstream declares no types for its macros. The test checks that this list has all of them. */
export const MACROS: readonly Form[] = [
  ...loops('list(A)', { x: 'A', k: 'int', v: 'A' }),
  ...loops('map(string, A)', { x: 'string', k: 'string', v: 'A' }),
  macro('optMap', { x: 'A' }, ['optional_type(A)', 'R'], 'optional_type(R)'),
  macro('optFlatMap', { x: 'A' }, ['optional_type(A)', 'optional_type(R)'], 'optional_type(R)'),
  macro('sortBy', { x: 'A' }, ['list(A)', 'K'], 'list(A)'),
  ...['Item', 'map(string, A)', 'optional_type(Item)'].map((type) => ({
    name: 'has:1:false',
    template: 'has($0.a)',
    params: [type],
    result: 'bool',
  })),
];

const syntax = (template: string, params: readonly string[], result: string): Form => ({
  name: template,
  template,
  params,
  result,
});

/** Selections and literals, and calls that random operands would rarely fit. */
export const SYNTAX: readonly Form[] = [
  syntax('$0.a', ['Item'], 'string'),
  syntax('$0.n', ['Item'], 'int'),
  syntax('$0.tags', ['Item'], 'list(string)'),
  syntax('$0.?a', ['Item'], 'optional_type(string)'),
  syntax('$0.tags', ['optional_type(Item)'], 'optional_type(list(string))'),
  syntax('$0.a', ['map(string, A)'], 'A'),
  syntax('$0.?a', ['map(string, A)'], 'optional_type(A)'),
  syntax('[$0, $1]', ['A', 'A'], 'list(A)'),
  syntax('[$0, ?$1]', ['A', 'optional_type(A)'], 'list(A)'),
  syntax('{$0: $1}', ['K', 'A'], 'map(K, A)'),
  syntax('{?$0: $1}', ['K', 'optional_type(A)'], 'map(K, A)'),
  syntax('($0 == null)', ['A'], 'bool'),
  syntax('(type($0) == type($1))', ['A', 'B'], 'bool'),
  ...['%s', '%s!', '%d', '%x', '%X', '%o', '%b'].map((clause) => syntax(`'${clause}'.format([$0])`, ['A'], 'string')),
  ...['%f', '%.0f', '%.2f', '%e', '%.2e'].map((clause) => syntax(`'${clause}'.format([$0])`, ['double'], 'string')),
];
