import type { Alias, Node, Pair, Scalar, YAMLMap } from 'yaml';
import { type Json, type JsonObject, setOwn } from './json.ts';
import { TextError } from './json-text.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { TooManyValues } from './value-count.ts';
import { yaml } from './yaml-library.ts';
import { plainScalar, taggedScalar, type YamlScalar } from './yaml-scalars.ts';

/** A key of a map and its value. */
export interface YamlEntry<T> {
  /** The key as Kubernetes reads it: `on` is "true". */
  readonly name: string;
  /** The key as it was written. */
  readonly source: string;
  readonly value: T;
  readonly line: number;
  /** Whether the entry comes from `<<`. */
  readonly isMerged: boolean;
}

/** Creates the values of a document. Aliases and merges are resolved; repeated keys are all passed, in order. */
export interface YamlBuilder<T> {
  scalar(value: YamlScalar, source: string, line: number): T;
  list(items: T[], line: number): T;
  map(entries: readonly YamlEntry<T>[], line: number): T;
}

/** Builds JSON, in which the last of repeated keys counts. */
export const AS_JSON: YamlBuilder<Json> = {
  scalar: finite,
  list: (items) => items,
  map(entries) {
    const object: JsonObject = {};
    for (const { name, value } of entries) setOwn(object, name, value);
    return object;
  },
};

interface OpenMap<T> {
  readonly node: YAMLMap;
  readonly names: Set<string>;
  readonly entries: YamlEntry<T>[];
}

/** Reads one document. Source: yaml.v2 decode.go, for the order in which merged keys count and the bound on aliases. */
export class NodeReader<T> {
  /** The line of the node that was visited last. */
  line = 1;
  /** `line 3: key "a" already set in map` */
  readonly repeated: string[] = [];
  readonly #targets: ReadonlyMap<Alias, Node>;
  readonly #lineOf: (node: Node) => number;
  readonly #build: YamlBuilder<T>;
  readonly #open = new Set<Node>();
  readonly #maxValues: number;
  #values = 0;
  #nodes = 0;
  #aliased = 0;
  #aliasedCharacters = 0;

  constructor(
    root: Node | null,
    lineOf: (node: Node) => number,
    build: YamlBuilder<T>,
    maxValues = Number.POSITIVE_INFINITY,
  ) {
    this.#maxValues = maxValues;
    this.#build = build;
    this.#targets = aliasTargets(root);
    this.#lineOf = lineOf;
  }

  read(node: Node | null, depth: number): T {
    this.#count(node, depth);
    const { isAlias, isMap, isScalar, isSeq } = yaml();
    const { line } = this;
    if (isAlias(node)) return this.#follow(node, (target) => this.read(target, depth + 1));
    if (depth > 0 && ++this.#values > this.#maxValues) throw new TooManyValues(this.#maxValues);
    if (isMap(node)) {
      const map: OpenMap<T> = { node, names: new Set(), entries: [] };
      this.#fill(map, node, depth);
      return this.#build.map(map.entries, line);
    }
    if (isSeq(node)) {
      const items = node.items.map((item) => this.read(item as Node | null, depth + 1));
      return this.#build.list(items, line);
    }
    if (!isScalar(node)) return this.#build.scalar(null, '', line);
    return this.#build.scalar(scalarOf(node), String(node.value ?? ''), line);
  }

  /** Called for every node that is visited, so that aliases cannot multiply the work or the size of the result. */
  #count(node: Node | null, depth: number): void {
    if (node !== null) this.line = this.#lineOf(node);
    if (depth > SCHEME_LIMITS.maxDepth) throw new TextError('yaml: exceeded max depth');
    this.#nodes++;
    if (this.#open.size === 0) return;
    this.#aliased++;
    if (yaml().isScalar(node)) this.#aliasedCharacters += String(node.value).length;
    const isMostlyAliases = this.#nodes > 1000 && this.#aliased / this.#nodes > allowedAliasRatio(this.#nodes);
    if (isMostlyAliases || this.#aliasedCharacters > SCHEME_LIMITS.maxAliasedCharacters)
      throw new TextError('yaml: document contains excessive aliasing');
  }

  #follow<R>(alias: Alias, use: (target: Node) => R): R {
    const target = this.#targets.get(alias);
    if (target === undefined) throw new TextError(`yaml: unknown anchor '${alias.source}' referenced`);
    if (this.#open.has(target)) throw new TextError(`yaml: anchor '${alias.source}' value contains itself`);
    this.#open.add(target);
    const result = use(target);
    this.#open.delete(target);
    return result;
  }

  #fill(into: OpenMap<T>, map: YAMLMap, depth: number): void {
    for (const pair of map.items as Pair<Node, Node | null>[]) {
      if (isMerge(pair.key)) this.#merge(into, pair.value, depth);
      else {
        const name = this.#nameOf(pair.key);
        if (into.names.has(name) && this.repeated.length < SCHEME_LIMITS.maxReportedFaults)
          this.repeated.push(
            `line ${this.#lineOf(pair.value ?? pair.key)}: key ${this.#printed(pair.key, name)} already set in map`,
          );
        into.names.add(name);
        const source = yaml().isScalar(pair.key) ? String(pair.key.value) : name;
        const line = this.#lineOf(pair.key);
        into.entries.push({ name, source, line, isMerged: map !== into.node, value: this.read(pair.value, depth + 1) });
      }
    }
  }

  /** `<<`: the keys of another map, or of several, of which the earlier ones count. */
  #merge(into: OpenMap<T>, from: Node | null, depth: number): void {
    if (++this.#values > this.#maxValues) throw new TooManyValues(this.#maxValues);
    this.#count(from, depth);
    const { isAlias, isMap, isSeq } = yaml();
    if (isAlias(from)) this.#follow(from, (target) => this.#merge(into, isMap(target) ? target : null, depth + 1));
    else if (isMap(from)) this.#fill(into, from, depth + 1);
    else if (isSeq(from))
      for (const item of [...from.items].reverse()) this.#merge(into, isSeq(item) ? null : (item as Node), depth + 1);
    else throw new TextError('yaml: map merge requires map or sequence of maps as the value');
  }

  /** Formats a key as Go prints it: only strings are quoted. */
  #printed(key: Node, name: string): string {
    return yaml().isScalar(key) && typeof scalarOf(key) !== 'string' ? name : JSON.stringify(name);
  }

  #nameOf(key: Node): string {
    this.#count(key, 0);
    const { isAlias, isScalar } = yaml();
    if (isAlias(key)) return this.#follow(key, (target) => this.#nameOf(target));
    const value = isScalar(key) ? scalarOf(key) : undefined;
    if (value === null || value === undefined)
      throw new TextError('yaml: a key of a map must be a text, a number or a boolean');
    return typeof value === 'number' && !Number.isFinite(value) ? nonFinite(value) : String(value);
  }
}

/** Returns the node that each alias refers to: the last one before it with that anchor. */
function aliasTargets(root: Node | null): ReadonlyMap<Alias, Node> {
  const { isAlias, isCollection, isNode, isPair } = yaml();
  const anchors = new Map<string, Node>();
  const targets = new Map<Alias, Node>();
  const walk = (node: unknown): void => {
    if (isAlias(node)) {
      const target = anchors.get(node.source);
      if (target !== undefined) targets.set(node, target);
    } else if (isPair(node)) {
      walk(node.key);
      walk(node.value);
    } else if (isNode(node)) {
      if (node.anchor !== undefined) anchors.set(node.anchor, node);
      if (isCollection(node)) for (const item of node.items) walk(item);
    }
  };
  walk(root);
  return targets;
}

const isMerge = (key: Node): boolean =>
  yaml().isScalar(key) && key.value === '<<' && (key.type === 'PLAIN' || key.tag === 'tag:yaml.org,2002:merge');

function scalarOf(scalar: Scalar): YamlScalar {
  const text = String(scalar.value ?? '');
  if (/\p{Surrogate}/u.test(text)) throw new TextError('yaml: found invalid Unicode character escape code');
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
