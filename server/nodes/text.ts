import { printableProse } from '../../base/printable.ts';

const MAX_NAMES = 8;
const MAX_QUOTED_CHARS = 400;

/** Returns the first names, and the number of the others. */
export function listNames(names: readonly string[]): string {
  const more = names.length - MAX_NAMES;
  return names.slice(0, MAX_NAMES).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/** Returns another program's error as one line, without the IDs that change with each attempt. Its end has the cause. */
export function abridge(error: string): string {
  const line = printableProse(
    error.replace(/rpc error: code = \w+ desc = | \\*"[0-9a-f]{64}\\*"|(?<=\/)[0-9a-f]{64}\//g, '').trim(),
  );
  const half = MAX_QUOTED_CHARS / 2;
  return line.length <= MAX_QUOTED_CHARS ? line : `${line.slice(0, half)} … ${line.slice(-half)}`;
}
