import { hash } from 'node:crypto';
import type { Facts, FileSpec, Part, Step, Task } from './model.ts';

export const run = (...argv: readonly string[]): Step => ({ type: 'run', argv });
export const write = (file: FileSpec): Step => ({ type: 'write', ...file });
export const remove = (path: string): Step => ({ type: 'remove', path });
export const edit = (path: string, pattern: RegExp, text: string): Step => ({ type: 'edit', path, pattern, text });
export const optional = (steps: readonly Step[], consequence: string): Step => ({
  type: 'optional',
  steps,
  consequence,
});
export const task = (name: Task): Step => ({ type: 'task', task: name });
export const begin = (part: Part): Step => ({ type: 'begin', part });
export const end = (part: Part): Step => ({ type: 'end', part });

/** Reports whether an update was interrupted during a part. */
export const isUnfinished = ({ record }: Pick<Facts, 'record'>, part: Part): boolean =>
  record.setup?.unfinished?.includes(part) === true;

/** Returns the command line of a download. */
export const curl = (url: string, path: string): readonly string[] => [
  'curl',
  '-fsSL',
  '--retry',
  '3',
  '--connect-timeout',
  '20',
  '--create-dirs',
  '-o',
  path,
  url,
];

/** Returns the items if the condition holds, and none otherwise. */
export const when = <T>(condition: boolean, ...items: readonly T[]): readonly T[] => (condition ? items : []);

/** Returns the hash by which the record recognizes a file's contents. */
export const hashOf = (contents: string | Uint8Array): string => hash('sha256', contents);

/** Returns whose a file is. `edited`: setup wrote it, and it has changed since. */
export function stateOf(
  { hashes, record }: Pick<Facts, 'hashes' | 'record'>,
  path: string,
): 'absent' | 'own' | 'edited' | 'foreign' {
  const found = hashes[path];
  const written = record.files[path];
  if (found === undefined) return 'absent';
  if (written === undefined) return 'foreign';
  return written.includes(found) ? 'own' : 'edited';
}

/** Reports whether setup may write or remove a file. */
export const isWritable = (facts: Pick<Facts, 'hashes' | 'record'>, path: string): boolean =>
  ['absent', 'own'].includes(stateOf(facts, path));
