import { CEL_LIMITS } from './limits.ts';
import type { Entry, Macro, Node } from './syntax.ts';
import { SyntaxProblem, type Token, tokensOf } from './tokens.ts';
import { RESERVED_WORDS } from './types.ts';
import { Uint, type Value } from './values.ts';

const STARTS =
  "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}";
const MAX_INT = 2n ** 63n;

/**
 * Parses an expression into a tree. Errors: SyntaxProblem. Source: cel-spec, grammar; its macros are nodes of their
 * own.
 */
export function parse(source: string, { hasBindings = false, hasQuotedNames = true } = {}): Node {
  if (source.length > CEL_LIMITS.sourceLength) {
    const why = `expression code point size exceeds limit: size: ${source.length}, limit ${CEL_LIMITS.sourceLength}`;
    throw new SyntaxProblem(0, why);
  }
  const parser = new Parser(tokensOf(source, { hasQuotedNames }), { hasBindings });
  return parser.whole();
}

class Parser {
  readonly #tokens: readonly Token[];
  readonly #hasBindings: boolean;
  #next = 0;
  #depth = 0;

  constructor(tokens: readonly Token[], { hasBindings }: { readonly hasBindings: boolean }) {
    this.#hasBindings = hasBindings;
    this.#tokens = tokens;
  }

  whole(): Node {
    const node = this.#expression();
    const rest = this.#peek();
    if (rest.kind !== 'end') throw this.#unexpected(rest, '<EOF>', ['<EOF>']);
    return node;
  }

  #peek(): Token {
    return this.#tokens[this.#next] as Token;
  }

  #take(): Token {
    const token = this.#peek();
    if (token.kind !== 'end') this.#next++;
    return token;
  }

  #is(...symbols: readonly string[]): boolean {
    const { kind, text } = this.#peek();
    return kind === 'symbol' && symbols.includes(text);
  }

  #skip(symbol: string): boolean {
    if (!this.#is(symbol)) return false;
    this.#next++;
    return true;
  }

  /** `others` lists further symbols that are valid here. */
  #expect(symbol: string, ...others: readonly string[]): Token {
    const token = this.#peek();
    if (this.#skip(symbol)) return token;
    const wanted = [symbol, ...others].map((one) => `'${one}'`);
    if (others.length > 0) throw this.#unexpected(token, `{${wanted.join(', ')}}`, [symbol, ...others]);
    // Report a single missing symbol if the next token could follow it.
    const isNext = this.#tokens[this.#next + 1]?.text === symbol;
    if (isNext) throw this.#unexpected(token, `'${symbol}'`, [symbol]);
    throw new SyntaxProblem(token.at, `missing '${symbol}' at '${token.text}'`);
  }

  /** `following` lists the tokens that could come next. If one does, the token before it is reported as extraneous. */
  #unexpected({ at, text }: Token, wanted: string, following: readonly string[] = []): SyntaxProblem {
    const next = this.#tokens.find((token) => token.at > at);
    const isExtra = next !== undefined && text !== '<EOF>' && following.includes(next.text);
    return new SyntaxProblem(at, `${isExtra ? 'extraneous' : 'mismatched'} input '${text}' expecting ${wanted}`);
  }

  #unexpectedStart(token: Token): SyntaxProblem {
    const next = this.#tokens.find(({ at }) => at > token.at);
    const canStart =
      next !== undefined &&
      (next.kind === 'symbol' ? ['[', '{', '(', '.', '-', '!'].includes(next.text) : next.kind !== 'end');
    return this.#unexpected(token, STARTS, canStart ? [next.text] : []);
  }

  #nested<T>(work: () => T): T {
    if (this.#depth >= CEL_LIMITS.depth)
      throw new SyntaxProblem(this.#peek().at, `expression recursion limit exceeded: ${CEL_LIMITS.depth}`);
    this.#depth++;
    const result = work();
    this.#depth--;
    return result;
  }

  #expression(): Node {
    return this.#nested(() => {
      const condition = this.#chain('||', 'or', () => this.#chain('&&', 'and', () => this.#relation()));
      const { at } = this.#peek();
      if (!this.#skip('?')) return condition;
      const yes = this.#chain('||', 'or', () => this.#chain('&&', 'and', () => this.#relation()));
      const colon = this.#peek();
      if (!this.#skip(':')) throw this.#unexpected(colon, "':'");
      return call('_?_:_', at, [condition, yes, this.#expression()]);
    });
  }

  #chain(symbol: string, kind: 'and' | 'or', part: () => Node): Node {
    const first = part();
    const { at } = this.#peek();
    if (!this.#is(symbol)) return first;
    const parts = [first];
    while (this.#skip(symbol)) parts.push(part());
    return { kind, at, parts };
  }

  #relation(): Node {
    return this.#leftToRight(['<', '<=', '>=', '>', '==', '!=', 'in'], () =>
      this.#leftToRight(['+', '-'], () => this.#leftToRight(['*', '/', '%'], () => this.#unary())),
    );
  }

  #leftToRight(symbols: readonly string[], operand: () => Node): Node {
    let left = operand();
    for (let length = 0; ; length++) {
      const { kind, text, at } = this.#peek();
      const isWord = kind === 'name' && text === 'in';
      if (!symbols.includes(text) || (kind !== 'symbol' && !isWord)) return left;
      // Each operator deepens the tree that later passes recurse over.
      if (length >= 4 * CEL_LIMITS.depth)
        throw new SyntaxProblem(at, `expression recursion limit exceeded: ${CEL_LIMITS.depth}`);
      this.#next++;
      left = call(isWord ? '@in' : `_${text}_`, at, [left, operand()]);
    }
  }

  #unary(): Node {
    const { at } = this.#peek();
    let nots = 0;
    while (this.#skip('!')) nots++;
    if (nots > 0) {
      // The grammar lets a negative number follow, but no other sign.
      const operand = this.#is('-') ? this.#unary() : this.#member();
      return nots % 2 === 0 ? operand : call('!_', at, [operand]);
    }
    let minuses = 0;
    while (this.#skip('-')) minuses++;
    if (minuses === 0) return this.#member();
    const next = this.#peek();
    if (minuses % 2 === 1 && (next.kind === 'int' || next.kind === 'double')) {
      this.#next++;
      const value = typeof next.value === 'bigint' ? -next.value : -Number(next.value);
      if (typeof value === 'bigint' && value < -MAX_INT) throw new SyntaxProblem(at, 'invalid int literal', true);
      return this.#members({ kind: 'literal', at, value });
    }
    const operand = this.#member();
    return minuses % 2 === 0 ? operand : call('-_', at, [operand]);
  }

  #member(): Node {
    return this.#members(this.#primary());
  }

  #members(start: Node): Node {
    let node = start;
    for (let length = 0; ; length++) {
      const { at } = this.#peek();
      if (!this.#is('.', '[')) return node;
      if (length >= CEL_LIMITS.depth)
        throw new SyntaxProblem(at, `expression recursion limit exceeded: ${CEL_LIMITS.depth}`);
      node = this.#skip('.') ? this.#field(node, at) : this.#index(node);
    }
  }

  #field(operand: Node, at: number): Node {
    const optional = this.#skip('?');
    const token = this.#take();
    // Any word can name a field, except literals and operators.
    if (!isField(token) || ['in', 'true', 'false', 'null'].includes(token.text))
      throw new SyntaxProblem(token.at, `no viable alternative at input '.${token.kind === 'end' ? '' : token.text}'`);
    const field = token.text.replaceAll('`', '');
    if (optional || token.kind === 'quoted' || !this.#is('('))
      return { kind: 'select', at, operand, field, mode: optional ? 'optional' : 'value' };
    const open = this.#take();
    const args = this.#args();
    const plain: Node = { kind: 'call', at: open.at, name: field, target: operand, args };
    if (this.#hasBindings && field === 'bind' && operand.kind === 'name' && operand.name === 'cel')
      return binding(args, open.at) ?? plain;
    return macroOf(field, operand, args, open.at) ?? plain;
  }

  #index(operand: Node): Node {
    const { at } = this.#expect('[');
    const name = this.#skip('?') ? '_[?_]' : '_[_]';
    const index = this.#expression();
    this.#expect(']');
    return call(name, at, [operand, index]);
  }

  #args(): readonly Node[] {
    const args: Node[] = [];
    if (!this.#is(')')) {
      do args.push(this.#expression());
      while (this.#skip(','));
    }
    this.#expect(')');
    return args;
  }

  #primary(): Node {
    const token = this.#take();
    const { kind, at, text } = token;
    if (kind === 'name') return this.#word(token);
    if (kind === 'symbol') {
      if (text === '(') {
        const inner = this.#expression();
        this.#expect(')');
        return inner;
      }
      if (text === '[') return this.#listLiteral(at);
      if (text === '{') return { kind: 'map', at, entries: this.#entries(() => this.#expression()) };
      if (text === '.' && this.#peek().kind === 'name') return this.#word(this.#take());
      throw this.#unexpectedStart(token);
    }
    if (kind === 'end' || kind === 'quoted') throw this.#unexpectedStart(token);
    return { kind: 'literal', at, value: literalOf(token) };
  }

  #word(token: Token): Node {
    const { at, text } = token;
    const constants: Readonly<Record<string, Value>> = { true: true, false: false, null: null };
    if (Object.hasOwn(constants, text)) return { kind: 'literal', at, value: constants[text] as Value };
    if (text === 'in') throw this.#unexpectedStart(token);
    if (RESERVED_WORDS.has(text)) throw new SyntaxProblem(at, `reserved identifier: ${text}`, true);
    if (this.#is('(')) {
      const open = this.#take();
      const args = this.#args();
      const [first] = args;
      if (text === 'has' && first !== undefined && args.length === 1) return presence(first, open.at);
      return { kind: 'call', at: open.at, name: text, target: undefined, args };
    }
    return this.#object(text, at) ?? { kind: 'name', at, name: text };
  }

  /** `Object.metadata{labels: …}`; undefined, and nothing read, when no braces follow the name. */
  #object(first: string, at: number): Node | undefined {
    let ahead = this.#next;
    let type = first;
    const word = (offset: number): Token | undefined => this.#tokens[ahead + offset];
    while (word(0)?.text === '.' && word(1)?.kind === 'name') {
      type += `.${word(1)?.text}`;
      ahead += 2;
    }
    if (word(0)?.text !== '{' || word(0)?.kind !== 'symbol') return undefined;
    this.#next = ahead + 1;
    const brace = word(0)?.at ?? at;
    const fields = this.#entries((token) => {
      if (!isField(token)) throw this.#unexpected(token, "{'}', ',', '?', IDENTIFIER}");
      this.#next++;
      return { kind: 'name', at: token.at, name: token.text.replaceAll('`', '') };
    });
    return {
      kind: 'object',
      at: brace,
      type,
      fields: fields.map(({ key, ...rest }) => ({ ...rest, name: key.kind === 'name' ? key.name : '' })),
    };
  }

  #listLiteral(at: number): Node {
    const items: Node[] = [];
    const optional = new Set<number>();
    while (!this.#is(']')) {
      if (this.#skip('?')) optional.add(items.length);
      items.push(this.#expression());
      if (!this.#skip(',')) break;
    }
    this.#expect(']', ',');
    return { kind: 'list', at, items, optional };
  }

  #entries(key: (token: Token) => Node): readonly Entry[] {
    const entries: Entry[] = [];
    while (!this.#is('}')) {
      const optional = this.#skip('?');
      const name = key(this.#peek());
      const { at } = this.#expect(':');
      entries.push({ at, key: name, value: this.#expression(), optional });
      if (!this.#skip(',')) break;
    }
    this.#expect('}', ',');
    return entries;
  }
}

const isField = ({ kind }: Token): boolean => kind === 'name' || kind === 'quoted';

const call = (name: string, at: number, args: readonly Node[]): Node => ({
  kind: 'call',
  at,
  name,
  target: undefined,
  args,
});

function literalOf({ kind, at, value }: Token): Value {
  if (typeof value === 'bigint') {
    if (kind === 'uint') {
      if (value >= 2n * MAX_INT) throw new SyntaxProblem(at, 'invalid uint literal', true);
      return new Uint(value);
    }
    if (value >= MAX_INT) throw new SyntaxProblem(at, 'invalid int literal', true);
  }
  if (value === Number.POSITIVE_INFINITY) throw new SyntaxProblem(at, 'invalid double literal', true);
  return value as Value;
}

function presence(operand: Node, at: number): Node {
  if (operand.kind !== 'select') throw new SyntaxProblem(operand.at, 'invalid argument to has() macro', true);
  return { ...operand, at, mode: 'test' };
}

/** Names of variables, then expressions: `list.map(x, x > 0, x * 2)`. */
const MACROS: Readonly<Record<string, readonly (readonly [macro: Macro, names: number, args: number])[]>> = {
  all: [
    ['all', 1, 2],
    ['all', 2, 3],
  ],
  exists: [
    ['exists', 1, 2],
    ['exists', 2, 3],
  ],
  exists_one: [
    ['exists_one', 1, 2],
    ['exists_one', 2, 3],
  ],
  existsOne: [['exists_one', 2, 3]],
  map: [
    ['map', 1, 2],
    ['map', 1, 3],
  ],
  filter: [['filter', 1, 2]],
  transformList: [
    ['transformList', 2, 3],
    ['transformList', 2, 4],
  ],
  transformMap: [
    ['transformMap', 2, 3],
    ['transformMap', 2, 4],
  ],
  transformMapEntry: [
    ['transformMapEntry', 2, 3],
    ['transformMapEntry', 2, 4],
  ],
  optMap: [['optMap', 1, 2]],
  optFlatMap: [['optFlatMap', 1, 2]],
  sortBy: [['sortBy', 1, 2]],
};
const FILTERS: readonly Macro[] = ['all', 'exists', 'exists_one', 'filter'];

/** `cel.bind(name, value, result)`. */
function binding([variable, range, result, ...more]: readonly Node[], at: number): Node | undefined {
  if (variable === undefined || range === undefined || result === undefined || more.length > 0) return undefined;
  if (variable.kind !== 'name')
    throw new SyntaxProblem(variable.at, 'cel.bind() variable names must be simple identifiers', true);
  return { kind: 'fold', at, macro: 'bind', range, names: [variable.name], filter: undefined, result };
}

function macroOf(name: string, range: Node, args: readonly Node[], at: number): Node | undefined {
  const form = Object.hasOwn(MACROS, name) ? MACROS[name]?.find(([, , count]) => count === args.length) : undefined;
  if (form === undefined) return undefined;
  const [macro, count] = form;
  const names = args.slice(0, count).map((arg) => {
    const why =
      macro === 'map' || macro === 'filter' ? 'argument is not an identifier' : 'argument must be a simple name';
    if (arg.kind !== 'name') throw new SyntaxProblem(arg.at, why, true);
    return arg.name;
  });
  if (names.length === 2 && names[0] === names[1])
    throw new SyntaxProblem(args[1]?.at ?? at, `duplicate variable name: ${names[0]}`, true);
  const [first, second] = args.slice(count);
  if (FILTERS.includes(macro)) return { kind: 'fold', at, macro, range, names, filter: first, result: undefined };
  const [filter, result] = second === undefined ? [undefined, first] : [first, second];
  return { kind: 'fold', at, macro, range, names, filter, result };
}
