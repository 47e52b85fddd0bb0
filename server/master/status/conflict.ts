/** The problem of two generations. Its remedy covers the members and the archive that the other one has taken over. */

import { shell } from '../../../base/shell-word.ts';
import { describeGeneration } from '../state/generation/generation.ts';
import { nameOf, type Observation } from './observation.ts';
import { type Problem, problemOf } from './problems.ts';

/** Reports whether the cluster knows of another generation. */
export const hasConflict = ({ otherGenerations = [] }: Pick<Observation, 'otherGenerations'>): boolean =>
  otherGenerations.length > 0;

/** Returns one problem for each other generation. */
export function diagnoseConflict({ generation = 1, otherGenerations = [], members }: Observation): readonly Problem[] {
  const splitOff = members.filter(({ hasSeceded }) => hasSeceded).map(nameOf);
  return otherGenerations.map(({ url, timeline, ...other }) => {
    const claim = url === undefined ? 'claims to replace it' : `accepts writes too, at ${url}`;
    const resume = 'if it has served clients or revoked credentials, also resume the masters of this one';
    // `cluster resume` knows the other generation only from the archive.
    const repeat = 'if there is nothing to resume, repeat its revocations on this one';
    const remove = (number: number): string =>
      `if not, and its backup may be deleted, run ${shell`keelson backup remove --timeline ${number}`}`;
    const steps = [
      ...(other.number < generation ? [] : [resume, ...(timeline === undefined ? [repeat] : [])]),
      ...(timeline === undefined ? [] : [remove(timeline)]),
      ...(splitOff.length === 0 ? [] : [`replace ${splitOff.join(', ')} like a lost master`]),
    ];
    const ifReal = steps.length === 0 ? '' : ` If you abandon the other: ${steps.join('; ')}.`;
    return problemOf(
      'two-generations',
      `this cluster is generation ${generation}, and ${describeGeneration(other)} ${claim}`,
      {
        actions: ['stop-other-generation', ...(timeline === undefined ? [] : (['remove-timeline'] as const))],
        remedy: `decide which one is the real cluster, stop all masters of the other, and move their data away; its writes are not carried over.${ifReal} Then restart each balancer that still serves the stopped one (docs/backup/generations.md)`,
      },
    );
  });
}
