import { join } from 'node:path';
import { type Advice, parseChecked, readChecked, readTextIfAny } from '../checked-files.ts';
import type { MasterRecord, PkiFolder } from '../directory.ts';
import type { ClusterSettings } from './values.ts';

/** A master's copy of the cluster's settings. It is stored with the keys, so that an encrypted archive has it. */
export interface SettingsCopy {
  /** `shared` and `encrypts` are the only fields in a copy of release 0.2.0. */
  readonly shared: MasterRecord['shared'];
  readonly encrypts: boolean;
  readonly settings?: ClusterSettings | undefined;
}

export const COPY_FILE = 'cluster.json';

/** The remedy for a copy that the store cannot replace. */
export const REPLACE_COPY: Advice = {
  action: 'replace-pki',
  text: 'copy it from another master, or from your newest copy of pki/',
};

/** Returns the copy, or undefined if there is none. Errors: UsageError; ExitError if it is damaged. */
export const readCopy = ({ pki, files }: PkiFolder): SettingsCopy | undefined =>
  readChecked(join(pki, COPY_FILE), REPLACE_COPY, files);

/** Returns the copy, or undefined if it is missing or damaged. Errors: UsageError. */
export const readIntactCopy = ({ pki, files }: PkiFolder): SettingsCopy | undefined =>
  parseChecked(readTextIfAny(join(pki, COPY_FILE), files));

/** Returns the copy for a start. A voter's store has the settings too, so it needs none. Errors: as for `readCopy`. */
export const readStartCopy = (machine: PkiFolder, { state }: Pick<MasterRecord, 'state'>): SettingsCopy | undefined =>
  state === 'member' ? readIntactCopy(machine) : readCopy(machine);
