import { variableTypes } from '../../api/admissionregistration/expression-rules.ts';
import { expressionTypes } from '../../api/admissionregistration/expression-types.ts';
import type { Variable } from '../../api/admissionregistration/match-resources.ts';
import type { Environment } from '../../cel/environment.ts';
import { ExpressionError } from '../../cel/errors.ts';
import { compileExpression, type Program } from '../../cel/program.ts';
import { EXTENSION_LIMITS } from './limits.ts';

/** Returns the compiled form of an expression, or why it has none. */
export type Compiler = (source: string) => Program | ExpressionError;

const compilers = new Map<string, Compiler>();
let compiled = 0;

/** Returns a caching compiler for expressions that may use these variables, each with the type of its expression. */
export function compilerFor(variables: readonly Variable[]): Compiler {
  if (compiled >= EXTENSION_LIMITS.expressions) {
    compilers.clear();
    compiled = 0;
  }
  const key = JSON.stringify(variables);
  const compiler = compilers.get(key) ?? createCompiler(variables);
  compilers.set(key, compiler);
  return compiler;
}

function createCompiler(variables: readonly Variable[]): Compiler {
  const { type } = variableTypes(variables, { params: true });
  const environment = expressionTypes({ params: true, variables: type, patches: true });
  const programs = new Map<string, Program | ExpressionError>();
  compiled++;
  return (source) => {
    const known = programs.get(source);
    if (known !== undefined) return known;
    const program = compile(source, environment);
    programs.set(source, program);
    compiled++;
    return program;
  };
}

function compile(source: string, environment: Environment): Program | ExpressionError {
  try {
    return compileExpression(source, environment);
  } catch (error) {
    if (error instanceof ExpressionError) return error;
    throw error;
  }
}
