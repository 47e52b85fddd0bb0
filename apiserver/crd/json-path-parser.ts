/** Parses the JSONPath dialect of kubectl and printer columns. Source: client-go util/jsonpath. */

/** A JSONPath that cannot be parsed, or does not fit the value that it is applied to. */
export class JsonPathError extends Error {
  override readonly name = 'JsonPathError';
}

export type Step =
  | { readonly type: 'field'; readonly name: string }
  | { readonly type: 'wildcard' | 'descendants' | 'identifier' }
  /** `isFloat`: Go compares integers and floats as different types. */
  | { readonly type: 'literal'; readonly value: string | number | boolean; readonly isFloat?: boolean }
  | Slice
  | { readonly type: 'union'; readonly paths: readonly Path[] }
  | Filter;
export type Path = readonly Step[];

/** `[start:end:stride]`. Negative positions count from the end; an absent `end` is the end of the list. */
export interface Slice {
  readonly type: 'slice';
  readonly start: number;
  readonly end: number | undefined;
  readonly stride: number;
}

/** `[?(left operator right)]`. Without an operator, `left` only has to exist. */
export interface Filter {
  readonly type: 'filter';
  readonly left: Path;
  readonly operator: string;
  readonly right: Path;
}

/** Returns the steps of a path, without its braces. Errors: JsonPathError. */
export function parsePath(text: string): Path {
  const steps: Step[] = [];
  // A closing brace ends the expression; the rest is plain text.
  for (let at = 0; at < text.length && text[at] !== '}'; ) {
    const { length, found } = nextSteps(text, at);
    if (found[0]?.type === 'descendants' && steps.at(-1)?.type === 'descendants')
      throw new JsonPathError('invalid multiple recursive descent');
    steps.push(...found);
    at += length;
  }
  return steps;
}

const NAME = String.raw`(?:\\.|[^\\ \t\r\n.,[\]$@{}])*`;
const QUOTED = String.raw`"[^\n]*?(?<!\\)"|'[^\n]*?(?<!\\)'`;
const form = (source: string): RegExp => new RegExp(source, 'suy');

/** The first form that matches applies. Its function gets the first group, or the whole match. */
const FORMS: readonly (readonly [RegExp, (text: string) => Path])[] = [
  [form(String.raw`\.\.((?=[\p{L}\p{Nd}_])${NAME})`), (name) => [{ type: 'descendants' }, field(name)]],
  [form(String.raw`\.\.`), () => [{ type: 'descendants' }]],
  [form(String.raw`\.(${NAME})`), (name) => [field(name)]],
  [
    form(String.raw`\[\?\(([^"')\n]*(?:"(?:\\.|[^"\\\n])*"[^)\n]*|'(?:\\.|[^'\\\n])*'[^)\n]*)?)\)\]`),
    (text) => [filter(text)],
  ],
  [form(String.raw`\[([^\]\n]*)\]`), subscript],
  [form('[ @$]'), () => []],
  [form(QUOTED), (text) => [{ type: 'literal', value: unquoted(text) }]],
  [form(String.raw`[-+\d][\d.]*`), (text) => [number(text)]],
  [form(String.raw`[\p{L}_]${NAME}`), (word) => [identifier(word)]],
];

function nextSteps(text: string, at: number): { readonly length: number; readonly found: Path } {
  for (const [expression, stepsOf] of FORMS) {
    expression.lastIndex = at;
    const match = expression.exec(text);
    if (match !== null) return { length: match[0].length, found: stepsOf(match[1] ?? match[0]) };
  }
  throw new JsonPathError(`unexpected ${JSON.stringify(text.slice(at, at + 20))}`);
}

const field = (name: string): Step =>
  name === '*' ? { type: 'wildcard' } : { type: 'field', name: name.replaceAll('\\', '') };

const identifier = (word: string): Step =>
  word === 'true' || word === 'false' ? { type: 'literal', value: word === 'true' } : { type: 'identifier' };

function number(text: string): Step {
  if (Number.isNaN(Number(text))) throw new JsonPathError(`cannot parse number ${text}`);
  return { type: 'literal', value: Number(text), isFloat: text.includes('.') };
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const unquoted = (text: string): string =>
  text.slice(1, -1).replace(/\\(.)/gs, (_, escaped: string) => ESCAPES[escaped] ?? escaped);

function subscript(text: string): Path {
  if (text.includes(',')) return [{ type: 'union', paths: text.split(',').map((one) => subscript(one.trim())) }];
  // A quoted key is parsed like a dotted path, so the dots in it need escapes.
  if (/^'[^']*'$/.test(text)) return parsePath(`.${text.slice(1, -1)}`);
  const match = /^(-?\d+)?(:(-?\d+)?)?(?::(-?\d+)?)?$/.exec(text === '*' ? ':' : text);
  if (match === null) throw new JsonPathError(`invalid array index ${text}`);
  const [, first = '0', range, last, stride = '1'] = match;
  const start = Number(first);
  const end = range === undefined ? start + 1 || undefined : last === undefined ? undefined : Number(last);
  return [{ type: 'slice', start, end, stride: Number(stride) }];
}

function filter(text: string): Step {
  const [, left = text, operator = '', right = ''] = /^([^!<>=]+)([!<>=]+)(.+)$/s.exec(text) ?? [];
  return { type: 'filter', left: parsePath(left), operator, right: parsePath(right) };
}
