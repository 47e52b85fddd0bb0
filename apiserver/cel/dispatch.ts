import { overloadsOf } from './environment.ts';
import { EvaluationError } from './errors.ts';
import { fits, type Overload } from './functions.ts';
import { List, typeNameOf, type Value } from './values.ts';

/** Operators and functions that cel-go resolves by the values alone, whatever types the checker has found. */
const BY_VALUE = new Set('_+_ _-_ _*_ _/_ _%_ -_ _<_ _<=_ _>_ _>=_ size matches sort'.split(' '));
/** Functions whose error for wrong arguments does not name them. */
const UNNAMED = new Set('!_ @in contains startsWith endsWith matches'.split(' '));
/** Types that answer any function with an error that does not name it. */
const RECEIVERS = ['string', 'google.protobuf.Timestamp', 'google.protobuf.Duration'];

/**
 * Returns a function that calls the overload that fits its arguments. Even a checked type proves nothing, since data
 * may be null and dynamic values fit everywhere. Errors: EvaluationError.
 */
export function dispatcherOf(name: string, checked: readonly Overload[]): (args: readonly Value[]) => Value {
  const isFixed = checked.length === 1 && !BY_VALUE.has(name);
  const others = isFixed ? [] : (overloadsOf(name) ?? []);
  return (args) => {
    const isFitting = ({ params }: Overload): boolean =>
      params.length === args.length && params.every((param, i) => fits(param, args[i] ?? null));
    const form = checked.find(isFitting) ?? others.find(isFitting) ?? takingAnyList(checked, args);
    if (form === undefined) throw new EvaluationError(unfit(name, args));
    return form.run(...args);
  };
}

/** These two check the items of their list themselves. */
const takingAnyList = (forms: readonly Overload[], args: readonly Value[]): Overload | undefined =>
  args.length === 1 && args[0] instanceof List
    ? forms.find(({ name }) => name === 'sort' || name === 'flatten')
    : undefined;

function unfit(name: string, args: readonly Value[]): string {
  if (UNNAMED.has(name)) return 'no such overload';
  if (!BY_VALUE.has(name)) return `no such overload: ${name}(${args.map(typeNameOf).join(', ')})`;
  const [first = null] = args;
  const isKnown = overloadsOf(name)?.some(({ params: [param] }) => param !== undefined && fits(param, first));
  return isKnown || RECEIVERS.includes(typeNameOf(first)) ? 'no such overload' : `no such overload: ${name}`;
}
