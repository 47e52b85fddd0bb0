import type { Operation } from '../checkers/operation.ts';

/** The sequential specification of an object. States are immutable. */
export interface Model<State, Input, Output> {
  readonly initial: State;
  /**
   * Returns the state after `input` produced `output`, or undefined if that is impossible in `state`. An undefined
   * `output` is unknown and matches every response.
   */
  step(state: State, input: Input, output: Output | undefined): State | undefined;
  /** Returns a string that is equal exactly for equal states. */
  keyOf(state: State): string;
  /**
   * Narrows down which operations of unknown outcome are worth trying: those that produce a value that another one
   * needs. Only for models in which every operation reads or replaces the whole state, and for histories in which no
   * value is written twice.
   */
  readonly hints?: Hints<Input, Output>;
}

export interface Hints<Input, Output> {
  /** Returns the key of the state that the operation produces. */
  makes(input: Input): string;
  /** Reports whether the operation produces the same state regardless of the previous one. */
  isBlind(input: Input): boolean;
  /** The states, by their keys, in which it could be; 'other': not in this one, but in any other. */
  wants(input: Input, output: Output | undefined): readonly string[] | 'other';
  /** Reports whether the operation leaves the state unchanged for later ones. */
  keeps(input: Input, output: Output | undefined): boolean;
}

/** Operations that concern one object, and the object. */
export interface Part<State, Input, Output> {
  readonly name: string;
  readonly model: Model<State, Input, Output>;
  readonly operations: readonly Operation<Input, Output>[];
}
