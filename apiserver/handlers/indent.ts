const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const SPACE = 0x20;
const NEWLINE = 0x0a;
const opens = (byte: number): boolean => byte === 0x5b || byte === 0x7b;
const closes = (byte: number): boolean => byte === 0x5d || byte === 0x7d;

/**
 * Indents valid JSON as JSON.stringify does with two spaces, to stand at `depth` in a document, without parsing it.
 * Returns undefined if the result would have more than `maxBytes`.
 */
export function indentJson(json: Buffer, depth: number, maxBytes: number): Buffer | undefined {
  const sizeBytes = write(json, depth, undefined);
  if (sizeBytes > maxBytes) return undefined;
  const out = Buffer.alloc(sizeBytes, SPACE);
  write(json, depth, out);
  return out;
}

/** Returns the size of the result, and writes all but its spaces to `out`. */
function write(json: Buffer, firstDepth: number, out: Buffer | undefined): number {
  let at = 0;
  let depth = firstDepth;
  let previous = 0;
  let isInString = false;
  for (let i = 0; i < json.length; i++) {
    const byte = json[i] as number;
    if (isInString) {
      isInString = byte !== QUOTE || previous === BACKSLASH;
      previous = previous === BACKSLASH ? 0 : byte;
    } else {
      if (byte <= SPACE) continue;
      depth += Number(opens(previous)) - Number(closes(byte));
      if (previous === COMMA || opens(previous) !== closes(byte)) {
        if (out !== undefined) out[at] = NEWLINE;
        at += 1 + 2 * depth;
      } else if (previous === COLON) at++;
      isInString = byte === QUOTE;
      previous = byte;
    }
    if (out !== undefined) out[at] = byte;
    at++;
  }
  return at;
}
