import { EvaluationError } from '../errors.ts';
import { overload, type WrittenOverload } from '../functions.ts';
import type { Opaque } from '../values.ts';

/** The access that an expression checks with the authorizer. Source: apiserver pkg/cel/library/authz.go. */
export interface AccessAttributes {
  /** The service account to check. Defaults to the user of the request. */
  readonly serviceAccount?: { readonly namespace: string; readonly name: string };
  readonly path?: string;
  readonly group?: string;
  readonly resource?: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
  readonly verb: string;
}

export interface AccessDecision {
  readonly allowed: boolean;
  readonly reason: string;
  readonly error?: string;
}

/** Thrown when there is no decision yet: the expression is run again when `decided` resolves. */
export class DecisionPending extends Error {
  override readonly name = 'DecisionPending';
  readonly decided: Promise<unknown>;
  constructor(decided: Promise<unknown>) {
    super('the authorizer was asked');
    this.decided = decided;
  }
}

/** Collects the attributes of a check step by step: `authorizer.group('apps').resource('deployments').check('get')`. */
export class CheckBuilder implements Opaque {
  readonly typeName: string;
  readonly attributes: Omit<AccessAttributes, 'verb'>;
  readonly ask: (attributes: AccessAttributes) => AccessDecision;
  constructor(
    ask: (attributes: AccessAttributes) => AccessDecision,
    attributes: Omit<AccessAttributes, 'verb'> = {},
    step = 'Authorizer',
  ) {
    this.typeName = `kubernetes.authorization.${step}`;
    this.ask = ask;
    this.attributes = attributes;
  }
  with(part: Omit<AccessAttributes, 'verb'>, step: string): CheckBuilder {
    return new CheckBuilder(this.ask, { ...this.attributes, ...part }, step);
  }
  equals(other: CheckBuilder): boolean {
    return JSON.stringify(this.attributes) === JSON.stringify(other.attributes);
  }
}

class Decision implements Opaque {
  readonly typeName = 'kubernetes.authorization.Decision';
  readonly result: AccessDecision;
  constructor(result: AccessDecision) {
    this.result = result;
  }
  equals(other: Decision): boolean {
    return JSON.stringify(this.result) === JSON.stringify(other.result);
  }
}

function withPath(builder: CheckBuilder, path: string): CheckBuilder {
  if (path.trim() === '') throw new EvaluationError('path must not be empty');
  return builder.with({ path }, 'PathCheck');
}

const check = (builder: CheckBuilder, verb: string): Decision =>
  new Decision(builder.ask({ ...builder.attributes, verb }));

export const AUTHORIZATION: readonly WrittenOverload[] = [
  overload('Authorizer->path(string): PathCheck', withPath),
  overload('Authorizer->group(string): GroupCheck', (builder: CheckBuilder, group: string) =>
    builder.with({ group }, 'GroupCheck'),
  ),
  overload(
    'Authorizer->serviceAccount(string, string): Authorizer',
    (builder: CheckBuilder, namespace: string, name: string) =>
      builder.with({ serviceAccount: { namespace, name } }, 'Authorizer'),
  ),
  overload('GroupCheck->resource(string): ResourceCheck', (builder: CheckBuilder, resource: string) =>
    builder.with({ resource }, 'ResourceCheck'),
  ),
  ...(['subresource', 'namespace', 'name', 'fieldSelector', 'labelSelector'] as const).map((part) =>
    overload(`ResourceCheck->${part}(string): ResourceCheck`, (builder: CheckBuilder, value: string) =>
      builder.with({ [part]: value }, 'ResourceCheck'),
    ),
  ),
  overload('PathCheck->check(string): Decision', check),
  overload('ResourceCheck->check(string): Decision', check),
  overload('Decision->allowed(): bool', ({ result }: Decision) => result.allowed),
  overload('Decision->reason(): string', ({ result }: Decision) => result.reason),
  overload('Decision->errored(): bool', ({ result }: Decision) => result.error !== undefined),
  overload('Decision->error(): string', ({ result }: Decision) => result.error ?? ''),
];
