import type { CST, Document, Lexer, LineCounter, YAMLParseError } from 'yaml';
import { decodeText } from '../../io/user-text.ts';
import type { Json } from './json.ts';
import { checkJsonValues, type ParsedText, parseJson, TextError } from './json-text.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { finish, type Steps } from './steps.ts';
import { TooManyValues } from './value-count.ts';
import { yaml } from './yaml-library.ts';
import { AS_JSON, NodeReader, type YamlBuilder } from './yaml-nodes.ts';

/**
 * Parses the first YAML document of a text as JSON, as kube-apiserver does (sigs.k8s.io/yaml over yaml.v2). Duplicate
 * names are one fault; the last of them is used. Errors: TextError for malformed text, excessive aliases, non-scalar
 * keys and excessive nesting.
 */
export const parseYaml = (text: string): ParsedText => finish(parseYamlBody(text, Number.POSITIVE_INFINITY));

/** Like `parseYaml`, in steps. Errors: also TooManyValues. */
export function* parseYamlBody(text: string, maxValues: number): Steps<ParsedText> {
  return parseAsJson(text, maxValues) ?? (yield* parseDocument(text, maxValues));
}

/**
 * Clients often send JSON as YAML, and JSON parses much faster. Returns undefined if the text is not JSON, or has an
 * error that must be reported with YAML's message.
 */
function parseAsJson(text: string, maxValues: number): ParsedText | undefined {
  if (!text.startsWith('{') || text.includes('\u0085') || hasJsonEscape(text) || CONTROL.test(text)) return undefined;
  try {
    checkJsonValues(text, maxValues);
    const { value, hasDuplicates } = parseJson(text);
    return hasDuplicates === true ? undefined : { value, faults: [] };
  } catch (error) {
    if (error instanceof TextError) return undefined;
    throw error;
  }
}

/** Thrown for a file that is not YAML. The message is `yaml: line 3: REASON`. */
export class YamlError extends TextError {
  readonly line: number;
  readonly reason: string;
  constructor(line: number, reason: string) {
    super(`yaml: line ${line}: ${reason}`);
    this.line = line;
    this.reason = reason;
  }
}

/**
 * Parses the documents of a file on demand, as kubectl reads them. If a key is repeated, the last value wins. An empty
 * file has no documents. Errors: YamlError.
 */
export const parseYamlDocuments = (text: string): Iterable<Json> => buildYamlDocuments(text, AS_JSON);

/** Like `parseYamlDocuments`, for callers that need lines, or scalars as they were written. Errors: YamlError. */
export function* buildYamlDocuments<T>(text: string, build: YamlBuilder<T>): Generator<T, void> {
  const counter = new (yaml().LineCounter)();
  let reader: NodeReader<T> | undefined;
  try {
    for (const document of documentsOf(tokensOf(text, counter, 'all'), text)) {
      const [error] = document.errors;
      // The library's message may end with source text, which can be a credential.
      if (error !== undefined)
        throw new YamlError(counter.linePos(error.pos[0]).line, error.message.replace(/(\b: |\n).*/s, ''));
      if (document.contents === null) continue;
      reader = readerOf(document, counter, build);
      yield reader.read(document.contents, 0);
      reader = undefined;
    }
  } catch (error) {
    if (!(error instanceof TextError) || error instanceof YamlError) throw error;
    const control = text.search(CONTROL);
    const line = control < 0 ? (reader?.line ?? counter.lineStarts.length) : text.slice(0, control).split('\n').length;
    throw new YamlError(line, error.message.replace(/^(yaml|json): /, ''));
  }
}

const readerOf = <T>(
  document: Document.Parsed,
  counter: LineCounter,
  build: YamlBuilder<T>,
  maxValues?: number,
): NodeReader<T> =>
  new NodeReader(document.contents, (node) => counter.linePos(node.range?.[0] ?? 0).line, build, maxValues);

/** Reports whether a text has `\/` or an escaped surrogate, which JSON has and yaml.v2 rejects. */
const hasJsonEscape = (text: string): boolean =>
  /\\(?:\/|u[dD][89a-fA-F])/.test(text) && /\\(?:\/|u[dD][89a-fA-F])/.test(text.replaceAll('\\\\', ''));

function* parseDocument(text: string, maxValues: number): Steps<ParsedText> {
  const counter = new (yaml().LineCounter)();
  const tokens: CST.Token[] = [];
  for (const token of tokensOf(text, counter, 'first', maxValues)) {
    if (token === undefined) yield;
    else tokens.push(token);
  }
  const [document] = documentsOf(tokens, text);
  yield;
  if (document === undefined) throw new TextError('yaml: there is no document');
  const error = document.errors.find((one) => !followsJson(one, document));
  if (document.directives.yaml.explicit && document.directives.yaml.version !== '1.1')
    throw new TextError('yaml: found incompatible YAML document');
  if (error !== undefined)
    throw new TextError(`yaml: line ${counter.linePos(error.pos[0]).line}: ${error.message.split('\n', 1)[0]}`);
  const reader = readerOf(document, counter, AS_JSON, maxValues);
  const value = reader.read(document.contents, 0);
  const { repeated } = reader;
  return { value, faults: repeated.length === 0 ? [] : [`yaml: unmarshal errors:\n  ${repeated.join('\n  ')}`] };
}

/** Decodes the bytes of a YAML text. Errors: TextError. */
export function yamlText(bytes: Uint8Array): string {
  const read = decodeText(bytes);
  if ('fault' in read) throw new TextError(`yaml: ${read.fault}`);
  return read.text;
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: these are what YAML forbids
const CONTROL = /[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x84\x86-\x9f\ufffe\uffff]/;

function* documentsOf(tokens: Iterable<CST.Token | undefined>, text: string): Generator<Document.Parsed> {
  // Every scalar is read as a string; yaml-scalars.ts determines its type.
  const composer = new (yaml().Composer)({ version: '1.1', schema: 'failsafe', uniqueKeys: false, logLevel: 'silent' });
  boundErrors(composer);
  for (const token of tokens) if (token !== undefined) yield* composer.next(token);
  yield* composer.end(true, text.length);
}

/** How many tokens are read in one step. */
const STEP_TOKENS = 1_000;

/**
 * Yields the top-level tokens, and undefined after each step. Errors: TextError for control characters, and for a
 * document that is too deep or too long; TooManyValues.
 */
function* tokensOf(
  text: string,
  counter: LineCounter,
  which: 'first' | 'all',
  maxValues = Number.POSITIVE_INFINITY,
): Generator<CST.Token | undefined> {
  const source = text.replace(/\r\n?|\u0085/g, '\n');
  if (CONTROL.test(source)) throw new TextError('yaml: control characters are not allowed');
  counter.addNewLine(0);
  const maxTokens = which === 'first' ? SCHEME_LIMITS.maxYamlBodyTokens : SCHEME_LIMITS.maxYamlTokens;
  const parser = new (yaml().Parser)(counter.addNewLine);
  let count = 0;
  let lexemes = 0;
  let items = 0;
  let strayTokens = 0;
  let previous = '';
  for (const lexeme of lenientLexer().lex(source)) {
    const isQuoted = lexeme.startsWith('"') && previous !== yaml().CST.SCALAR;
    // Each of these indicators stands for a value. The exact number is known only after the costly composition.
    const isItem = (lexeme === ',' || lexeme === '-') && previous !== yaml().CST.SCALAR;
    if (isItem && ++items > maxValues) throw new TooManyValues(maxValues);
    previous = lexeme;
    count += which === 'first' ? weightOf(lexeme, isQuoted) : 1;
    if (count > maxTokens) throw new TextError(`yaml: the document has more than ${maxTokens} tokens; send it as JSON`);
    if (++lexemes % STEP_TOKENS === 0) yield undefined;
    // Manifests may be JSON, which kubectl does not read as YAML.
    if (isQuoted && which === 'first' && hasJsonEscape(lexeme)) {
      const what = lexeme.includes('\\/') ? 'unknown escape character' : 'invalid Unicode character escape code';
      throw new TextError(`yaml: found ${what}`);
    }
    // yaml.v2 also knows the escape \'.
    for (const token of parser.next(
      isQuoted ? lexeme.replace(/\\./g, (pair) => (pair === "\\'" ? "'" : pair)) : lexeme,
    )) {
      yield token;
      if (token.type === 'document') count = 0;
      if (token.type === 'document' && which === 'first') return;
      if (token.type === 'error' && ++strayTokens >= SCHEME_LIMITS.maxReportedFaults) return;
    }
    if (parser.stack.length > SCHEME_LIMITS.maxDepth + 2) throw new TextError('yaml: exceeded max depth');
  }
  yield* parser.end();
}

/** The library builds a scalar line by line, and a double-quoted one character by character. */
function weightOf(lexeme: string, isQuoted: boolean): number {
  let weight = isQuoted ? 1 + (lexeme.length >> 2) : 1;
  for (let at = lexeme.indexOf('\n', 1); at >= 0; at = lexeme.indexOf('\n', at + 1)) weight += 2;
  return weight;
}

type OnError = (source: unknown, code: string, message: string, isWarning?: boolean) => void;

/**
 * The library creates an Error, with a stack trace, for each fault and warning. Only the first faults are needed, and
 * libyaml accepts a comment directly after a token.
 */
function boundErrors(composer: object): void {
  const inner = composer as { onError: OnError };
  const { onError } = inner;
  let count = 0;
  inner.onError = (source, code, message, isWarning) => {
    if (isWarning === true || message.startsWith('Comments must be separated')) return;
    if (count++ < SCHEME_LIMITS.maxReportedFaults) onError(source, code, message);
  };
}

/** libyaml does not read the text after a complete JSON document. */
function followsJson(error: YAMLParseError, { contents }: Document.Parsed): boolean {
  const isFlow = yaml().isCollection(contents) && contents.flow === true;
  return (
    isFlow && error.code === 'UNEXPECTED_TOKEN' && error.pos[0] >= (contents.range?.[1] ?? Number.POSITIVE_INFINITY)
  );
}

/**
 * Lines of quoted strings and flow collections may start as far left as their key, as libyaml and its ports allow; the
 * specification requires more indentation.
 */
function lenientLexer(): Lexer {
  const lexer = new (yaml().Lexer)();
  const inner = lexer as unknown as { indentNext: number } & Record<string, () => Generator<string, unknown>>;
  for (const name of ['parseQuotedScalar', 'parseFlowCollection']) {
    const read = inner[name] as () => Generator<string, unknown>;
    inner[name] = function* (this: typeof inner) {
      const indent = this.indentNext;
      this.indentNext = 0;
      const next = yield* read.call(this);
      this.indentNext = indent;
      return next;
    };
  }
  return lexer;
}
