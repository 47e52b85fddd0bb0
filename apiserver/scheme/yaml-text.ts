import type { Alias, Document, Lexer, LineCounter, Node, Pair, Scalar, YAMLMap, YAMLParseError } from 'yaml';
import type { Json, JsonObject } from './json.ts';
import { type ParsedText, parseJson, refusePrototypeName, TextError } from './json-text.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { yaml } from './yaml-library.ts';
import { plainScalar, taggedScalar } from './yaml-scalars.ts';

/**
 * Parses the first YAML document of a text as JSON, as kube-apiserver does (sigs.k8s.io/yaml over yaml.v2). Names that
 * come twice are one fault; the last of them counts. Errors: TextError for malformed text, excessive aliases, keys that
 * are no scalars, nesting too deep.
 */
export function parseYaml(text: string): ParsedText {
  return parseAsJson(text) ?? parseDocument(text);
}

/** A line break of YAML that JSON takes for a character, and numbers that may be too large for any type. */
const READ_OTHERWISE = /\u0085|\d[eE]\+?\d{3}|\d{300}/;

/**
 * Clients send JSON where YAML is asked for, and JSON is read much faster. Undefined: the text is none, or has a fault
 * that is to be told in the words of YAML.
 */
function parseAsJson(text: string): ParsedText | undefined {
  if (!text.startsWith('{') || READ_OTHERWISE.test(text) || CONTROL.test(text)) return undefined;
  try {
    const parsed = parseJson(text);
    return parsed.faults.length === 0 ? parsed : undefined;
  } catch (error) {
    if (error instanceof TextError) return undefined;
    throw error;
  }
}

/**
 * Parses all documents of a text, as kubectl reads a manifest. Of repeated keys, the last counts. Errors: as
 * `parseYaml`.
 */
export function parseYamlDocuments(text: string): readonly Json[] {
  const counter = new (yaml().LineCounter)();
  return Array.from(documentsOf(text, counter), (document) => {
    // Text after a JSON document may be another object, which must not be dropped silently.
    const error = document.errors.find((one) => !isCommentError(one));
    return readDocument(document, counter, error).value;
  });
}

function parseDocument(text: string): ParsedText {
  const counter = new (yaml().LineCounter)();
  const [document] = documentsOf(text, counter);
  if (document === undefined) throw new TextError('yaml: there is no document');
  const error = document.errors.find((one) => !isCommentError(one) && !followsJson(one, document));
  return readDocument(document, counter, error);
}

function readDocument(document: Document.Parsed, counter: LineCounter, error: YAMLParseError | undefined): ParsedText {
  if (document.directives.yaml.explicit && document.directives.yaml.version !== '1.1')
    throw new TextError('yaml: found incompatible YAML document');
  if (error !== undefined)
    throw new TextError(`yaml: line ${counter.linePos(error.pos[0]).line}: ${error.message.split('\n', 1)[0]}`);
  const reader = new Reader(document, (node) => counter.linePos(node.range?.[0] ?? 0).line);
  const value = document.contents === null ? null : reader.read(document.contents, 0);
  refusePrototypeName(value);
  const repeated = reader.repeated.slice(0, SCHEME_LIMITS.maxReportedFaults);
  return { value, faults: repeated.length === 0 ? [] : [`yaml: unmarshal errors:\n  ${repeated.join('\n  ')}`] };
}

const UTF_8 = new TextDecoder('utf-8', { fatal: true });

/** The bytes of a YAML text: UTF-8, or UTF-16 that begins with a byte-order mark. Errors: TextError. */
export function yamlText(bytes: Uint8Array): string {
  const mark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  try {
    if (mark === 0xfffe) return new TextDecoder('utf-16le', { fatal: true }).decode(bytes);
    if (mark === 0xfeff)
      return new TextDecoder('utf-16le', { fatal: true }).decode(
        Buffer.from(bytes)
          .subarray(0, bytes.length & ~1)
          .swap16(),
      );
    return UTF_8.decode(bytes);
  } catch {
    throw new TextError(
      mark === 0xfffe || mark === 0xfeff ? 'yaml: incomplete UTF-16 character' : 'yaml: invalid UTF-8',
    );
  }
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: these are what YAML forbids
const CONTROL = /[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x84\x86-\x9f\ufffe\uffff]/;

function documentsOf(text: string, counter: LineCounter): Iterable<Document.Parsed> {
  const source = text.replace(/\r\n?|\u0085/g, '\n');
  if (CONTROL.test(source)) throw new TextError('yaml: control characters are not allowed');
  const { Composer, Parser } = yaml();
  const parser = new Parser(counter.addNewLine);
  const lexer = lenientLexer();
  function* tokens(): Generator<Parameters<InstanceType<typeof Composer>['next']>[0]> {
    for (const lexeme of lexer.lex(source)) yield* parser.next(lexeme);
    yield* parser.end();
  }
  // Every scalar is read as text: what it stands for is decided in yaml-scalars.ts.
  const composer = new Composer({ version: '1.1', schema: 'failsafe', uniqueKeys: false, logLevel: 'silent' });
  counter.addNewLine(0);
  return composer.compose(tokens(), true, source.length);
}

/** libyaml accepts a comment directly after a token. */
const isCommentError = (error: YAMLParseError): boolean => error.message.startsWith('Comments must be separated');

/** libyaml does not read the text after a complete JSON document. */
function followsJson(error: YAMLParseError, { contents }: Document.Parsed): boolean {
  const isFlow = yaml().isCollection(contents) && contents.flow === true;
  return (
    isFlow && error.code === 'UNEXPECTED_TOKEN' && error.pos[0] >= (contents.range?.[1] ?? Number.POSITIVE_INFINITY)
  );
}

/**
 * Lines of quoted texts and flow collections may stand as far left as their key, as libyaml and its ports have it; the
 * specification wants them further in.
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

/** Nodes to JSON. Source: yaml.v2 decode.go, for the order in which merged keys count and for the bound on aliases. */
class Reader {
  /** `line 3: key "a" already set in map` */
  readonly repeated: string[] = [];
  readonly #document: Document.Parsed;
  readonly #lineOf: (node: Node) => number;
  readonly #open = new Set<Node>();
  #nodes = 0;
  #aliased = 0;

  constructor(document: Document.Parsed, lineOf: (node: Node) => number) {
    this.#document = document;
    this.#lineOf = lineOf;
  }

  read(node: Node | null, depth: number): Json {
    if (depth > SCHEME_LIMITS.maxDepth) throw new TextError('yaml: exceeded max depth');
    this.#nodes++;
    if (this.#open.size > 0) this.#aliased++;
    if (this.#aliased > 100 && this.#nodes > 1000 && this.#aliased / this.#nodes > allowedAliasRatio(this.#nodes))
      throw new TextError('yaml: document contains excessive aliasing');
    const { isAlias, isMap, isScalar, isSeq } = yaml();
    if (node === null) return null;
    if (isAlias(node)) return this.#follow(node, (target) => this.read(target, depth + 1));
    if (isMap(node)) {
      const object: JsonObject = {};
      this.#fill(object, node, depth);
      return object;
    }
    if (isSeq(node)) return node.items.map((item) => this.read(item as Node | null, depth + 1));
    return isScalar(node) ? finite(scalarOf(node)) : null;
  }

  #follow<T>(alias: Alias, use: (target: Node) => T): T {
    const target = alias.resolve(this.#document) as Node | undefined;
    if (target === undefined) throw new TextError(`yaml: unknown anchor '${alias.source}' referenced`);
    if (this.#open.has(target)) throw new TextError(`yaml: anchor '${alias.source}' value contains itself`);
    this.#open.add(target);
    const result = use(target);
    this.#open.delete(target);
    return result;
  }

  #fill(object: JsonObject, map: YAMLMap, depth: number): void {
    for (const pair of map.items as Pair<Node, Node | null>[]) {
      if (isMerge(pair.key)) this.#merge(object, pair.value, depth);
      else {
        const name = this.#nameOf(pair.key);
        if (Object.hasOwn(object, name))
          this.repeated.push(
            `line ${this.#lineOf(pair.value ?? pair.key)}: key ${this.#printed(pair.key, name)} already set in map`,
          );
        // Not by assignment, which would set the prototype for one name.
        Object.defineProperty(object, name, {
          value: this.read(pair.value, depth + 1),
          enumerable: true,
          configurable: true,
          writable: true,
        });
      }
    }
  }

  /** `<<`: the keys of another map, or of several, of which the earlier ones count. */
  #merge(object: JsonObject, from: Node | null, depth: number): void {
    if (depth > SCHEME_LIMITS.maxDepth) throw new TextError('yaml: exceeded max depth');
    const { isAlias, isMap, isSeq } = yaml();
    if (isAlias(from)) this.#follow(from, (target) => this.#merge(object, isMap(target) ? target : null, depth + 1));
    else if (isMap(from)) this.#fill(object, from, depth + 1);
    else if (isSeq(from))
      for (const item of [...from.items].reverse()) this.#merge(object, isSeq(item) ? null : (item as Node), depth + 1);
    else throw new TextError('yaml: map merge requires map or sequence of maps as the value');
  }

  /** A key as Go prints it: only texts in quotes. */
  #printed(key: Node, name: string): string {
    return yaml().isScalar(key) && typeof scalarOf(key) !== 'string' ? name : JSON.stringify(name);
  }

  #nameOf(key: Node): string {
    const { isAlias, isScalar } = yaml();
    if (isAlias(key)) return this.#follow(key, (target) => this.#nameOf(target));
    const value = isScalar(key) ? scalarOf(key) : undefined;
    if (value === null || value === undefined)
      throw new TextError('yaml: a key of a map must be a text, a number or a boolean');
    return typeof value === 'number' && !Number.isFinite(value) ? nonFinite(value) : String(value);
  }
}

const isMerge = (key: Node): boolean =>
  yaml().isScalar(key) && key.value === '<<' && (key.type === 'PLAIN' || key.tag === 'tag:yaml.org,2002:merge');

function scalarOf(scalar: Scalar): ReturnType<typeof plainScalar> {
  const text = String(scalar.value ?? '');
  if (scalar.tag !== undefined) return taggedScalar(text, scalar.tag);
  return scalar.type === 'PLAIN' || scalar.type === undefined ? plainScalar(text) : text;
}

const nonFinite = (value: number): string => (Number.isNaN(value) ? '.nan' : value < 0 ? '-.inf' : '.inf');

function finite<T>(value: T): T {
  if (typeof value !== 'number' || Number.isFinite(value)) return value;
  const name = Number.isNaN(value) ? 'NaN' : value < 0 ? '-Inf' : '+Inf';
  throw new TextError(`json: unsupported value: ${name}`);
}

/** How much of a document aliases may make up: 99 % of a small one, 10 % of a large one. */
function allowedAliasRatio(nodes: number): number {
  if (nodes <= 400_000) return 0.99;
  return nodes >= 4_000_000 ? 0.1 : 0.99 - (0.89 * (nodes - 400_000)) / 3_600_000;
}
