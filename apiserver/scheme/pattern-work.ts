import type { RE2JS } from 're2js';
import { countWork } from './work.ts';

/** The work (`work.ts`) of RE2 patterns. Matching is linear in the text, but also in the size of the program. */

/** Flags, quoted text, a class, an escape, a repetition with its counts, or one character. */
const TOKEN =
  /\(\?[\w-]*\)|\\Q.*?(?:\\E|$)|\[\^?\]?(?:\[:\^?\w*:\]|\\.|[^\]])*\]?|\\[pPx]\{\^?\w*\}|\\[pP]?.|\{(\d+)(?:,(\d*))?\}|./gs;
const UNICODE_CLASS = /\\[pP]/g;
const WIDE_RANGE = /-(?:\\x\{|[^ -~])/g;
const WORK = { instruction: 15, unicodeInstruction: 300, unicodeClass: 5_000, foldedRange: 150_000 } as const;

/** Estimates the work of compiling a pattern, in which a repetition copies its operand. */
export function compileWork(pattern: string): number {
  const outer: number[] = [];
  let sum = 0;
  let last = 0;
  for (const [token, least, most] of pattern.matchAll(TOKEN)) {
    // These may stand between an operand and its repetition.
    if (token === '\\Q\\E' || /^\(\?.*\)$/.test(token)) continue;
    if (token === '(') {
      outer.push(sum);
      [sum, last] = [2 * WORK.instruction, 0];
    } else if (token === ')') [sum, last] = [sum + (outer.pop() ?? 0), sum];
    else if ('*+?'.includes(token)) [sum, last] = [sum + WORK.instruction, last + WORK.instruction];
    else if (least !== undefined) {
      // The compiler rejects larger counts.
      const copies = Math.min(Math.max(Number(most || least), 1), 1000);
      [sum, last] = [sum + (copies - 1) * last, copies * last];
    } else {
      const size = token.startsWith('\\Q') ? token.length : 1 + (token.length >> 4);
      const work = size * (token.search(UNICODE_CLASS) < 0 ? WORK.instruction : WORK.unicodeInstruction);
      [sum, last] = [sum + work, work];
    }
  }
  // Without regard to case, the parser visits every character of a range.
  const foldedRanges = /\(\?\w*i/.test(pattern) ? (pattern.match(WIDE_RANGE)?.length ?? 0) : 0;
  const classes = pattern.match(UNICODE_CLASS)?.length ?? 0;
  return outer.reduce((a, b) => a + b, sum) + classes * WORK.unicodeClass + foldedRanges * WORK.foldedRange;
}

/**
 * Counts each instruction that the library's engines read from now on. A transition that its automaton has cached reads
 * none, so ordinary patterns match long texts at almost no count.
 */
export function countInstructions(compiled: RE2JS): RE2JS {
  const { prog } = compiled.re2() as unknown as { readonly prog: { readonly inst: unknown } };
  const { inst } = prog;
  Object.defineProperty(prog, 'inst', {
    get() {
      countWork(2);
      return inst;
    },
  });
  return compiled;
}
