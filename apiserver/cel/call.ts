import { countWork } from '../scheme/work.ts';
import { callCost, isPricedByName, needsCostFirst } from './call-cost.ts';
import { dispatcherOf } from './dispatch.ts';
import { EvaluationError } from './errors.ts';
import { type Frame, type Run, spend } from './frame.ts';
import type { Overload } from './functions.ts';
import type { Value } from './values.ts';

/** Compiles a call of the overloads that the checker has found. A call that fails has its cost too. */
export function compileCall(forms: readonly Overload[], args: readonly Run[]): Run {
  const name = forms[0]?.name ?? '';
  const call = dispatcherOf(name, forms);
  const charge = forms.length === 1 || isPricedByName(name) ? spend : spendUnresolved;
  // A network's functions are charged for parsing their argument only if it is known to be a string.
  const priced =
    forms.length > 1 && name.startsWith('contains') ? (all: Value[]) => all.slice(0, 1) : (all: Value[]) => all;
  const isChargedFirst = needsCostFirst(name);
  const chargesFailedArguments = ['_==_', '_!=_', '!_'].includes(name);
  return (frame) => {
    const values: Value[] = [];
    let result: Value;
    try {
      for (const arg of args) values.push(arg(frame));
      if (isChargedFirst) charge(frame, callCost(name, priced(values), null));
      result = call(values);
    } catch (error) {
      const isDue = values.length === args.length ? !isChargedFirst : chargesFailedArguments;
      if (isDue && error instanceof EvaluationError) charge(frame, callCost(name, priced(values), null));
      throw error;
    }
    if (!isChargedFirst) charge(frame, callCost(name, priced(values), result));
    return result;
  };
}

/** cel-go charges one step for a call whose overload is only known at run time, so its real cost counts as work. */
export function spendUnresolved(frame: Frame, cost: number): void {
  countWork(cost);
  spend(frame, 1);
}
