import { countWork, limitWork } from '../scheme/work.ts';
import { type Checked, check } from './check.ts';
import type { Environment } from './environment.ts';
import { CostExceeded, EvaluationError, ExpressionError, problemsText } from './errors.ts';
import { estimate } from './estimate.ts';
import { compile } from './evaluate.ts';
import type { Frame, Run } from './frame.ts';
import { CEL_LIMITS } from './limits.ts';
import { parse } from './parser.ts';
import type { Node } from './syntax.ts';
import { SyntaxProblem } from './tokens.ts';
import type { Type } from './types.ts';
import { forgetKeys, type Value } from './values.ts';

/** An expression, ready to run. */
export interface Program {
  readonly source: string;
  readonly type: Type;
  readonly uses: ReadonlySet<string>;
  /** Errors: EvaluationError, CostExceeded. `spent` is called with the cost, also after a failure. */
  run(variables: Readonly<Record<string, Value | undefined>>, budget?: Budget): Value;
  /** Returns the highest possible cost for data of this type. See `CostModel`. */
  estimate(declared: Type, variable?: string): number;
}

/** The cost that several expressions may have together. */
export class Budget {
  #left: number;
  constructor(cost: number) {
    this.#left = cost;
  }
  get left(): number {
    return this.#left;
  }
  spend(cost: number): void {
    this.#left -= cost;
  }
}

/** The work of compiling one character. */
const COMPILE_WORK = 15;

/** Errors: ExpressionError, with all that is wrong, as kube-apiserver words it. */
export function compileExpression(source: string, environment: Environment): Program {
  countWork(COMPILE_WORK * (10 + Math.min(source.length, CEL_LIMITS.sourceLength)));
  const { root, checked } = analyze(source, environment);
  if (checked.problems.length > 0) throw new ExpressionError(problemsText(source, checked.problems));
  const run = prepared(root, checked);
  const isLegacy = environment.serves?.({ until: '1.37' }) ?? false;
  const ignoresGlobalMatches = environment.serves?.({ until: '1.36' }) ?? false;
  return {
    source,
    type: checked.type,
    uses: checked.uses,
    run: (variables, budget) => {
      const frame: Frame = { variables, locals: [], cost: 0, limit: CEL_LIMITS.evaluationCost };
      try {
        // kube-apiserver's costs miss some work: `x + x` doubles a value at a constant cost, and a comparison reads it all.
        return limitWork(() => run(frame), CostExceeded);
      } finally {
        forgetKeys();
        budget?.spend(frame.cost);
      }
    },
    estimate: (declared, variable) => estimate(root, checked, { declared, variable, isLegacy, ignoresGlobalMatches }),
  };
}

/** Evaluates the constant subexpressions. A failure in one of them invalidates the expression. */
function prepared(root: Node, checked: Checked): Run {
  try {
    return compile(root, checked);
  } catch (error) {
    if (error instanceof EvaluationError) throw new ExpressionError(error.message, 'program instantiation');
    throw error;
  }
}

function analyze(source: string, environment: Environment): { readonly root: Node; readonly checked: Checked } {
  try {
    const { hasBindings = false, serves } = environment;
    const isStored = environment.isStored?.(source) ?? false;
    const root = parse(source, { hasBindings, hasQuotedNames: isStored || (serves?.({ since: '1.37' }) ?? true) });
    if (!isStored) return { root, checked: check(root, environment, 'new') };
    const checked = check(root, environment, 'stored');
    return { root, checked: checked.problems.length === 0 ? checked : check(root, environment, 'lenient') };
  } catch (error) {
    if (error instanceof SyntaxProblem) throw new ExpressionError(problemsText(source, [error.problem]));
    throw error;
  }
}
