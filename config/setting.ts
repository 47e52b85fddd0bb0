/** The ways to run Keelson. `server` is `keelson server` without a master's management; `embedded` is startCluster. */
export type Mode = 'member' | 'apiserver' | 'server' | 'master' | 'up' | 'embedded';

/**
 * What a restore, a recovery or a resume does with a setting of the cluster.
 * - `point`: it describes the data, and goes back with it.
 * - `newest`: it keeps the newest value that is known.
 * - `detached`: it names a service that the source may still use, so a restore drops it. A recovery or resume keeps it.
 */
export type RestorePolicy = 'point' | 'newest' | 'detached';

interface TopicRules {
  readonly guardsData: boolean;
  readonly outlastsFlags: boolean;
  readonly onRestore: RestorePolicy;
}

/**
 * The subjects on which the masters of a cluster must agree. The settings of a topic depend on each other.
 * - `guardsData`: stored objects or issued tokens depend on it (server/master/settings/harm.ts).
 * - `outlastsFlags`: it stays when its flags are removed from every master, because losing it could lose data.
 */
export const TOPICS = {
  storage: { guardsData: true, outlastsFlags: true, onRestore: 'point' },
  ranges: { guardsData: true, outlastsFlags: true, onRestore: 'point' },
  network: { guardsData: true, outlastsFlags: true, onRestore: 'point' },
  issuer: { guardsData: true, outlastsFlags: true, onRestore: 'newest' },
  encryption: { guardsData: true, outlastsFlags: true, onRestore: 'point' },
  backup: { guardsData: false, outlastsFlags: true, onRestore: 'newest' },
  nodes: { guardsData: false, outlastsFlags: false, onRestore: 'newest' },
  authentication: { guardsData: false, outlastsFlags: false, onRestore: 'newest' },
  authorization: { guardsData: false, outlastsFlags: false, onRestore: 'newest' },
  admission: { guardsData: false, outlastsFlags: false, onRestore: 'newest' },
  audit: { guardsData: false, outlastsFlags: false, onRestore: 'newest' },
  /** A flag counts only when a cluster is founded (server/master/state/settings/release.ts). */
  release: { guardsData: false, outlastsFlags: true, onRestore: 'point' },
  api: { guardsData: false, outlastsFlags: false, onRestore: 'point' },
  controllers: { guardsData: false, outlastsFlags: false, onRestore: 'newest' },
  kubelets: { guardsData: false, outlastsFlags: false, onRestore: 'newest' },
} as const satisfies Record<string, TopicRules>;

export type Topic = keyof typeof TOPICS;

/** The value of each type of setting. Paths are absolute, or '' if there is none. */
export interface ValueTypes {
  readonly switch: boolean;
  readonly text: string;
  readonly integer: number;
  /** Milliseconds, written as in Go. */
  readonly duration: number;
  /** Milliseconds, which may also be written in days and weeks. */
  readonly period: number;
  readonly list: readonly string[];
  /** KEY=VALUE pairs in the given order. */
  readonly map: readonly string[];
  readonly urls: readonly string[];
  /** A file that is read. */
  readonly file: string;
  readonly files: readonly string[];
  /** A file that is written. */
  readonly output: string;
  readonly directory: string;
}

export type Value = ValueTypes[keyof ValueTypes];

/** One row of a table of settings. */
export interface Setting {
  readonly type: keyof ValueTypes;
  /** Absent for a setting that exists only so that upstream's command lines work. */
  readonly help?: string;
  /** Replaces a long `help` in a command's brief help. */
  readonly summary?: string;
  /** The placeholder in --help, if the type's own does not fit. */
  readonly value?: string;
  /** The heading under which it is listed. */
  readonly group?: string;
  readonly default?: string;
  /** Replaces `default` in some modes. */
  readonly defaults?: Readonly<Partial<Record<Mode, string>>>;
  /** Describes a default that depends on other settings or on the machine. */
  readonly derived?: string | Readonly<Partial<Record<Mode, string>>>;
  /** The modes that have it. Absent: all. */
  readonly modes?: readonly Mode[];
  /** The modes that set it themselves, and reject it as input. */
  readonly managed?: readonly Mode[];
  /** Whether the value, or the content of a file, must never be shown. */
  readonly secret?: boolean;
  /** The bounds of an integer. */
  readonly min?: number;
  readonly max?: number;
  /** The valid values of a text. */
  readonly choices?: readonly string[];
  /** Values of a path that name no file, such as `none`. */
  readonly keywords?: readonly string[];
  /** Whether URLs may be `unix://PATH`. */
  readonly allowsSockets?: boolean;
  /** Separates the items of a list if they may contain commas. */
  readonly separator?: string;
  /** Whether a repeated flag replaces a list, as in etcd, instead of adding to it. */
  readonly lastWins?: boolean;
  /** Returns the canonical form of a text. */
  readonly normalize?: (text: string) => string;
  /** The only values that Keelson implements. */
  readonly only?: readonly string[];
  /** Accepted, logged and without effect. */
  readonly ignored?: boolean;
  /** The reason for `only` or `ignored`. */
  readonly why?: string;
  /** For a deprecated name, the setting that replaces it. */
  readonly renamed?: string;
}

/** A setting of a server, as opposed to a flag of another command. */
export interface ScopedSetting extends Setting {
  /** `machine` if each master has its own value, or else the topic under which it belongs to the cluster. */
  readonly scope: 'machine' | Topic;
  /** Replaces the policy of its topic. */
  readonly onRestore?: RestorePolicy;
  /** Whether a master may override the cluster's value without a warning, because it depends on its disks. */
  readonly mayDiffer?: boolean;
  /** Whether two lists or maps with the same items are the same value. */
  readonly unordered?: boolean;
}

/** Settings by the names of their flags. */
export type Table = Readonly<Record<string, Setting>>;
export type SettingsTable = Readonly<Record<string, ScopedSetting>>;

/** The types of a table's values. Only a number without a default can be undefined. */
export type ValuesOf<T extends Table> = {
  readonly [Name in keyof T]: T[Name] extends { readonly choices: readonly (infer Choice)[] }
    ? Choice
    : T[Name] extends { readonly default: string }
      ? ValueTypes[T[Name]['type']]
      : ValueTypes[T[Name]['type']] | (ValueTypes[T[Name]['type']] extends number ? undefined : never);
};

/** The type and bounds of a TCP port. */
export const PORT = { type: 'integer', value: 'PORT', min: 0, max: 65_535 } as const;

/** Returns the rows with the properties that they have in common. */
export function section<const T extends Table>(common: Partial<Setting>, rows: T): T {
  return Object.fromEntries(Object.entries(rows).map(([name, row]) => [name, { ...common, ...row }])) as T;
}

type Unscoped = Omit<ScopedSetting, 'scope'>;

/** Returns the row of a setting of which each master has its own value. */
export const machine = <const Row extends Unscoped>(row: Row) => ({ ...row, scope: 'machine' as const });

/** Returns the row of a setting that belongs to the cluster. */
export const cluster = <Scope extends Topic, const Row extends Unscoped>(scope: Scope, row: Row) => ({ ...row, scope });

/** Like `section`, for a server's settings. Each row must come from `machine` or `cluster`. */
export const settingsSection: <const T extends SettingsTable>(common: Partial<Setting>, rows: T) => T = section;

/** Returns the row of a name that comes from input. */
export function rowOf(table: SettingsTable, name: string): ScopedSetting | undefined;
export function rowOf(table: Table, name: string): Setting | undefined;
export function rowOf(table: Table, name: string): Setting | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/** Reports whether a mode takes a setting as input. */
export const accepts = (mode: Mode, { modes, managed }: Setting): boolean =>
  modes?.includes(mode) !== false && managed?.includes(mode) !== true;

/** Returns the text of a setting's default. */
export const defaultOf = (row: Setting, mode?: Mode): string | undefined =>
  (mode && row.defaults?.[mode]) ?? row.default;
