import { utf8Bytes } from '../../base/bytes.ts';
import type { Problem } from './errors.ts';

export interface Token {
  readonly kind: 'name' | 'quoted' | 'int' | 'uint' | 'double' | 'string' | 'bytes' | 'symbol' | 'end';
  readonly at: number;
  /** The token's source text. */
  readonly text: string;
  readonly value?: string | bigint | number | Uint8Array;
}

/** Thrown by the tokenizer and the parser. The compiler converts it to an ExpressionError. */
export class SyntaxProblem extends Error {
  readonly problem: Problem;
  /** `isMeaning` marks a semantic error in a syntactically valid expression. */
  constructor(at: number, message: string, isMeaning = false) {
    super(message);
    this.problem = { at, message: isMeaning ? message : `Syntax error: ${message}` };
  }
}

const SPACE = /(?:[ \t\r\n\f]+|\/\/[^\n]*)+/y;
const NAME = /[_a-zA-Z][_a-zA-Z0-9]*/y;
const QUOTED_NAME = /`[A-Za-z0-9_.\-/ ]+`/y;
const NUMBER = /0x[0-9a-fA-F]+u?|(?:\d+\.\d+(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+|\.\d+(?:[eE][+-]?\d+)?)|\d+u?/iy;
const STRING = /([rR]?[bB]?|[bB][rR])("""|'''|"|')/y;
const SYMBOL = /&&|\|\||==|!=|<=|>=|[-+*/%<>!?:.,()[\]{}]/y;

/** Splits an expression into tokens. Errors: SyntaxProblem. */
export function tokensOf(source: string, { hasQuotedNames = true } = {}): readonly Token[] {
  const tokens: Token[] = [];
  let at = 0;
  const take = (form: RegExp): RegExpExecArray | null => {
    form.lastIndex = at;
    return form.exec(source);
  };
  while (at < source.length) {
    const space = take(SPACE);
    if (space !== null) {
      at += space[0].length;
      continue;
    }
    const string = take(STRING);
    if (string !== null) {
      const token = stringAt(source, at, string[1] ?? '', string[2] ?? '"');
      tokens.push(token);
      at += token.text.length;
      continue;
    }
    const number = take(NUMBER);
    const word = take(NAME);
    const symbol = take(SYMBOL);
    const isNumber = number !== null && !(number[0].startsWith('.') && isAfterValue(tokens.at(-1)));
    const quoted = take(QUOTED_NAME);
    if (quoted !== null) {
      if (!hasQuotedNames) throw new SyntaxProblem(at, "unsupported syntax: '`'", true);
      tokens.push({ kind: 'quoted', at, text: quoted[0] });
      at += quoted[0].length;
      continue;
    }
    const token = isNumber
      ? numberOf(number[0], at)
      : word !== null
        ? { kind: 'name' as const, at, text: word[0] }
        : symbol !== null
          ? { kind: 'symbol' as const, at, text: symbol[0] }
          : undefined;
    if (token === undefined) {
      // A single `=`, `&` or `|` is reported with the character that follows it.
      const [odd = ''] = /^(?:[=&|].?|.)/su.exec(source.slice(at)) ?? [];
      throw new SyntaxProblem(at, `token recognition error at: '${odd}'`);
    }
    tokens.push(token);
    at += token.text.length;
  }
  tokens.push({ kind: 'end', at: source.length, text: '<EOF>' });
  return tokens;
}

const isAfterValue = (token: Token | undefined): boolean =>
  token !== undefined && (token.kind !== 'symbol' || [')', ']', '}'].includes(token.text));

function numberOf(text: string, at: number): Token {
  if (/^\d*\.\d|^\d+[eE]/.test(text) && !text.startsWith('0x'))
    return { kind: 'double', at, text, value: Number(text) };
  const unsigned = /u$/i.test(text);
  const value = BigInt(unsigned ? text.slice(0, -1) : text);
  return { kind: unsigned ? 'uint' : 'int', at, text, value };
}

function stringAt(source: string, at: number, prefix: string, quote: string): Token {
  const raw = /r/i.test(prefix);
  const bytes = /b/i.test(prefix);
  const start = at + prefix.length + quote.length;
  let end = start;
  while (!source.startsWith(quote, end)) {
    const char = source[end];
    if (char === undefined || (quote.length === 1 && (char === '\n' || char === '\r')))
      throw new SyntaxProblem(at, `token recognition error at: '${source.slice(at, end)}'`);
    end += char === '\\' && !raw ? 2 : 1;
  }
  const inside = source.slice(start, end);
  const text = source.slice(at, end + quote.length);
  const parts = raw ? [inside] : unescaped(inside, bytes, at);
  if (!bytes) return { kind: 'string', at, text, value: parts.map(String).join('') };
  const value = Buffer.concat(parts.map((part) => (typeof part === 'string' ? utf8Bytes(part) : Buffer.from([part]))));
  return { kind: 'bytes', at, text, value: new Uint8Array(value) };
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
  "'": "'",
  '"': '"',
  '`': '`',
  '?': '?',
};

/** Unescapes a literal into strings and, for byte strings, the values of single bytes. */
function unescaped(text: string, bytes: boolean, start: number): readonly (string | number)[] {
  const parts: (string | number)[] = [];
  const form = /\\(?:[xX]([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-3][0-7]{2})|(.)|$)/gsu;
  let last = 0;
  for (const match of text.matchAll(form)) {
    const [all, hex, short, long, octal, char = ''] = match;
    if (match.index > last) parts.push(text.slice(last, match.index));
    last = match.index + all.length;
    const code = hex ?? short ?? long;
    const number =
      code === undefined ? (octal === undefined ? undefined : Number.parseInt(octal, 8)) : Number.parseInt(code, 16);
    if (number !== undefined) {
      if (number > 0x10ffff || (number >= 0xd800 && number < 0xe000))
        throw new SyntaxProblem(start, 'invalid unicode code point', true);
      if (bytes && (short ?? long) !== undefined) throw new SyntaxProblem(start, 'unable to unescape string', true);
      parts.push(bytes ? number : String.fromCodePoint(number));
      continue;
    }
    const plain = ESCAPES[char];
    if (plain === undefined) throw new SyntaxProblem(start, `token recognition error at: '${all}'`);
    parts.push(plain);
  }
  if (last < text.length) parts.push(text.slice(last));
  return parts;
}
