/** A top-level declaration of a Go file that contains code: a function, a method, or variables with a function. */
export interface GoFunction {
  /** For example `Reconciler.finalize`. */
  readonly name: string;
  readonly firstLine: number;
  readonly lastLine: number;
  /** Its tokens, so that comments, indentation and line ends make no difference. */
  readonly code: string;
}

interface Token {
  readonly text: string;
  readonly line: number;
}

/** A comment, a string, a rune, a word, a line end, or any other visible character. */
const TOKEN = /\/\/.*|\/\*[\s\S]*?\*\/|`[^`]*`|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|[\p{L}\p{N}_]+|\n|\S/gu;
const KEYWORDS = ['func', 'var', 'const', 'type', 'import'];

/** Returns the functions of a Go source file, in their order. */
export function functionsOf(source: string): GoFunction[] {
  return declarationsOf(source).flatMap((tokens) => {
    const words = tokens.map(({ text }) => text);
    const hasCode = words[0] === 'func' || (words[0] === 'var' && words.includes('func'));
    const firstLine = tokens[0]?.line ?? 0;
    const lastLine = tokens.at(-1)?.line ?? 0;
    return hasCode ? [{ name: nameOf(words), firstLine, lastLine, code: words.join(' ') }] : [];
  });
}

/** Splits the tokens at each keyword that begins a statement outside all brackets. */
function declarationsOf(source: string): Token[][] {
  const declarations: Token[][] = [];
  let line = 1;
  let depth = 0;
  let beginsStatement = true;
  for (const [text] of source.replaceAll('\r\n', '\n').matchAll(TOKEN)) {
    if (text === '\n') beginsStatement = !/^[=,]$/.test(declarations.at(-1)?.at(-1)?.text ?? '');
    else if (!/^\/[/*]/.test(text)) {
      if (depth === 0 && beginsStatement && KEYWORDS.includes(text)) declarations.push([]);
      declarations.at(-1)?.push({ text, line });
      if (/^[([{]$/.test(text)) depth++;
      if (/^[)\]}]$/.test(text)) depth--;
      beginsStatement = text === ';';
    }
    line += text.split('\n').length - 1;
  }
  return declarations;
}

function nameOf([keyword, ...rest]: readonly string[]): string {
  if (rest[0] !== '(') return rest[0] ?? '';
  if (keyword === 'var') return rest[1] ?? '';
  const end = rest.indexOf(')');
  // The receiver's type is its last word before any type parameters.
  const receiver = rest.slice(1, end).join(' ').replace(/ \[.*/, '').split(' ').at(-1);
  return `${receiver}.${rest[end + 1]}`;
}
