/** The commands in a remedy. Each follows "run", and ends at punctuation or at the end of the text. */

import { shell } from '../../../base/shell-word.ts';

const COMMAND = /(?<=\b[Rr]un (?:sudo )?)keelson (?:'[^'\n]*'|\\'|,(?=\w)|[^,;()\n])+?(?=,(?!\w)|[;)]| \(|\.?$|\. )/gm;

/** The commands that take --endpoints in place of a master's directory. */
const CONNECTS = /^keelson (?:status|check-store|cluster remove)\b/;

/** How the operator has selected the cluster, unless it is this machine's default. */
export interface Selection {
  readonly dataDir?: string | undefined;
  /** --endpoints and the flags of the certificates, as words. */
  readonly connection?: readonly string[] | undefined;
}

/** Returns the commands that a text advises. */
export const commandsIn = (text: string): readonly string[] => text.match(COMMAND) ?? [];

/** Adds to each advised command the flags that select the cluster. */
export function completeCommands(text: string, { dataDir, connection = [] }: Selection): string {
  return text.replace(COMMAND, (command) => {
    if (command.includes(' --data-dir ') || command.startsWith('keelson setup ')) return command;
    const flags = dataDir !== undefined ? ['--data-dir', dataDir] : CONNECTS.test(command) ? connection : [];
    return flags.length === 0 ? command : `${command} ${shell`${flags}`}`;
  });
}
