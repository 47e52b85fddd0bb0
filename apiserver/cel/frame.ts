import { CostExceeded } from './errors.ts';
import type { Value } from './values.ts';

/** The variables and the accumulated cost of one evaluation. */
export interface Frame {
  readonly variables: Readonly<Record<string, Value | undefined>>;
  readonly locals: Value[];
  cost: number;
  readonly limit: number;
}

/** A compiled part of an expression. */
export type Run = (frame: Frame) => Value;

export function spend(frame: Frame, cost: number): void {
  frame.cost += cost;
  if (frame.cost > frame.limit) throw new CostExceeded();
}
