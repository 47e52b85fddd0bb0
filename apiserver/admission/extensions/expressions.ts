import type { Pacer } from '../../../io/pacer.ts';
import type { Variable } from '../../api/admissionregistration/match-resources.ts';
import type { Authorizer } from '../../authz/authorizer.ts';
import { CostExceeded, EvaluationError, ExpressionError } from '../../cel/errors.ts';
import {
  type AccessAttributes,
  type AccessDecision,
  CheckBuilder,
  DecisionPending,
} from '../../cel/library/authorization.ts';
import { CEL_LIMITS } from '../../cel/limits.ts';
import { Budget, type Program } from '../../cel/program.ts';
import { DYN } from '../../cel/types.ts';
import { LazyMap, type Value, valueFrom } from '../../cel/values.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { joined } from '../object-of.ts';
import type { AdmissionRequest } from '../plugin.ts';
import { requestNamespace } from './matching.ts';
import { type Compiler, compilerFor } from './programs.ts';

/** The values of the names that expressions use. */
export type Variables = Record<string, Value | undefined>;

/** Returns the variables `object`, `oldObject`, `request` and `authorizer`. */
export function requestVariables(request: AdmissionRequest, fields: KubeObject, authorizer: Authorizer): Variables {
  const { object = null, oldObject = null, uid: _, ...rest } = fields;
  const asked = authorizerOf(request, authorizer);
  const { definition, subresource } = request;
  const namespace = requestNamespace(request);
  const resource = { group: definition.group, resource: definition.plural, subresource, namespace, name: request.name };
  return {
    object: valueFrom(object, DYN),
    oldObject: valueFrom(oldObject, DYN),
    request: valueFrom(rest, DYN),
    authorizer: asked,
    'authorizer.requestResource': asked.with(resource, 'ResourceCheck'),
  };
}

/** Returns an authorizer that caches decisions, because an expression is evaluated again when a decision arrives. */
function authorizerOf({ context }: AdmissionRequest, authorizer: Authorizer): CheckBuilder {
  const decisions = new Map<string, AccessDecision>();
  return new CheckBuilder((access) => {
    const key = JSON.stringify(access);
    const known = decisions.get(key);
    if (known !== undefined) return known;
    const asked = authorizer.authorize(attributesOf(access, context.user)).then(
      ({ decision, reason }) => decisions.set(key, { allowed: decision === 'allow', reason }),
      (error: unknown) => decisions.set(key, { allowed: false, reason: '', error: String(error) }),
    );
    throw new DecisionPending(asked);
  });
}

function attributesOf(
  access: AccessAttributes,
  user: AdmissionRequest['context']['user'],
): Parameters<Authorizer['authorize']>[0] {
  const { serviceAccount: account, path = '', fieldSelector, labelSelector } = access;
  const groups = (namespace: string) => ['system:serviceaccounts', `system:serviceaccounts:${namespace}`];
  const name = account === undefined ? '' : `system:serviceaccount:${account.namespace}:${account.name}`;
  return {
    user: account === undefined ? user : { name, uid: '', groups: groups(account.namespace), extra: {} },
    verb: access.verb,
    resourceRequest: path === '',
    namespace: access.namespace ?? '',
    group: access.group ?? '',
    version: '*',
    resource: access.resource ?? '',
    subresource: access.subresource ?? '',
    name: access.name ?? '',
    path,
    ...(fieldSelector === undefined ? {} : { fieldSelector }),
    ...(labelSelector === undefined ? {} : { labelSelector }),
  };
}

/** The expressions of one evaluation have together cost more than its budget. */
export class OutOfBudget extends Error {
  override readonly name = 'OutOfBudget';
  constructor() {
    super('validation failed due to running out of cost budget, no further validation rules will be run');
  }
}

/**
 * Evaluates expressions about one request within one cost budget. A policy's variables are evaluated when an expression
 * first reads them. Source: apiserver pkg/admission/plugin/cel.
 */
export class Evaluation {
  readonly #values: Variables;
  readonly #declared: readonly Variable[];
  readonly #compile: Compiler;
  readonly #budget: Budget;
  readonly #pacer: Pacer | undefined;

  constructor(
    values: Variables,
    pacer: Pacer | undefined,
    declared: readonly Variable[] = [],
    budget: number = CEL_LIMITS.objectCost,
  ) {
    this.#pacer = pacer;
    this.#declared = declared;
    this.#compile = compilerFor(declared);
    this.#budget = new Budget(budget);
    const variables = new LazyMap(declared.map((one) => [one.name, () => this.#variable(one)]));
    this.#values = { ...values, variables };
  }

  /** Returns an evaluation of the same request with a budget of its own. */
  withBudget(cost: number): Evaluation {
    return new Evaluation(this.#values, this.#pacer, this.#declared, cost);
  }

  /** Returns the value of an expression, or its error. Errors: OutOfBudget. */
  async resultOf(source: string): Promise<Value | EvaluationError> {
    const program = this.#compile(source);
    if (program instanceof ExpressionError) return new EvaluationError(`compilation error: ${program.explanation}`);
    for (;;) {
      if (this.#pacer?.isDue()) await this.#pacer.pause();
      try {
        const result = this.#run(program);
        if (!(result instanceof Error)) return result;
        return new EvaluationError(`expression '${source}' resulted in error: ${result.message}`);
      } catch (error) {
        if (!(error instanceof DecisionPending)) throw error;
        await error.decided;
      }
    }
  }

  /**
   * Reports whether all match conditions hold. A false one decides even when others fail. Conditions have a smaller
   * budget, and no `namespaceObject`. Errors: EvaluationError, OutOfBudget.
   */
  async allHold(conditions: readonly { readonly expression: string }[]): Promise<boolean> {
    if (conditions.length === 0) return true;
    const values = { ...this.#values, namespaceObject: null };
    const evaluation = new Evaluation(values, this.#pacer, this.#declared, CEL_LIMITS.matchConditionsCost);
    const errors: string[] = [];
    for (const { expression } of conditions) {
      const result = await evaluation.resultOf(expression);
      if (result === false) return false;
      if (result instanceof EvaluationError) errors.push(result.message);
    }
    if (errors.length > 0) throw new EvaluationError(joined(errors) ?? '');
    return true;
  }

  #variable({ name, expression }: Variable): Value | EvaluationError {
    const program = this.#compile(expression);
    const subject = `composited variable "${name}" fails to`;
    if (program instanceof ExpressionError) return new EvaluationError(`${subject} compile: ${program.explanation}`);
    const result = this.#run(program);
    return result instanceof Error ? new EvaluationError(`${subject} evaluate: ${result.message}`) : result;
  }

  /** A run that is interrupted to wait for the authorizer is repeated, so it is not charged. */
  #run(program: Program): Value | EvaluationError | CostExceeded {
    const meter = new Budget(0);
    let result: Value | EvaluationError | CostExceeded;
    try {
      result = program.run(this.#values, meter);
    } catch (error) {
      if (!(error instanceof EvaluationError || error instanceof CostExceeded)) throw error;
      result = error;
    }
    this.#budget.spend(-meter.left);
    if (this.#budget.left < 0) throw new OutOfBudget();
    return result;
  }
}
