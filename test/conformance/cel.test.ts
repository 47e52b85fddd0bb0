import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { equal } from '../../apiserver/cel/equality.ts';
import { EvaluationError, ExpressionError } from '../../apiserver/cel/errors.ts';
import { compileExpression } from '../../apiserver/cel/program.ts';
import { parseDuration, parseTimestamp } from '../../apiserver/cel/times.ts';
import * as types from '../../apiserver/cel/types.ts';
import { List, Table, TypeValue, Uint, type Value } from '../../apiserver/cel/values.ts';
import { clientAt } from '../kit/cluster.ts';
import { ABSENT_SUITES, OTHERWISE } from './cel-differences.ts';

/**
 * The official conformance data of CEL (npm: @bufbuild/cel-spec), for the features that Kubernetes' dialect has;
 * `cel-differences.ts` lists the rest. Protocol buffer messages are not part of the dialect.
 */

interface Suite {
  readonly name: string;
  readonly suites?: readonly Suite[];
  readonly tests?: readonly { readonly original: Case }[];
}

/** cel.expr.conformance.test.SimpleTest in JSON. */
interface Case {
  readonly name?: string;
  readonly expr: string;
  readonly value?: ValueJson;
  readonly typedResult?: { readonly result?: ValueJson };
  readonly evalError?: unknown;
  readonly typeEnv?: readonly { readonly name: string; readonly ident?: { readonly type: TypeJson } }[];
  readonly bindings?: Readonly<Record<string, { readonly value: ValueJson }>>;
}
// biome-ignore lint/suspicious/noExplicitAny: JSON of many forms, looked into by name.
type ValueJson = Readonly<Record<string, any>>;
// biome-ignore lint/suspicious/noExplicitAny: as above.
type TypeJson = Readonly<Record<string, any>>;

const MESSAGES =
  /TestAllTypes|google\.protobuf\.(?!Timestamp|Duration)|NestedEnum|GlobalEnum|TestRequired|\w+Value\s*\{/;

const path = clientAt('npm/node_modules/@bufbuild/cel-spec/dist/esm/testdata/conformance.js');
const { tests } = (await import(pathToFileURL(path).href)) as { readonly tests: Suite };

for (const suite of tests.suites ?? []) {
  if (ABSENT_SUITES.includes(suite.name)) continue;
  describe(`CEL: ${suite.name}`, () => {
    for (const one of casesOf(suite)) {
      if (MESSAGES.test(JSON.stringify(one))) continue;
      const differs = OTHERWISE.includes(one.expr);
      it(one.expr, () => assert.equal(isAsWanted(one), !differs));
    }
  });
}

function casesOf({ suites = [], tests: own = [] }: Suite): readonly Case[] {
  return [...own.map(({ original }) => original), ...suites.flatMap(casesOf)];
}

function isAsWanted(one: Case): boolean {
  const variables: Record<string, types.Type> = {};
  const data: Record<string, Value> = {};
  for (const { name, ident } of one.typeEnv ?? []) if (ident !== undefined) variables[name] = typeFrom(ident.type);
  for (const [name, binding] of Object.entries(one.bindings ?? {})) {
    data[name] = valueFrom(binding.value);
    variables[name] ??= types.DYN;
  }
  const wanted = one.value ?? one.typedResult?.result;
  try {
    const found = compileExpression(one.expr, { variables }).run(data);
    if (one.evalError !== undefined) return false;
    const value = wanted === undefined ? true : valueFrom(wanted);
    if (one.typedResult !== undefined && wanted === undefined) return true;
    return typeof found === typeof value && (equal(found, value) || (Number.isNaN(found) && Number.isNaN(value)));
  } catch (error) {
    if (error instanceof EvaluationError || error instanceof ExpressionError) return one.evalError !== undefined;
    throw error;
  }
}

function valueFrom(json: ValueJson): Value {
  const [[kind, value] = ['', null]] = Object.entries(json);
  switch (kind) {
    case 'int64Value':
      return BigInt(value);
    case 'uint64Value':
      return new Uint(BigInt(value));
    case 'doubleValue':
      return Number(value);
    case 'bytesValue':
      return new Uint8Array(Buffer.from(value, 'base64'));
    case 'typeValue':
      return new TypeValue(value);
    case 'listValue':
      return new List((value.values ?? []).map(valueFrom));
    case 'mapValue':
      return new Table(
        (value.entries ?? []).map((entry: ValueJson) => [valueFrom(entry['key']), valueFrom(entry['value'])] as const),
      );
    case 'objectValue':
      return (value['@type'].endsWith('Timestamp') ? parseTimestamp(value.value) : parseDuration(value.value)) ?? null;
    default:
      return kind === 'nullValue' ? null : value;
  }
}

const PRIMITIVES: Readonly<Record<string, types.Type>> = {
  INT64: types.INT,
  UINT64: types.UINT,
  DOUBLE: types.DOUBLE,
  BOOL: types.BOOL,
  STRING: types.STRING,
  BYTES: types.BYTES,
};

function typeFrom(json: TypeJson): types.Type {
  if (json['listType'] !== undefined) return types.listOf(typeFrom(json['listType'].elemType));
  if (json['mapType'] !== undefined)
    return types.mapOf(typeFrom(json['mapType'].keyType), typeFrom(json['mapType'].valueType));
  if (json['wellKnown'] === 'TIMESTAMP') return types.TIMESTAMP;
  if (json['wellKnown'] === 'DURATION') return types.DURATION;
  return PRIMITIVES[json['primitive']] ?? types.DYN;
}
