import { groupBy } from '../apiserver/scheme/lists.ts';
import { counted } from '../base/counted.ts';
import { PAST_LIMITS } from './limits.ts';
import type { Consequence, Consequences, Harm } from './reports.ts';

/** The wording of harms and consequences, which the server, the commands and the console share. */

/** The harms that the parameter `allow` and the flags `--allow-HARM` can permit. */
export const ALLOWABLE: readonly Harm[] = ['data-loss', 'cascade', 'rerun', 'tokens', 'empty-claims'];

/** The limit of every forecast. */
export const NOT_PREDICTED = "only Kubernetes' built-in controllers are predicted, not operators or other programs";

const WORDS: Readonly<Record<Harm, { readonly ofWrite: string; readonly ofObject: string }>> = {
  'data-loss': { ofWrite: "lose a volume's data", ofObject: 'data is lost' },
  cascade: { ofWrite: 'delete objects outside the selection', ofObject: 'outside the selection' },
  rerun: { ofWrite: 'run finished work again', ofObject: 'runs again' },
  tokens: { ofWrite: 'make a deleted token valid again', ofObject: 'is valid again' },
  'empty-claims': { ofWrite: 'start with an empty volume', ofObject: 'is empty' },
  kept: { ofWrite: 'delete an object that asks to be kept', ofObject: 'asks to be kept' },
};

/** Returns the reason for skipping a write, with the flag that allows it. */
export const harmText = (harm: Harm): string =>
  `it would ${WORDS[harm].ofWrite}${ALLOWABLE.includes(harm) ? `; --allow-${harm} allows that` : ''}`;

/** The note on a write that `--allow-rerun` has permitted. */
export const RUNS_AGAIN = 'it runs finished work again';

/** Returns one line for each group of similar consequences. Only lists of harmless, generated objects are shortened. */
export function consequenceLines({ consequences = [], hidden = 0, harms = [] }: Consequences): readonly string[] {
  const [certain, uncertain] = harms.length > 0 ? ['would delete', 'might delete'] : ['deletes', 'may delete'];
  const lineOf = (one: Consequence, names: string): string => {
    const why = one.harms.map((harm) => WORDS[harm].ofObject).join(', ');
    return `${one.isUncertain ? uncertain : certain} ${one.kind} ${names}${one.namespace && ` in ${one.namespace}`}${why && `: ${why}`}`;
  };
  const lines = [...groupBy(consequences, (one) => lineOf(one, one.group)).values()].flatMap((group) => {
    const isMinor = group.every((one) => one.isGenerated && one.harms.length === 0);
    const names = group.slice(0, isMinor ? PAST_LIMITS.listedNames : undefined).map(({ name }) => name);
    const more = group.length > names.length ? ` and ${group.length - names.length} more` : '';
    return group.slice(0, 1).map((one) => lineOf(one, names.join(', ') + more));
  });
  return hidden === 0 ? lines : [...lines, `${uncertain} ${counted(hidden, 'object')} that you may not read`];
}
