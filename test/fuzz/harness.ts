import assert from 'node:assert/strict';
import { runInNewContext } from 'node:vm';
import { Prng } from '../../base/prng.ts';

/** A parser under test. Binary input is a byte string, with one character for each byte. */
export interface Target {
  /** Inputs to start from, most of them valid. */
  readonly samples: readonly string[];
  /** The length to which inputs are pumped: usually the limit of the parser's input. */
  readonly maxLength: number;
  /** The documented errors. Any other is a failure. */
  readonly errors?: readonly (abstract new (
    ...args: never[]
  ) => Error)[];
  /** Parses, and asserts the properties of the result. Returns false for input that is rejected without an error. */
  readonly run: (input: string) => unknown;
  /** Large inputs that random repetition would rarely find. */
  readonly pumps?: readonly Pump[];
}

/** Returns an input of at most about this length. */
export type Pump = (length: number) => string;

/** The numbers of mutated inputs, of those that the parser accepted, and of pumped inputs. */
export interface Counts {
  mutated: number;
  accepted: number;
  pumped: number;
}

const ROUND = { mutations: 500, pumps: 4, timeoutMs: 60_000 } as const;
/** Four times the input may cost ten times the CPU. Costs below `noiseMs` are not compared. */
const GROWTH = { input: 4, cost: 10, noiseMs: 150, attempts: 4 } as const;
const NUMBERS = [
  '0',
  '-1',
  '101',
  '2147483648',
  '9223372036854775807',
  '-9223372036854775808',
  '18446744073709551616',
  '1e308',
  '1e999',
];
const LITERAL = /(\d+|'[^']*'|"[^"]*")/;
const WORDS = [
  ...'\0\x01\x7f\x80\xff\n "\'\\()[]{}-0',
  ...['\xff\xff\xff\xff', '\ud800', '\u{1f600}', '__proto__', 'constructor', 'null'],
  ...NUMBERS,
];

/** Runs the inputs of one seed, and adds them to `counts`. Seed 1 includes the target's own pumps. Throws on a failure. */
export function fuzz(target: Target, seed: number, counts: Counts): void {
  const random = new Prng(seed);
  let last = '';
  const run = (input: string): boolean => {
    last = input;
    return isAccepted(target, input);
  };
  const runRound = (): void => {
    const corpus = [...target.samples];
    for (let i = 0; i < ROUND.mutations; i++) {
      let input = random.pick(corpus);
      do input = random.pick([replaceUnits, replaceUnits, replaceLiteral, flipBit])(input, random.pick(corpus), random);
      while (random.chance(0.4));
      counts.mutated++;
      if (!run(input)) continue;
      counts.accepted++;
      corpus.push(input);
    }
    const pumps = Array.from({ length: ROUND.pumps }, () => pumpOf(random.pick(corpus), random));
    for (const pump of [...pumps, ...(seed === 1 ? (target.pumps ?? []) : [])]) {
      counts.pumped++;
      checkGrowth(pump, target.maxLength, run);
    }
  };
  try {
    // Only a script's timeout can interrupt an endless loop.
    runInNewContext('runRound()', { runRound }, { timeout: ROUND.timeoutMs, displayErrors: false });
  } catch (cause) {
    const shown = last.length > 400 ? `${last.slice(0, 250)} ... ${last.slice(-150)}` : last;
    throw new Error(`seed ${seed}, ${last.length} characters: ${JSON.stringify(shown)}`, { cause });
  }
}

function isAccepted({ run, errors = [] }: Target, input: string): boolean {
  try {
    return run(input) !== false;
  } catch (error) {
    if (errors.some((type) => error instanceof type)) return false;
    throw error;
  }
}

/** Splits a text into characters, or into words and punctuation. */
const split = (text: string, random: Prng): string[] => text.match(random.chance(0.5) ? /./gs : /\w+|./gs) ?? [];

/** Replaces a few units of `input` with nothing, a byte, a troublesome word, or a part of `other`. */
function replaceUnits(input: string, other: string, random: Prng): string {
  const [units, others] = [split(input, random), split(other, random)];
  const from = random.between(0, others.length);
  const part = others.slice(from, from + random.pick([1, 1, 2, 4, 12, 100])).join('');
  const added = random.pick(['', String.fromCharCode(random.between(0, 255)), random.pick(WORDS), part, part]);
  return units.toSpliced(random.between(0, units.length), random.pick([0, 1, 1, 1, 2, 8]), added).join('');
}

/** Replaces a number or a string with another, which mostly keeps the syntax valid. */
function replaceLiteral(input: string, other: string, random: Prng): string {
  const [parts, others] = [input.split(LITERAL), other.split(LITERAL)];
  const pickIndex = ({ length }: readonly string[]): number => 2 * random.between(0, (length - 3) / 2) + 1;
  parts[pickIndex(parts)] = random.pick([others[pickIndex(others)] ?? '[]', random.pick(NUMBERS)]);
  return parts.join('');
}

/** Changes one bit, which keeps the lengths in a binary format valid. */
function flipBit(input: string, _other: string, random: Prng): string {
  const at = random.between(0, input.length - 1);
  return (
    input.slice(0, at) + String.fromCharCode(input.charCodeAt(at) ^ (1 << random.between(0, 7))) + input.slice(at + 1)
  );
}

/** Repeats one or two parts of a text, which gives long runs and deep nesting. */
function pumpOf(text: string, random: Prng): Pump {
  const units = split(text, random);
  const take = (count: number): string => units.splice(0, count).join('');
  const [head, opening] = [take(random.between(0, units.length - 1)), take(random.pick([1, 1, 2, 3, 5, 9, 20]))];
  const [middle, closing] = [take(random.between(0, units.length)), take(random.pick([0, 0, 1, 2]))];
  return repeat([head, opening, middle, closing, take(units.length) + random.pick(['', '', '!'])]);
}

/** Returns a pump that repeats the second and the fourth part equally often. */
export const repeat =
  ([head = '', opening = '', middle = '', closing = '', tail = '']: readonly string[]): Pump =>
  (length) => {
    const count = Math.max(0, length - (head + middle + tail).length) / Math.max(1, (opening + closing).length);
    return head + opening.repeat(count) + middle + closing.repeat(count) + tail;
  };

/** Runs a pump at growing lengths. It compares CPU time, and repeats a suspect pair, so a busy machine does not fail. */
function checkGrowth(pump: Pump, maxLength: number, run: (input: string) => void): void {
  const measure = (length: number): number => {
    const [input, before] = [pump(length), process.cpuUsage()];
    run(input);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1000;
  };
  const lengths: number[] = [];
  for (let length = maxLength; length >= 32; length /= GROWTH.input) lengths.unshift(length);
  let costMs = 0;
  for (const length of lengths) {
    let shorterMs = costMs;
    costMs = measure(length);
    for (let attempt = 1; costMs > Math.max(GROWTH.noiseMs, GROWTH.cost * shorterMs); attempt++) {
      assert.ok(attempt < GROWTH.attempts, `superlinear: ${costMs} ms, and ${shorterMs} ms for a quarter of the input`);
      [shorterMs, costMs] = [measure(length / GROWTH.input), measure(length)];
    }
  }
}
