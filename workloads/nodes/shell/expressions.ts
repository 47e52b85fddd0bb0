/** The expressions of `test`, `expr` and `$(( ))`. Each function returns undefined if the result is unknown. */

type Operator = (a: number, b: number) => number | boolean;

/** From the lowest precedence to the highest. */
const LEVELS: readonly ReadonlyMap<string, Operator>[] = [
  new Map<string, Operator>([
    ['==', (a, b) => a === b],
    ['!=', (a, b) => a !== b],
  ]),
  new Map<string, Operator>([
    ['<', (a, b) => a < b],
    ['<=', (a, b) => a <= b],
    ['>', (a, b) => a > b],
    ['>=', (a, b) => a >= b],
  ]),
  new Map<string, Operator>([
    ['+', (a, b) => a + b],
    ['-', (a, b) => a - b],
  ]),
  new Map<string, Operator>([
    ['*', (a, b) => a * b],
    ['/', (a, b) => Math.trunc(a / b)],
    ['%', (a, b) => a % b],
  ]),
];
const MAX_TOKENS = 64;

/** Evaluates integers, parentheses and binary operators, each given as one token. */
export function calculate(tokens: readonly string[]): number | undefined {
  if (tokens.length > MAX_TOKENS) return undefined;
  let at = 0;
  const operand = (): number => {
    const token = tokens[at++] ?? '';
    if (token !== '(') return /^-?(?:0|[1-9]\d*)$/.test(token) ? Number(token) : Number.NaN;
    const value = level(0);
    return tokens[at++] === ')' ? value : Number.NaN;
  };
  const level = (index: number): number => {
    const operators = LEVELS[index];
    if (operators === undefined) return operand();
    let value = level(index + 1);
    for (let apply = operators.get(tokens[at] ?? ''); apply !== undefined; apply = operators.get(tokens[at] ?? '')) {
      at++;
      const right = level(index + 1);
      value = Number.isFinite(value + right) ? Number(apply(value, right)) : Number.NaN;
    }
    return value;
  };
  const value = level(0);
  return at === tokens.length && Number.isSafeInteger(value) ? value : undefined;
}

const COMPARISONS: ReadonlyMap<string, string> = new Map(
  Object.entries({ '-eq': '==', '-ne': '!=', '-lt': '<', '-le': '<=', '-gt': '>', '-ge': '>=' }),
);

/** Evaluates the arguments of `test`: a string, one unary or binary operator, or the negation of these. */
export function holds(args: readonly string[], isFile: (path: string) => boolean | undefined): boolean | undefined {
  const [first = '', second = '', third = ''] = args;
  if (args.length < 2) return first !== '';
  if (args.length > 4) return undefined;
  if (first === '!') {
    const inner = holds(args.slice(1), isFile);
    return inner === undefined ? undefined : !inner;
  }
  if (args.length === 2) {
    if (first === '-z' || first === '-n') return (second === '') === (first === '-z');
    return /^-[efrw]$/.test(first) ? isFile(second) : undefined;
  }
  // Within `[[ ]]`, the right side may be a pattern.
  if (args.length > 3 || /[*?[]/.test(third)) return undefined;
  if (/^(?:==?|!=)$/.test(second)) return (first === third) === (second !== '!=');
  const result = calculate([first, COMPARISONS.get(second) ?? '', third]);
  return result === undefined ? undefined : result === 1;
}
