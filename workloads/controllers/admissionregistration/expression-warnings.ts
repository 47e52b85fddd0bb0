import { policyTypes } from '../../../apiserver/api/admissionregistration/policy-rules.ts';
import type {
  ExpressionWarning,
  ValidatingAdmissionPolicySpec,
} from '../../../apiserver/api/admissionregistration/validating-admission-policy.ts';
import type { Environment } from '../../../apiserver/cel/environment.ts';
import { ExpressionError } from '../../../apiserver/cel/errors.ts';
import { compileExpression } from '../../../apiserver/cel/program.ts';
import { typeOfKind } from '../../../apiserver/cel/schema-types.ts';
import type { Discovery, ServedKind } from '../../../apiserver/controller-api/api-client.ts';
import type { Features } from '../../../apiserver/scheme/features.ts';
import { servedShape } from '../../../apiserver/scheme/served-shapes.ts';
import { matchedKinds } from './matched-kinds.ts';

/** The variables of a policy's expressions when it validates objects of one kind. */
interface KindTypes {
  readonly kind: ServedKind;
  readonly environment: Environment;
}

/**
 * Type-checks a policy's validations against the kinds that it matches, and returns the warnings. Source: apiserver
 * pkg/admission/plugin/policy/validating/typechecking.go.
 */
export function expressionWarnings(
  spec: ValidatingAdmissionPolicySpec,
  discovery: Discovery,
  features?: Features,
): readonly ExpressionWarning[] {
  const typeOf = ({ schema, kind }: ServedKind) => typeOfKind(servedShape(schema, features), kind);
  const params = paramKindOf(spec, discovery);
  const known = params === undefined ? {} : { params: typeOf(params) };
  const types = matchedKinds(spec.matchConstraints?.resourceRules ?? [], discovery).map((kind) => ({
    kind,
    environment: policyTypes(spec, { ...known, object: typeOf(kind), origin: {} }),
  }));
  return (spec.validations ?? []).flatMap(({ expression, messageExpression = '' }, i) => [
    ...warningOf(expression, `spec.validations[${i}].expression`, types),
    ...(messageExpression === ''
      ? []
      : warningOf(messageExpression, `spec.validations[${i}].messageExpression`, types)),
  ]);
}

/** Returns undefined if there are no parameters, or their kind is unknown. */
function paramKindOf({ paramKind }: ValidatingAdmissionPolicySpec, discovery: Discovery): ServedKind | undefined {
  if (paramKind === undefined) return undefined;
  const [version = '', group = ''] = (paramKind.apiVersion ?? '').split('/').reverse();
  return discovery.lookupKind(group, version, paramKind.kind ?? '');
}

/** Returns one warning for the expression, with a paragraph for each kind that it does not fit. */
function warningOf(expression: string, fieldRef: string, types: readonly KindTypes[]): readonly ExpressionWarning[] {
  const paragraphs = types.flatMap(({ kind: { group, version, kind }, environment }) => {
    const problem = problemOf(expression, environment);
    return problem === undefined ? [] : [`${group}/${version}, Kind=${kind}: ${problem}\n`];
  });
  return paragraphs.length === 0 ? [] : [{ fieldRef, warning: paragraphs.join('\n') }];
}

function problemOf(expression: string, environment: Environment): string | undefined {
  try {
    compileExpression(expression, environment);
    return undefined;
  } catch (error) {
    if (error instanceof ExpressionError) return error.message;
    throw error;
  }
}
