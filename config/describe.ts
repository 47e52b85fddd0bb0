import { accepts, defaultOf, type Mode, type Setting, type Table } from './setting.ts';
import { placeholderOf } from './value-types.ts';

/** A row with its name. */
export type NamedSetting = Setting & { readonly name: string };

/** Returns the rows of a table with their names. */
export const namedRows = (table: Table): readonly NamedSetting[] =>
  Object.entries(table).map(([name, row]) => ({ ...row, name }));

/** Returns the settings that have an effect, by heading. */
export function groupsOf(table: Table): readonly (readonly [title: string, rows: readonly NamedSetting[]])[] {
  const rows = namedRows(table).filter(({ help }) => help !== undefined);
  const titles = [...new Set(rows.map(({ group }) => group))];
  return titles.map((title) => [title ?? 'Options', rows.filter(({ group }) => group === title)]);
}

/** Returns `--name VALUE`. */
export const usageOf = (row: NamedSetting): string => `--${row.name} ${placeholderOf(row)}`.trim();

/** Returns a mode's default as a value, which `quote` formats, or as a description; '' if there is none. */
export function describeDefault(row: Setting, mode?: Mode, quote = (value: string) => value): string {
  const { derived } = row;
  const value = defaultOf(row, mode);
  const literal = value === undefined ? undefined : quote(value);
  return (typeof derived === 'string' ? (literal ?? derived) : ((mode && derived?.[mode]) ?? literal)) ?? '';
}

/** Returns a setting's help with its default in a mode. That of `server` includes a master's where it differs. */
export function describeSetting(row: Setting, mode?: Mode): string {
  const usual = describeDefault(row, mode);
  const ofMaster = accepts('master', row) ? describeDefault(row, 'master') : 'managed';
  const notes = [usual && `default: ${usual}`, mode === 'server' && ofMaster !== usual && `master: ${ofMaster}`];
  const note = notes.filter(Boolean).join('; ');
  return `${row.help ?? ''}${note && ` (${note})`}`;
}
