import { hash } from 'node:crypto';
import { BoundedMap } from '../../../base/bounded-map.ts';
import { variableTypes } from '../../api/admissionregistration/expression-rules.ts';
import { expressionTypes } from '../../api/admissionregistration/expression-types.ts';
import type { Variable } from '../../api/admissionregistration/match-resources.ts';
import { type Environment, STORED } from '../../cel/environment.ts';
import { ExpressionError } from '../../cel/errors.ts';
import { compileExpression, type Program } from '../../cel/program.ts';
import { EXTENSION_LIMITS } from './limits.ts';

/** Returns the compiled form of an expression, or why it has none. */
export type Compiler = (source: string) => Program | ExpressionError;

const { programsBytes, programBytes, programBytesPerCharacter } = EXTENSION_LIMITS;
/** By the digest of the variables, followed by the source. Large programs are kept too: every request needs them. */
const programs = new BoundedMap<Program | ExpressionError>(programsBytes, { maxEntryBytes: programsBytes });
const environments = new BoundedMap<Environment>(programsBytes / 4, { maxEntryBytes: programsBytes / 4 });

/** Returns a caching compiler for expressions that may use these variables, each with the type of its expression. */
export function compilerFor(variables: readonly Variable[]): Compiler {
  const declared = JSON.stringify(variables);
  const scope = variables.length === 0 ? ' ' : `${hash('sha256', declared, 'base64')} `;
  const environment = (): Environment =>
    environments.derive(declared, environmentOf, () => programBytes + declared.length);
  return (source) =>
    programs.derive(
      scope + source,
      (key) => compile(key.slice(scope.length), environment()),
      () => programBytes + programBytesPerCharacter * source.length,
    );
}

function environmentOf(declared: string): Environment {
  const { type } = variableTypes(JSON.parse(declared) as Variable[], { params: true, origin: STORED });
  return expressionTypes({ params: true, variables: type, patches: true, origin: STORED });
}

function compile(source: string, environment: Environment): Program | ExpressionError {
  try {
    return compileExpression(source, environment);
  } catch (error) {
    if (error instanceof ExpressionError) return error;
    throw error;
  }
}
