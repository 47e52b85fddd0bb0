import { CEL_LIMITS } from './limits.ts';
import { SyntaxProblem } from './tokens.ts';
import { DYN, ERROR, type Type } from './types.ts';

/** The types of an overload. */
export interface Signature {
  readonly params: readonly Type[];
  readonly result: Type;
}

const PARTS = ['element', 'key', 'value'] as const;
const NULLABLE = ['null', 'object', 'opaque', 'timestamp', 'duration', 'optional'];

/**
 * Solves the type variables of one expression, such as the element type of `[]`. A variable takes the first type that
 * it meets, and widens to `dyn`. Errors: SyntaxProblem if a type is too large. Source: cel-go checker/types.go.
 */
export class Inference {
  /** The offset at which a type that is too large is reported. */
  at = 0;
  readonly #solved = new Map<Type, Type>();
  /** The solutions of the running attempt, which are dropped if it fails. */
  readonly #pending = new Map<Type, Type>();
  #variables = 0;
  #stepsLeft = 0;

  variable(): Type {
    return { kind: 'param', name: `_var${this.#variables++}` };
  }

  /** Returns the result type of a call, or undefined if the arguments do not fit. */
  call({ params, result }: Signature, args: readonly Type[]): Type | undefined {
    if (params.length !== args.length) return undefined;
    const variables = new Map<string | undefined, Type>();
    const instance = (type: Type): Type => {
      if (type.kind !== 'param') return mapParts(type, instance);
      const variable = variables.get(type.name) ?? this.variable();
      variables.set(type.name, variable);
      return variable;
    };
    const fits = this.#attempt(() => params.every((param, i) => this.#unify(args[i] ?? DYN, instance(param))));
    return fits ? this.resolve(instance(result)) : undefined;
  }

  /** Reports whether two types are compatible, and solves their variables if they are. */
  unify(a: Type, b: Type): boolean {
    return this.#attempt(() => this.#unify(a, b));
  }

  /** Replaces each solved variable by its solution, and the others by `unsolved` if that is given. */
  resolve(root: Type, unsolved?: Type): Type {
    this.#stepsLeft = CEL_LIMITS.typeParts;
    const visit = (given: Type): Type => {
      this.#step();
      const type = this.#solution(given);
      return type.kind === 'param' ? (unsolved ?? type) : mapParts(type, visit);
    };
    return visit(root);
  }

  #attempt(unify: () => boolean): boolean {
    this.#stepsLeft = 4 * CEL_LIMITS.typeParts;
    const fits = unify();
    if (fits) for (const [variable, type] of this.#pending) this.#solved.set(variable, type);
    this.#pending.clear();
    return fits;
  }

  #unify(a: Type, b: Type): boolean {
    this.#step();
    if (a === b) return true;
    if (b.kind === 'param') return this.#solve(b, a);
    if (a.kind === 'param') return this.#solve(a, b);
    if (a.kind === 'dyn' || b.kind === 'dyn') return true;
    if (a.kind === 'null' || b.kind === 'null') return NULLABLE.includes(a.kind) && NULLABLE.includes(b.kind);
    if (a.kind !== b.kind || a.name !== b.name) return false;
    // Any two types can be compared as values.
    return a.kind === 'type' || everyPart(a, b, (one, other) => this.#unify(one, other));
  }

  #solve(variable: Type, type: Type): boolean {
    if (this.#solution(type) === variable) return true;
    const earlier = this.#known(variable);
    if (earlier !== undefined && !this.#unify(type, earlier)) return false;
    const solution = earlier === undefined ? type : moreGeneral(type, earlier);
    if (this.#contains(solution, variable)) return earlier !== undefined;
    this.#pending.set(variable, solution);
    return true;
  }

  #contains(type: Type | undefined, variable: Type): boolean {
    if (type === undefined) return false;
    this.#step();
    if (type.kind === 'param') return type === variable || this.#contains(this.#known(type), variable);
    return PARTS.some((part) => this.#contains(type[part], variable));
  }

  #known(variable: Type): Type | undefined {
    return this.#pending.get(variable) ?? this.#solved.get(variable);
  }

  #solution(type: Type): Type {
    const next = type.kind === 'param' ? this.#known(type) : undefined;
    if (next === undefined) return type;
    this.#step();
    return this.#solution(next);
  }

  #step(): void {
    if (--this.#stepsLeft < 0)
      throw new SyntaxProblem(this.at, `type size limit exceeded: ${CEL_LIMITS.typeParts}`, true);
  }
}

/** Returns the one of two compatible types that says less. */
export const moreGeneral = (a: Type, b: Type): Type => (covers(a, b) ? a : b);

function covers(a: Type, b: Type): boolean {
  if (a.kind === 'param' || (a.kind === 'dyn' && a !== ERROR)) return true;
  return a.kind === b.kind && a.name === b.name && everyPart(a, b, covers);
}

const everyPart = (a: Type, b: Type, test: (one: Type, other: Type) => boolean): boolean =>
  PARTS.every((part) => a[part] === undefined || test(a[part], b[part] ?? DYN));

function mapParts(type: Type, map: (part: Type) => Type): Type {
  const { kind, element, key, value } = type;
  if (element !== undefined) return { kind, element: map(element) };
  return key === undefined || value === undefined ? type : { kind, key: map(key), value: map(value) };
}
