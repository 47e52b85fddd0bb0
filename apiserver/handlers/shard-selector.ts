import { textAttribute } from '../cache/attributes.ts';
import type { CachedObject } from '../cache/types.ts';
import { parse } from '../cel/parser.ts';
import type { Node } from '../cel/syntax.ts';
import { SyntaxProblem } from '../cel/tokens.ts';
import { type ApiError, badRequest } from '../errors.ts';

/** The objects whose UID or namespace has its hash in one of some ranges. Source: apiserver pkg/sharding. */
export interface ShardSelector {
  /** The canonical form, which lists report. */
  readonly text: string;
  matches(object: CachedObject): boolean;
}

interface Range {
  readonly field: string;
  readonly start: bigint;
  /** Exclusive. */
  readonly end: bigint;
}

const UID = 'object.metadata.uid';
const FIELDS = [UID, 'object.metadata.namespace'];
const END_OF_HASHES = '0x10000000000000000';
const uidAttribute = textAttribute('metadata.uid');

/** Parses `shardRange(FIELD, 'START', 'END') || …`. Errors: ApiError 400. */
export function parseShardSelector(source: string): ShardSelector {
  const ranges = rangesOf(treeOf(source.trim()));
  const [field, other] = new Set(ranges.map((range) => range.field));
  if (other !== undefined) throw invalid(`all shard ranges must use the same field, got "${field}" and "${other}"`);
  const bounds = boundsOf(ranges);
  const readHash = (object: CachedObject): string =>
    hexOf(hashOf((field === UID ? uidAttribute.of(object) : object.namespace) ?? ''));
  const id = `hash of ${field}`;
  return {
    text: ranges.map(({ start, end }) => `shardRange(${field}, '${hexOf(start)}', '${hexOf(end)}')`).join(' || '),
    matches: (object) => countUpTo(bounds, BigInt(object.remember(id, readHash))) % 2 === 1,
  };
}

function treeOf(source: string): Node {
  if (source === '') throw invalid('empty shard selector is not allowed; omit the parameter for unfiltered lists');
  try {
    return parse(source);
  } catch (error) {
    throw error instanceof SyntaxProblem ? invalid(`CEL parse error: ${error.message}`) : error;
  }
}

function rangesOf(node: Node): readonly Range[] {
  if (node.kind === 'or') return node.parts.flatMap(rangesOf);
  if (node.kind !== 'call' || node.name !== 'shardRange') throw invalid('only shardRange() and || are allowed');
  if (node.args.length !== 3) throw invalid(`shardRange() requires exactly 3 arguments, got ${node.args.length}`);
  const path = pathOf(node.args[0]);
  const field = FIELDS.find((known) => known === path);
  if (field === undefined) throw invalid(`unsupported field path "${path}"; supported: ${FIELDS.join(', ')}`);
  const start = boundOf(node.args[1], 'hexStart');
  const end = boundOf(node.args[2], 'hexEnd');
  if (start >= end) throw invalid(`shard range start ${hexOf(start)} must be less than end ${hexOf(end)}`);
  return [{ field, start, end }];
}

function pathOf(node: Node | undefined): string {
  if (node?.kind === 'name') return node.name;
  if (node?.kind === 'select' && node.mode === 'value') return `${pathOf(node.operand)}.${node.field}`;
  throw invalid('shardRange() first argument: expected field path (e.g. object.metadata.uid)');
}

function boundOf(node: Node | undefined, name: string): bigint {
  if (node?.kind !== 'literal' || typeof node.value !== 'string') throw invalid(`${name} must be a string literal`);
  if (node.value === END_OF_HASHES || /^0x[0-9a-f]{16}$/.test(node.value)) return BigInt(node.value);
  throw invalid(`${name} must be a 0x-prefixed 16-digit hex value, got ${JSON.stringify(node.value)}`);
}

/** Returns the starts and ends of the ranges' union in ascending order, so that a match need not visit each range. */
function boundsOf(ranges: readonly Range[]): readonly bigint[] {
  const bounds: bigint[] = [];
  for (const { start, end } of ranges.toSorted((a, b) => Number(a.start - b.start))) {
    const last = bounds.at(-1) ?? -1n;
    if (start > last) bounds.push(start, end);
    else if (end > last) bounds[bounds.length - 1] = end;
  }
  return bounds;
}

function countUpTo(sorted: readonly bigint[], value: bigint): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? 0n) <= value) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** FNV-1a with 64 bits. */
function hashOf(text: string): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(text)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}

const hexOf = (value: bigint): string => `0x${value.toString(16).padStart(16, '0')}`;

const invalid = (why: string): ApiError => badRequest(`invalid shard selector: ${why}`);
