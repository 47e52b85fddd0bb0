/** A parser for the commonly used part of the POSIX shell language. */

/** A piece of a word. An expansion that is not `quoted` is split into fields. */
export type Part =
  | { readonly kind: 'text'; readonly text: string; readonly quoted: boolean }
  | { readonly kind: 'variable'; readonly name: string; readonly quoted: boolean }
  | { readonly kind: 'output'; readonly command: Command; readonly quoted: boolean }
  | { readonly kind: 'arithmetic'; readonly text: string; readonly quoted: boolean };
export type Word = readonly Part[];

export type Command =
  /** `outputs` are the targets of `>`, `>>` and `&>`. */
  | { readonly kind: 'simple'; readonly words: readonly Word[]; readonly outputs: readonly Word[] }
  | { readonly kind: 'sequence'; readonly commands: readonly Command[] }
  | { readonly kind: '&&' | '||'; readonly left: Command; readonly right: Command }
  | { readonly kind: 'not' | 'background' | 'subshell'; readonly command: Command }
  | { readonly kind: 'if'; readonly condition: Command; readonly body: Command; readonly otherwise: Command }
  | { readonly kind: 'while'; readonly condition: Command; readonly body: Command; readonly mayLeave: boolean }
  | { readonly kind: 'for'; readonly name: string; readonly words: readonly Word[]; readonly body: Command }
  /** A pipeline or a command with redirected input, whose result is not derived. */
  | { readonly kind: 'opaque' };

const NOTHING: Command = { kind: 'sequence', commands: [] };
const MAX_DEPTH = 32;

class Unsupported extends Error {}

/** Returns the commands of a script, or undefined if it is malformed or has `case`, a here-document or backquotes. */
export function parseScript(text: string): Command | undefined {
  try {
    return new Parser(text).script();
  } catch (error) {
    if (error instanceof Unsupported) return undefined;
    throw error;
  }
}

const BLANKS = /(?:[ \t\r]|\\\n|#[^\n]*)*/y;
const CLOSER = /\)|(?:then|elif|else|fi|do|done|\})(?![^\s;&|)<>])/y;
const KEYWORD = /(?:if|while|until|for|case|function|!|\{)(?![^\s;])/y;

class Parser {
  readonly #text: string;
  #at = 0;
  #depth = 0;

  constructor(text: string) {
    this.#text = text;
  }

  script(): Command {
    const command = this.#sequence();
    if (this.#at < this.#text.length) throw new Unsupported();
    return command;
  }

  /** Consumes and returns the text that the sticky pattern matches at the current position. */
  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }

  #token(pattern: RegExp): string | undefined {
    this.#take(BLANKS);
    return this.#take(pattern);
  }

  #newlines(): void {
    while (this.#token(/\n/y) !== undefined);
  }

  /** Parses commands up to the keyword or parenthesis that must close them. */
  #until(closer: string): Command {
    const command = this.#sequence();
    if (this.#token(CLOSER) !== closer) throw new Unsupported();
    return command;
  }

  #sequence(): Command {
    const commands: Command[] = [];
    for (;;) {
      this.#newlines();
      CLOSER.lastIndex = this.#at;
      if (this.#at >= this.#text.length || CLOSER.test(this.#text)) return { kind: 'sequence', commands };
      const command = this.#andOr();
      commands.push(this.#token(/[;&]/y) === '&' ? { kind: 'background', command } : command);
    }
  }

  #andOr(): Command {
    let left = this.#pipeline();
    for (let kind = this.#token(/&&|\|\|/y); kind === '&&' || kind === '||'; kind = this.#token(/&&|\|\|/y))
      left = { kind, left, right: this.#pipeline() };
    return left;
  }

  #pipeline(): Command {
    if (++this.#depth > MAX_DEPTH) throw new Unsupported();
    let command = this.#command();
    while (this.#token(/\|(?!\|)/y) !== undefined) {
      this.#command();
      command = { kind: 'opaque' };
    }
    this.#depth--;
    return command;
  }

  #command(): Command {
    this.#newlines();
    // A function is not recorded, so that a call counts as an unknown program.
    if (this.#take(/\w+ *\(\)/y) !== undefined) {
      this.#pipeline();
      return NOTHING;
    }
    const from = this.#at;
    const keyword = this.#take(KEYWORD) ?? this.#take(/\(/y);
    switch (keyword) {
      case undefined:
        return this.#simple();
      case '!':
        return { kind: 'not', command: this.#pipeline() };
      case '(':
        return { kind: 'subshell', command: this.#until(')') };
      case '{':
        return this.#until('}');
      case 'if':
        return this.#if();
      case 'for':
        return this.#for();
      case 'while':
      case 'until': {
        const test = this.#until('do');
        const body = this.#until('done');
        const mayLeave = /\b(?:break|exit)\b/.test(this.#text.slice(from, this.#at));
        const condition: Command = keyword === 'while' ? test : { kind: 'not', command: test };
        return { kind: 'while', condition, body, mayLeave };
      }
      default:
        throw new Unsupported();
    }
  }

  #if(): Command {
    const condition = this.#until('then');
    const body = this.#sequence();
    const closer = this.#token(CLOSER);
    if (closer !== 'elif' && closer !== 'else' && closer !== 'fi') throw new Unsupported();
    const otherwise = closer === 'elif' ? this.#if() : closer === 'else' ? this.#until('fi') : NOTHING;
    return { kind: 'if', condition, body, otherwise };
  }

  #for(): Command {
    const name = this.#token(/\w+/y);
    const keyword = this.#token(/in\b/y);
    if (name === undefined || keyword === undefined) throw new Unsupported();
    const words: Word[] = [];
    for (let word = this.#word(); word.length > 0; word = this.#word()) words.push(word);
    this.#token(/;/y);
    this.#until('do');
    return { kind: 'for', name, words, body: this.#until('done') };
  }

  #simple(): Command {
    const words: Word[] = [];
    const outputs: Word[] = [];
    const from = this.#at;
    let isOpaque = false;
    for (;;) {
      if (this.#token(/\d?>&\d/y) !== undefined) continue;
      const operator = this.#token(/[\d&]?>>?|</y);
      const word = this.#word();
      if (word.length === 0 && (operator !== undefined || this.#at === from)) throw new Unsupported();
      if (word.length === 0) return isOpaque ? { kind: 'opaque' } : { kind: 'simple', words, outputs };
      if (operator === undefined) words.push(word);
      else if (operator === '<') isOpaque = true;
      else if (!operator.startsWith('2')) outputs.push(word);
    }
  }

  #word(): Word {
    this.#take(BLANKS);
    const parts: Part[] = [];
    for (;;) {
      const plain = this.#take(/[^\s;&|()<>'"\\$`]+/y);
      const single = this.#take(/'[^']*'|\\./sy);
      if (plain !== undefined) parts.push({ kind: 'text', text: plain, quoted: false });
      if (single !== undefined) {
        const text = single.startsWith("'") ? single.slice(1, -1) : single.slice(1).replace('\n', '');
        parts.push({ kind: 'text', text, quoted: true });
      } else if (this.#take(/"/y) !== undefined) parts.push(...this.#doubleQuoted());
      else if (this.#text[this.#at] === '$') parts.push(this.#expansion(false));
      else return parts;
    }
  }

  #doubleQuoted(): Word {
    const parts: Part[] = [];
    for (;;) {
      const text = (this.#take(/(?:[^"\\$`]|\\.)*/sy) ?? '').replace(/\\\n|\\(["\\$`])/g, '$1');
      parts.push({ kind: 'text', text, quoted: true });
      if (this.#take(/"/y) !== undefined) return parts;
      if (this.#text[this.#at] !== '$') throw new Unsupported();
      parts.push(this.#expansion(true));
    }
  }

  #expansion(quoted: boolean): Part {
    const sum = this.#take(/\$\(\((?:[^()]|\([^()]*\))*\)\)/y);
    if (sum !== undefined) return { kind: 'arithmetic', text: sum.slice(3, -2), quoted };
    if (this.#take(/\$\(/y) !== undefined) return { kind: 'output', command: this.#until(')'), quoted };
    // No variable has a name such as `A:-b`, so the value of such a form is unknown.
    const name = this.#take(/\$(?:\{[^}]*\}|[A-Za-z_]\w*|[\d?$!#@*-])?/y)?.replace(/^\$\{?|\}$/g, '') ?? '';
    return name === '' ? { kind: 'text', text: '$', quoted } : { kind: 'variable', name, quoted };
  }
}
