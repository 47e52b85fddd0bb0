import { countWork } from '../scheme/work.ts';
import { CEL_LIMITS } from './limits.ts';

/** An error while an expression runs: `no such key: x`, `divide by zero`. Logical operators may absorb it. */
export class EvaluationError extends Error {
  override readonly name = 'EvaluationError';
  constructor(message: string) {
    // A loop may absorb an error for each item, and a stack trace would cost more than all the rest.
    countWork(100);
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Thrown when an expression reads data that does not have its schema's type or format. */
export class InvalidData extends EvaluationError {}

/** Thrown when an expression exceeds its cost limit. No operator can absorb this error. */
export class CostExceeded extends Error {
  override readonly name = 'CostExceeded';
  constructor() {
    super('operation cancelled: actual cost limit exceeded');
  }
}

/** Thrown for an invalid expression, with all its errors in cel-go's wording. */
export class ExpressionError extends Error {
  override readonly name = 'ExpressionError';
  /** The stage that failed: compilation, or the instantiation of a program from a compiled expression. */
  readonly stage: 'compilation' | 'program instantiation';

  constructor(message: string, stage: 'compilation' | 'program instantiation' = 'compilation') {
    super(message);
    this.stage = stage;
  }

  /** The message, prefixed with the failed stage as in kube-apiserver. */
  get explanation(): string {
    return `${this.stage} failed: ${this.message}`;
  }
}

export interface Problem {
  /** Offset in the source, in UTF-16 units. */
  readonly at: number;
  readonly message: string;
}

/** Formats the first problems of an expression. Source: cel-go common/errors.go. */
export function problemsText(source: string, problems: readonly Problem[]): string {
  const texts = problems.slice(0, CEL_LIMITS.reportedProblems).map((problem) => problemText(source, problem));
  if (problems.length > texts.length) texts.push(`${problems.length - texts.length} more errors were truncated`);
  return texts.join('\n');
}

/** `ERROR: <input>:1:3: …`, the line, and a mark below the place. */
function problemText(source: string, { at, message }: Problem): string {
  const before = source.slice(0, at);
  const line = before.split('\n').length;
  const start = before.lastIndexOf('\n') + 1;
  const column = at - start;
  const text = source.slice(start).split('\n')[0] ?? '';
  if (source === '') return `ERROR: <input>:1:0: ${message}`;
  // Non-ASCII characters get wide markers, so that the markers line up below them.
  const isWide = (character: string | undefined): boolean => character !== undefined && character > '\u007f';
  const dots = [...text.slice(0, column)].map((character) => (isWide(character) ? '\uff0e' : '.'));
  const mark = isWide(text[column]) ? '\uff3e' : '^';
  return `ERROR: <input>:${line}:${dots.length + 1}: ${message}\n | ${text}\n | ${dots.join('')}${mark}`;
}
