import type { JSONSchemaProps } from '../../../../apiserver/api/apiextensions/crd-schema.ts';
import { CostExceeded, EvaluationError, ExpressionError } from '../../../../apiserver/cel/errors.ts';
import { numberText } from '../../../../apiserver/cel/library/numbers.ts';
import { Budget, compileExpression } from '../../../../apiserver/cel/program.ts';
import { typeOfSchema } from '../../../../apiserver/cel/schema-types.ts';
import { Duration, Timestamp, timestampText } from '../../../../apiserver/cel/times.ts';
import { DYN, typeText } from '../../../../apiserver/cel/types.ts';
import {
  isDictionary,
  List,
  Optional,
  TypeValue,
  typeNameOf,
  Uint,
  type Value,
  valueFrom,
} from '../../../../apiserver/cel/values.ts';
import { schemaOf } from '../../../../apiserver/crd/schema-of.ts';
import type { Json, JsonObject } from '../../../../apiserver/scheme/json.ts';

/** Expressions about `self`, which is dynamic if it has no schema. */
export interface Batch {
  readonly schema?: JsonObject;
  readonly self: Json;
  readonly expressions: readonly string[];
}

/** The result of an expression: a problem during compilation, an error during evaluation, or a value. */
export interface Outcome {
  readonly problem?: string;
  readonly type?: string;
  readonly estimate: number;
  readonly value?: string;
  readonly error?: string;
  readonly cost: number;
}

/** Does with Keelson what `go/cel` does with upstream's libraries. */
export function evaluateAll({ schema, self, expressions }: Batch): readonly Outcome[] {
  const declared = (schema && typeOfSchema(schemaOf(schema as JSONSchemaProps))) ?? DYN;
  const compile = (source: string) => compileExpression(source, { variables: { self: declared, oldSelf: declared } });
  return expressions.map((source) => {
    const budget = new Budget(0);
    let compiled = { estimate: 0 } as Pick<Outcome, 'type' | 'estimate'>;
    try {
      const program = compile(source);
      const estimate = schema === undefined ? 0 : compile(`[${source}\n].size() > 0`).estimate(declared);
      compiled = { type: typeText(program.type), estimate };
      const result = program.run({ self: valueFrom(self, declared), oldSelf: valueFrom(self, declared) }, budget);
      return { ...compiled, value: show(result), cost: Math.abs(budget.left) };
    } catch (error) {
      if (error instanceof ExpressionError) return { problem: error.message, estimate: 0, cost: 0 };
      if (!(error instanceof EvaluationError || error instanceof CostExceeded))
        throw new Error(source, { cause: error });
      return { ...compiled, error: error.message, cost: Math.abs(budget.left) };
    }
  });
}

function show(value: Value): string {
  if (typeof value === 'boolean' || typeof value === 'bigint') return String(value);
  if (typeof value === 'string') return `'${value}'`;
  if (typeof value === 'number') return `double(${numberText(value)})`;
  if (value instanceof Uint) return `${value.value}u`;
  if (value instanceof Uint8Array) return `bytes(${Buffer.from(value).toString('hex')})`;
  if (value instanceof Duration) return `duration(${value.nanos})`;
  if (value instanceof Timestamp) return `timestamp(${timestampText(new Timestamp(value.nanos))})`;
  if (value instanceof TypeValue) return `type(${value.name})`;
  if (value instanceof Optional) return value.value === undefined ? 'none' : `optional(${show(value.value)})`;
  if (value instanceof List) return `[${value.values().map(show).join(', ')}]`;
  if (!isDictionary(value)) return typeNameOf(value);
  const entries = value.keys().flatMap((key) => {
    const entry = value.get(key);
    return entry === undefined ? [] : [`${show(key)}: ${show(entry)}`];
  });
  return `{${entries.sort().join(', ')}}`;
}
