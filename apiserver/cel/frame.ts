import { CostExceeded } from './errors.ts';
import type { Value } from './values.ts';

/** The variables and the accumulated cost of one evaluation. */
export interface Frame {
  readonly variables: Readonly<Record<string, Value | undefined>>;
  /** A function computes its variable when that is read. */
  readonly locals: (Value | (() => Value))[];
  /** The last field or item was read with `?`, or from an optional value. */
  isChainOptional?: boolean;
  cost: number;
  readonly limit: number;
}

/** A compiled part of an expression. */
export type Run = (frame: Frame) => Value;

export function spend(frame: Frame, cost: number): void {
  frame.cost += cost;
  if (frame.cost > frame.limit) throw new CostExceeded();
}

export function readLocal(frame: Frame, slot: number): Value {
  const local = frame.locals[slot] ?? null;
  return typeof local === 'function' ? local() : local;
}
