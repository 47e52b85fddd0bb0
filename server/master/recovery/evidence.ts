/** The inputs of a plan, as plain data. */

import type { Point } from '../../../backup/format/names.ts';
import type { NewestValues } from '../../../backup/read/newest-values.ts';
import type { Departure } from '../backup/departure.ts';
import { parseChecked } from '../state/checked-files.ts';
import type { Generation } from '../state/generation/generation.ts';
import { GENERATION_LIMITS } from '../state/generation/limits.ts';
import { type Authorities, findKeyFaults, type ReadKeyFile, SHARED_FILES } from '../state/keys/authorities.ts';
import { parseRevokedFile, REVOKED_FILE, type Revocation } from '../state/revocations.ts';
import { COPY_FILE, type SettingsCopy } from '../state/settings/copy.ts';
import type { KeptSettings, UncheckedArchive, Values } from '../state/settings/values.ts';
import type { Records } from '../state/store.ts';

/** The data that a generation begins with. */
export interface RestoredPoint {
  /** The revision of its last write. */
  readonly revision: number;
  /** The store's revision, which a restore may have raised already. */
  readonly storeRevision: number;
  readonly records: Records;
}

/** The intact files in one copy of `pki/`. */
export interface KeyFiles {
  /** Names the copy in a message. */
  readonly place: string;
  readonly authorities: Authorities | undefined;
  readonly revocations: readonly Revocation[];
  readonly settings: KeptSettings | undefined;
}

/** A timeline or a running master, with its newest records. */
export interface History extends Omit<NewestValues, 'damage'> {
  readonly place: string;
  readonly head: Pick<Point, 'revision'> & Partial<Point>;
  /** The oldest revision that it is known to have. */
  readonly fromRevision: number;
  readonly timeline?: { readonly number: number; readonly id: string };
  /** The archive of the timeline, if only a departure has led to it. */
  readonly movedTo?: Values;
}

/** What is known about a cluster besides the restored point. */
export interface Evidence {
  /** The local copy first, and then the newest of each timeline. */
  readonly files: readonly KeyFiles[];
  readonly histories: readonly History[];
  readonly generations: readonly Generation[];
  /** Replaced keys that open the point's records. */
  readonly sealKeys: readonly string[];
  readonly unchecked: readonly UncheckedArchive[];
  /** The URLs of the archives that were asked. */
  readonly asked: readonly string[];
  readonly departures: readonly Departure[];
  /** Why there may be writes that no history shows. */
  readonly unknown: readonly string[];
  /** Set if an archive continues after the point under a key that is not known. */
  readonly lacksKey: boolean;
  readonly warnings: readonly string[];
}

/** Returns all evidence of several sources. */
export const combine = (parts: readonly Partial<Evidence>[]): Evidence => ({
  files: parts.flatMap(({ files = [] }) => files),
  histories: parts.flatMap(({ histories = [] }) => histories).sort((a, b) => a.head.revision - b.head.revision),
  generations: parts.flatMap(({ generations = [] }) => generations),
  sealKeys: parts.flatMap(({ sealKeys = [] }) => sealKeys),
  unchecked: parts.flatMap(({ unchecked = [] }) => unchecked),
  asked: parts.flatMap(({ asked = [] }) => asked),
  departures: parts.flatMap(({ departures = [] }) => departures),
  unknown: parts.flatMap(({ unknown = [] }) => unknown),
  lacksKey: parts.some(({ lacksKey }) => lacksKey),
  warnings: parts.flatMap(({ warnings = [] }) => warnings),
});

/** Returns the IDs of all timelines, if they may be in several archives. */
export const relatedTimelinesOf = ({ histories, departures, asked }: Evidence): readonly string[] | undefined =>
  departures.length === 0 && asked.length < 2
    ? undefined
    : histories.flatMap(({ timeline }) => timeline?.id ?? []).slice(-GENERATION_LIMITS.ids);

/** Parses a copy of `pki/`. */
export function parseKeyFiles(place: string, read: ReadKeyFile): KeyFiles {
  const authorities = Object.fromEntries(SHARED_FILES.map((name) => [name, read(name)])) as Authorities;
  return {
    place,
    authorities: findKeyFaults(read).length === 0 ? authorities : undefined,
    revocations: parseRevokedFile(read(REVOKED_FILE)),
    settings: parseChecked<SettingsCopy>(read(COPY_FILE))?.settings,
  };
}

/** Returns every known key that may open a sealed record. */
export const sealKeysOf = ({ files, sealKeys }: Pick<Evidence, 'files' | 'sealKeys'>): readonly string[] => [
  ...new Set([...files.flatMap(({ authorities }) => authorities?.['seal.key'] ?? []), ...sealKeys]),
];
