import { shell } from '../../../base/shell-word.ts';
import type { OperatorAction } from '../../../config/error-class.ts';
import type { MasterMachine, MasterRecord } from '../state/directory.ts';

/** Returns the command that copies this master's store from the other masters. */
export const rebuildCommand = ({ root }: Pick<MasterMachine, 'root'>): string =>
  shell`keelson cluster rebuild --data-dir ${root}`;

/** Returns the remedy for a damaged or missing store, or undefined if there are other masters to rebuild it from. */
export function adviseSoleMaster(
  { root }: Pick<MasterMachine, 'root'>,
  { others }: Pick<MasterRecord, 'others'>,
): { readonly text: string; readonly action: OperatorAction } | undefined {
  if (others.length > 0) return undefined;
  return {
    text: `This is the only master, so no other has its data. Keep a copy of ${root}, and restore a backup: see docs/backup/recovery.md#everything-is-lost`,
    action: 'restore',
  };
}
