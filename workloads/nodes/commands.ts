import { NODE_LIMITS } from './limits.ts';

/** The simulated outcome of a container's command. Nothing is executed. */
export interface Outcome {
  /** Infinity: it never ends. */
  readonly runMs: number;
  readonly exitCode: number;
  /** False if the command also runs a program whose run time is unknown and that is assumed to succeed. */
  readonly isExact: boolean;
}

const UNKNOWN: Outcome = { runMs: 0, exitCode: 0, isExact: false };
const DONE: Outcome = { runMs: 0, exitCode: 0, isExact: true };
const ENDLESS: Outcome = { ...DONE, runMs: Number.POSITIVE_INFINITY };
const UNIT_MS: Readonly<Record<string, number>> = { '': 1000, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const SHELLS = ['sh', 'bash', 'ash', 'dash'];
const INSTANT = ['true', ':', 'echo', 'printf', 'date', 'env', 'set', 'trap', 'cd', 'export', 'touch', 'mkdir'];

/** Derives the outcome from `command` and `args`: a single command, or a simple script after `sh -c`. */
export function outcomeOf(words: readonly string[]): Outcome {
  const [program = '', ...rest] = words;
  if (!SHELLS.includes(nameOf(program))) return commandOutcome(words);
  const at = rest.findIndex((word) => !word.startsWith('-'));
  const flags = rest.slice(0, at).filter((flag) => !flag.startsWith('--'));
  const script = rest[at];
  if (script === undefined || script.length > NODE_LIMITS.scriptLength || !flags.join('').includes('c')) return UNKNOWN;
  return scriptOutcome(script, flags.join(''));
}

const nameOf = (program: string): string => program.slice(program.lastIndexOf('/') + 1);

function commandOutcome([program = '', ...args]: readonly string[]): Outcome {
  const name = nameOf(program);
  if (name === 'sleep') return sleepOutcome(args);
  if (name === 'false') return { ...DONE, exitCode: 1 };
  if (name === 'tail' && args.some((arg) => /^-[fF]$/.test(arg))) return ENDLESS;
  return INSTANT.includes(name) && (name !== 'env' || args.length === 0) ? DONE : UNKNOWN;
}

function sleepOutcome(args: readonly string[]): Outcome {
  let runMs = 0;
  for (const arg of args) {
    if (/^inf(?:inity)?$/i.test(arg)) return ENDLESS;
    const [, amount, unit = ''] = /^(\d+(?:\.\d+)?)([smhd]?)$/.exec(arg) ?? [];
    if (amount === undefined) return UNKNOWN;
    runMs += Number(amount) * (UNIT_MS[unit] ?? 0);
  }
  return { ...DONE, runMs };
}

/** Follows commands that are joined by `;`, newlines, `&&` and `||`. Other syntax makes the outcome unknown. */
function scriptOutcome(script: string, flags: string): Outcome {
  // Comments and quoted text cannot affect the control flow.
  const bare = script.replace(/'[^']*'|"[^"]*"|(?<!\S)#.*|\\\n|\d?>&\d/g, (text) =>
    /^['"]/.test(text) ? text.slice(1, -1).replace(/[^\w./-]/g, '_') : ' ',
  );
  const parts = bare.split(/(&&|\|\||[;\n])/);
  let total = DONE;
  let stopsOnError = flags.includes('e');
  let operator = ';';
  for (let i = 0; i < parts.length && total.runMs < ENDLESS.runMs; i += 2) {
    const text = (parts[i] ?? '').trim();
    if (text === '') continue;
    if (/^while\s+(?:true|:|sleep\s+\d+|\[ 1 \])$/.test(text))
      return /\b(?:break|exit)\b/.test(parts.slice(i).join('')) ? UNKNOWN : ENDLESS;
    if (/^(?:if|for|while|until|case|function)\b|^\{|[&|(`]|<</.test(text)) return UNKNOWN;
    const isSkipped = operator === (total.exitCode === 0 ? '||' : '&&');
    operator = parts[i + 1] ?? ';';
    if (isSkipped) continue;
    const [first, ...args] = text.split(/\s+/);
    if (first === 'exit') {
      const code = Number(args[0] ?? total.exitCode);
      return Number.isInteger(code) ? { ...total, exitCode: code & 255 } : { ...total, exitCode: 0 };
    }
    if (first === 'set' && /^[-+]\w*e/.test(args[0] ?? '')) stopsOnError = text.includes(' -');
    const one = commandOutcome(first === 'exec' ? args : text.split(/\s+/));
    total = { runMs: total.runMs + one.runMs, exitCode: one.exitCode, isExact: total.isExact && one.isExact };
    const isTested = operator === '&&' || operator === '||';
    if ((first === 'exec' && !/^\d?[<>]/.test(args[0] ?? '')) || (stopsOnError && one.exitCode !== 0 && !isTested))
      break;
  }
  return total;
}
