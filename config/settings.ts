import { accepts, type Mode, type ScopedSetting, type Table, type ValuesOf } from './setting.ts';
import { APISERVER_SETTINGS } from './table/apiserver.ts';
import { MASTER_SETTINGS } from './table/master.ts';
import { MEMBER_SETTINGS } from './table/member.ts';
import { UP_SETTINGS } from './table/up.ts';
import { type Texts, Values } from './values.ts';

// Where both halves have a setting of the same name, a mode that runs both uses the API server's row.
const ROWS = { ...MASTER_SETTINGS, ...UP_SETTINGS, ...MEMBER_SETTINGS, ...APISERVER_SETTINGS };

export type SettingValues = ValuesOf<typeof ROWS>;
/** The name of any setting, or of one with values of type `V`. */
export type SettingName<V = unknown> = {
  [Name in keyof SettingValues]: SettingValues[Name] extends V ? Name : never;
}[keyof SettingValues];

/** The names of the settings with one of these scopes. */
export type NameIn<Scope> = {
  [Name in SettingName]: (typeof ROWS)[Name] extends { readonly scope: Scope } ? Name : never;
}[SettingName];

/** The table of all settings. */
export const SETTINGS: Readonly<Record<SettingName, ScopedSetting>> = ROWS;

/** The parsed settings of one mode. */
export type Settings = Values<SettingValues, Mode>;
export type SettingsJson = ReturnType<Settings['toJSON']>;

export const Settings = {
  /** Returns a mode's settings with the given flags. Errors: UsageError. */
  of: (mode: Mode, flags: Texts = {}): Settings => Settings.fromJSON({ mode, entries: {} }).withTexts(flags),
  /** Reverses `toJSON`. */
  fromJSON: ({ mode, entries }: SettingsJson): Settings => new Values(rowsOf(mode), mode, entries),
};

/** Returns the names of the settings that satisfy a condition. */
export function settingNames(isWanted: (row: ScopedSetting) => boolean): readonly SettingName[] {
  return (Object.keys(SETTINGS) as SettingName[]).filter((name) => isWanted(SETTINGS[name]));
}

/** Returns the settings that a mode takes as input. */
export function tableOf(mode: Mode): Table {
  return Object.fromEntries(Object.entries(rowsOf(mode)).filter(([, row]) => accepts(mode, row)));
}

const rowsOf = (mode: Mode): Table => (mode === 'member' ? MEMBER_SETTINGS : SETTINGS);
