import type { ProcedureName } from '../life/procedures.ts';
import type { ScriptName } from '../life/scripts.ts';
import type { ProfileName } from '../profiles/names.ts';

/** One change of one compiled file. */
export interface Edit {
  /** The file's path relative to the compiled tree. */
  readonly file: string;
  /** Occurs exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

/** A known bug, as edits to compiled files. It is never shipped. */
export interface Mutation {
  readonly name: string;
  /** Where the bug has occurred in practice, or which rule it breaks. */
  readonly story: string;
  /** The edits that plant the bug. There are several if more than one guard prevents it. */
  readonly edits: readonly Edit[];
  /** The profile in which the bug is hunted; `mixed` when no special one is needed. */
  readonly profile: ProfileName;
  /** The procedures with which a life reaches the bug. Lives are slow, so the hunt draws only their faults and timing. */
  readonly procedures?: readonly ProcedureName[];
  /** The script that reaches the bug, instead of procedures, or the steps of a sequence. */
  readonly script?: ScriptName | `install${string}`;
}

/** A mutation of one place. */
export function planted(name: string, of: { readonly story: string; readonly profile?: ProfileName } & Edit): Mutation {
  const { story, profile = 'mixed', file, find, replace } = of;
  return { name, story, profile, edits: [{ file, find, replace }] };
}

/** Returns a function that creates the mutations of a group, which are hunted in simulated lives. */
export const plantedInLife =
  (group: string) =>
  (name: string, bug: Pick<Mutation, 'story' | 'procedures' | 'script'> & Edit): Mutation => ({
    ...planted(`${group}-${name}`, { ...bug, profile: 'life' }),
    ...(bug.procedures && { procedures: bug.procedures }),
    ...(bug.script && { script: bug.script }),
  });
