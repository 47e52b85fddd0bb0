import { isDeepStrictEqual } from 'node:util';
import type { Release } from '../../../../apiserver/scheme/releases.ts';

/** The content of a file. `parts` are the files that it names, whose paths are replaced by markers. */
export interface SharedFile {
  readonly content: string;
  readonly parts?: readonly SharedFile[];
}

/** The value of a setting in a form that means the same on every machine. */
export type Value = string | readonly SharedFile[];

/** Values by the name of their setting. A setting that is absent has its default. */
export type Values = Readonly<Record<string, Value>>;

/** New values, with null for the default. */
export type Changes = Readonly<Record<string, Value | null>>;

/** The keys of --secrets-encryption. None is ever dropped, so that older snapshots and history stay readable. */
export interface SecretKeys {
  /** Oldest first. */
  readonly all: readonly { readonly name: string; readonly secret: string }[];
  /** The name of the key that encrypts, or '' for none. */
  readonly writing: string;
  /** Whether all Secrets have been rewritten since `writing` changed. */
  readonly isRewritten: boolean;
}

/** One version of the settings that belong to the cluster. */
export interface ClusterSettings {
  /** 0 in a cluster whose masters have not agreed on a record yet. */
  readonly version: number;
  readonly values: Values;
  /** The settings whose value comes from `keelson config`, and so outlasts the removal of a flag. */
  readonly pinned: readonly string[];
  readonly keys: SecretKeys;
  /** The release that `keelson upgrade` has left, until it has also brought the objects up to date. */
  readonly formerRelease?: Release | undefined;
  /** Set with `formerRelease` if the masters are undoing an upgrade, which they do only once. */
  readonly isReturning?: true | undefined;
  /** Set if a restore has detached the cluster from its archive, until `keelson config` changes `backup-url`. */
  readonly lostArchive?: true | undefined;
  /** The archives that could not be read when this generation began. They are here because their keys are secret. */
  readonly unchecked?: readonly UncheckedArchive[] | undefined;
}

/** An archive that may have revocations, keys or settings from after `revision`. */
export interface UncheckedArchive {
  /** Its URL and its keys. */
  readonly values: Values;
  readonly revision: number;
  readonly sinceMs: number;
  /** The newest settings that the recovery knew, with a digest of each value. Release 0.5.0 omits it. */
  readonly baseline?: { readonly version: number; readonly digests: Readonly<Record<string, string>> } | undefined;
  /** The `cluster` of the timeline that named this archive as its continuation. */
  readonly cluster?: string | undefined;
}

/** A master's copy of the newest final version that it knows. */
export interface KeptSettings extends ClusterSettings {
  /** The change that it runs. Once reported, that can become final while this master cannot read the record. */
  readonly applied?: ClusterSettings | undefined;
}

/** The settings of the cluster that one master gives itself. */
export interface Overrides {
  readonly values: Changes;
  /** Where each comes from, such as `flag` or `/etc/keelson/config.yaml line 3`. */
  readonly sources: Readonly<Record<string, string>>;
}

/** The source of a default that a master uses because it has lost a flag that all masters had. */
export const REMOVED = 'flag removed';

export const NO_KEYS: SecretKeys = { all: [], writing: '', isRewritten: true };

/** Returns what a master stores while it runs with `running`. */
export const keptSettingsOf = (current: ClusterSettings, running: ClusterSettings): KeptSettings =>
  running.version > current.version ? { ...current, applied: running } : current;

/** Returns the final version in a master's copy. */
export const withoutApplied = ({ applied: _, ...current }: KeptSettings): ClusterSettings => current;

/** Returns the entries whose names pass a test. */
export const pick = <T>(entries: Readonly<Record<string, T>>, isKept: (name: string) => boolean): Record<string, T> =>
  Object.fromEntries(Object.entries(entries).filter(([name]) => isKept(name)));

/** Returns the values after the changes. */
export const applyChanges = (values: Values, changes: Changes): Values =>
  Object.fromEntries(
    Object.entries({ ...values, ...changes }).flatMap(([name, value]) => (value === null ? [] : [[name, value]])),
  );

/** Returns the sorted names of the settings that differ. */
export const differingNames = (one: Values, other: Values): readonly string[] =>
  Object.keys({ ...one, ...other })
    .filter((name) => !isDeepStrictEqual(one[name], other[name]))
    .sort();

/** Returns the text of a setting that is not a file, or '' if it has its default. */
export function textIn(values: Values, name: string): string {
  const value = values[name];
  return typeof value === 'string' ? value : '';
}
