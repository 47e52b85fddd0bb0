import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { at, isArray, isString, type Json, textAt } from '../../apiserver/scheme/json.ts';
import { UsageError } from '../../config/usage-error.ts';
import { nodeFiles } from '../../io/node/files.ts';
import type { ForkEntry, ForkImage, ImageBuilder } from './image.ts';
import { FORK_LIMITS } from './limits.ts';

/** A saved fork is gzip of lines of JSON: a header, then the built-in objects, then the custom resources. */
const HEADER = { format: 'keelson-fork', version: 1 } as const;
const HEAD = /^\{"kind":"\w+","apiVersion":"[\w./-]+"/;
const NEWLINE = Buffer.from('\n');

/** Reports whether a file that starts with these bytes is gzip. etcd's snapshots start with zeros. */
export const isSavedFork = (start: Uint8Array): boolean => start[0] === 0x1f && start[1] === 0x8b;

/** Returns the content of a saved fork. */
export function encodeFork({ entries, sourceRelease, hasReplacedSecrets, gaps }: ForkImage): Promise<Buffer> {
  const header = Buffer.from(JSON.stringify({ ...HEADER, release: sourceRelease, hasReplacedSecrets, gaps }));
  // Embedded JSON is stored as it was written, and may have line breaks between its tokens.
  const lineOf = ({ json }: ForkEntry): Uint8Array =>
    json.includes(NEWLINE) ? json.map((byte) => (byte === 0x0a ? 0x20 : byte)) : json;
  const sorted = [...entries.values()].sort((a, b) => Number(b.definition.builtIn) - Number(a.definition.builtIn));
  return promisify(gzip)(Buffer.concat([header, ...sorted.map(lineOf)].flatMap((line) => [line, NEWLINE])));
}

/** Adds the objects of a saved fork, which is trusted no more than any other source. Errors: UsageError. */
export async function readSavedFork(path: string, builder: ImageBuilder): Promise<void> {
  const invalid = (why: string): UsageError => new UsageError(`${path} is not a saved fork: ${why}`);
  const text = await Promise.resolve(path)
    .then(nodeFiles.read)
    .then((packed) => promisify(gunzip)(packed, { maxOutputLength: 2 * FORK_LIMITS.imageBytes }))
    .catch((error: Error) => Promise.reject(invalid(error.message)));
  const lines = splitLines(text);
  const header = parseOrNull(lines.next().value);
  if (at(header, 'format') !== HEADER.format) throw invalid('it has no header; decompress a snapshot first');
  if (at(header, 'version') !== HEADER.version) throw new UsageError(`${path} was saved by a newer Keelson`);
  builder.release = textAt(header, 'release');
  builder.hadReplacedSecrets = at(header, 'hasReplacedSecrets') === true;
  const gaps = at(header, 'gaps');
  for (const gap of isArray(gaps) ? gaps.filter(isString) : []) builder.gaps.push(gap);
  for (const line of lines) {
    // Only a line that was edited must be parsed for its kind.
    const head = HEAD.exec(line.toString('latin1', 0, 1024))?.[0];
    const type = parseOrNull(head === undefined ? line : `${head}}`);
    const apiVersion = textAt(type, 'apiVersion');
    const kind = textAt(type, 'kind');
    const definition = builder.find(apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/'))), kind);
    if (definition === undefined) builder.skip(undefined, `unknown kind ${JSON.stringify(kind.slice(0, 100))}`);
    else builder.add(definition, line);
  }
}

/** Yields the lines with their line breaks, by which `readStoredObject` knows that it must check and default them. */
function* splitLines(text: Buffer): Generator<Buffer, undefined> {
  for (let start = 0, end = 0; start < text.length; start = end) {
    end = text.indexOf(NEWLINE, start) + 1;
    if (end === 0) return void (yield Buffer.concat([text.subarray(start), NEWLINE]));
    if (end - start > 1) yield text.subarray(start, end);
  }
}

function parseOrNull(line: Buffer | string | undefined): Json {
  try {
    return JSON.parse(String(line)) as Json;
  } catch {
    return null;
  }
}
