// `const [a, b] = [x, y]` saves a line, but makes the reader match names and values by counting.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sources } from './layers.mjs';

const NOT_PRODUCT = ['test/', 'chaos/', 'bench/', 'examples/'];
const NOT_YET = ['fault-search/', 'fault-injection/', 'embed/', 'cli/up/', 'cli/envtest/'];

/** Matches a declaration of an array pattern, up to the bracket that opens an array as its value. */
const DECLARATION = /\b(?:const|let) \[[^=;]*\](?:: [^=;]*)? =\s*(?=\[)/g;

/** Returns the paths of the product's source files. @param {string} root */
export const checkedFiles = (root) =>
  sources(root).filter((path) => ![...NOT_PRODUCT, ...NOT_YET].some((prefix) => path.startsWith(prefix)));

/** Returns one line for each declaration that destructures an array literal. @param {string} root */
export function checkPairs(root) {
  return checkedFiles(root).flatMap((path) => {
    const text = readFileSync(join(root, path), 'utf8');
    return [...text.matchAll(DECLARATION)]
      .filter(({ 0: head, index }) => isWholeValue(text, index + head.length))
      .map(({ index }) => `${path}:${text.slice(0, index).split('\n').length}: declare each variable by itself`);
  });
}

/** Reports whether the array at `start` ends its declaration, and spreads nothing. @param {string} text @param {number} start */
function isWholeValue(text, start) {
  for (let at = start, depth = 0; at < text.length; at++) {
    if (depth === 1 && text.startsWith('...', at)) return false;
    if ('[({'.includes(text.charAt(at))) depth++;
    if ('])}'.includes(text.charAt(at)) && --depth === 0) return /^\](?: as const)?;/.test(text.slice(at));
  }
  return false;
}
