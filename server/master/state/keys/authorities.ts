import { hash } from 'node:crypto';
import { join } from 'node:path';
import { createCa, crossSign, type KeyPair } from '../../../../pki/certificate.ts';
import { type KeyType, keyTypeOf } from '../../../../pki/keys.ts';
import { createServiceAccountKey } from '../../../../pki/store.ts';
import { isKeyOfBundle, isKeyPair, isSignedWithin } from '../../../../pki/verify.ts';
import {
  type Advice,
  createDamageError,
  parseChecked,
  readTextIfAny,
  writeChecked,
  writeText,
} from '../checked-files.ts';
import type { MasterMachine, PkiFolder } from '../directory.ts';
import { createSealKey } from './sealing.ts';

/** The store has its own CA, so that no Kubernetes user can access it. */
const CAS = ['ca', 'store-ca', 'front-proxy-ca'] as const;

/** The files that all masters share. Each master issues all its other files from them. */
export const SHARED_FILES = [
  // Each `.crt` contains all trusted CAs. The first one signs, with the `.key`.
  ...CAS.flatMap((name) => [`${name}.crt`, `${name}.key`] as const),
  // During a rotation, the new CA signed by the old one; otherwise empty.
  'ca-chain.crt',
  // The key that signs service-account tokens, and all keys that verify them.
  'sa.key',
  'sa.pub',
  // During a rotation, opens its later stages in the store.
  'seal.key',
] as const;

/** The shared files that list what is trusted, beginning with what signs. */
export const BUNDLES = [...CAS.map((name) => `${name}.crt` as const), 'sa.pub' as const];

/** The subject that `rotationStages` gives to a CA. */
export const ROTATED_SUBJECT = /^CN=keelson-ca-\d+$/;

/** The text of each shared file. */
export type Authorities = Readonly<Record<(typeof SHARED_FILES)[number], string>>;

/**
 * Creates the authorities of a new cluster. `suffix` distinguishes their names from those of the authorities that they
 * replace. `typeOf` returns the type of the key in a file.
 */
export function createAuthorities(
  nowMs: number,
  { suffix = '', typeOf }: { readonly suffix?: string; readonly typeOf?: (file: keyof Authorities) => KeyType } = {},
): Authorities {
  const { serviceAccountKeyPem, serviceAccountPublicPem } = createServiceAccountKey(typeOf?.('sa.key'));
  const cas = CAS.flatMap((name) => {
    const { certificatePem, keyPem } = createCa(`keelson-${name}${suffix}`, nowMs, typeOf?.(`${name}.key`));
    return [
      [`${name}.crt`, certificatePem],
      [`${name}.key`, keyPem],
    ];
  });
  return {
    ...Object.fromEntries(cas),
    'ca-chain.crt': '',
    'sa.key': serviceAccountKeyPem,
    'sa.pub': serviceAccountPublicPem,
    'seal.key': createSealKey(),
  };
}

/** The keys to which a rotation leads. */
export interface RotationTarget {
  /** The type of new keys. Default: each key keeps its type. */
  readonly keyType?: KeyType | undefined;
  /** Existing keys, instead of new ones. */
  readonly next?: Authorities | undefined;
}

/**
 * Returns the three stages that lead from `old` to new authorities: both are trusted and the old ones sign; both are
 * trusted and the new ones sign; only the new ones exist. Masters at adjacent stages accept each other. The first two
 * stages have the rotation's `sealKey`.
 */
export function rotationStages(
  old: Authorities,
  { nowMs, sealKey, ...target }: RotationTarget & { readonly nowMs: number; readonly sealKey: string },
): readonly Authorities[] {
  const next =
    target.next ??
    createAuthorities(nowMs, {
      suffix: `-${Math.floor(nowMs / 1000)}`,
      typeOf: (file) => target.keyType ?? keyTypeOf(old[file]),
    });
  const trusting = (signer: Authorities, other: Authorities): Authorities => {
    const joined = Object.fromEntries(BUNDLES.map((name) => [name, signer[name] + other[name]]));
    return { ...signer, ...joined, 'seal.key': sealKey };
  };
  const caOf = (files: Authorities): KeyPair => ({ certificatePem: files['ca.crt'], keyPem: files['ca.key'] });
  return [
    trusting(old, next),
    { ...trusting(next, old), 'ca-chain.crt': crossSign(caOf(old), caOf(next), nowMs) },
    next,
  ];
}

/** Returns a hash that identifies the authorities without revealing them. */
export const digestOf = (authorities: Authorities): string =>
  hash('sha256', JSON.stringify(SHARED_FILES.map((name) => authorities[name])));

/** A second copy of the shared files. It is written only for keys that are known to be the cluster's. */
export const SPARE_FILE = 'spare.json';
/** All shared files, while they are being replaced. */
const PENDING_FILE = 'pending.json';
/** All files in `pki/` that have shared keys. */
export const KEY_FILES = [...SHARED_FILES, SPARE_FILE, PENDING_FILE];

/** Each stage of a rotation changes at least five files. A spare that more than this many contradict is outdated. */
const MAX_DIFFERING = 2;

/** The remedy for shared files that a master cannot repair. */
export const REPLACE_PKI: Advice = {
  action: 'replace-pki',
  text: 'replace the whole folder with pki/ of another master, or with your newest copy',
};

/** The keys in a directory. */
export interface StoredKeys {
  readonly authorities: Authorities;
  /** Identifies the cluster across its rotations. */
  readonly origin?: string | undefined;
}

/** Returns the text of a file in `pki/`, or undefined if it is missing. */
export type ReadKeyFile = (name: string) => string | undefined;

type WritablePki = PkiFolder & Pick<MasterMachine, 'disk'>;

/** Reads the shared files, and takes damaged ones from the spare. Errors: UsageError; ExitError that names a file. */
export const readAuthorities = (folder: PkiFolder): Authorities => readKeys(folder).authorities;

/** Like `readAuthorities`. `hasSpare` reports whether they are those of the spare. */
export const readKeys = (folder: PkiFolder): StoredKeys & { readonly hasSpare: boolean } =>
  chooseKeys(folder.pki, readFolder(folder));

function readFolder({ pki, files }: PkiFolder): ReadKeyFile {
  const texts = new Map(KEY_FILES.map((name) => [name, readTextIfAny(join(pki, name), files)]));
  return (name) => texts.get(name);
}

function chooseKeys(pki: string, read: ReadKeyFile): ReturnType<typeof readKeys> {
  const spare = parseChecked<Partial<StoredKeys>>(read(SPARE_FILE));
  const origin = spare?.origin;
  const kept = spare?.authorities;
  const pending = parseChecked<Authorities>(read(PENDING_FILE));
  if (pending !== undefined) return { authorities: pending, origin, hasSpare: false };
  if (
    kept !== undefined &&
    SHARED_FILES.filter((name) => read(name) && read(name) !== kept[name]).length <= MAX_DIFFERING
  )
    return { authorities: kept, origin, hasSpare: true };
  const [fault] = findKeyFaults(read);
  if (fault !== undefined) throw createDamageError(`${pki}/${fault}`, REPLACE_PKI);
  const authorities = Object.fromEntries(SHARED_FILES.map((name) => [name, read(name)])) as Authorities;
  return { authorities, hasSpare: false };
}

/** Checks the shared files against each other, and returns the faults. Each begins with the name of a file. */
export function findKeyFaults(read: ReadKeyFile): readonly string[] {
  const missing = SHARED_FILES.filter((name) => read(name) === undefined);
  if (missing.length > 0) return missing.map((name) => `${name} is missing`);
  const text = (name: string): string => read(name) ?? '';
  const chain = text('ca-chain.crt');
  return [
    ...CAS.flatMap((name) => findCaFaults(name, text)),
    ...(chain === '' || isSignedWithin(chain, text('ca.crt')) ? [] : ['ca-chain.crt does not fit ca.crt']),
    ...(isKeyOfBundle(text('sa.key'), text('sa.pub')) ? [] : ['sa.key does not fit sa.pub']),
    ...(/^[0-9a-f]{64}\n$/.test(text('seal.key')) ? [] : ['seal.key is not a key']),
  ];
}

/** Checks the files `name.crt` and `name.key` of a CA, and returns the faults. */
export function findCaFaults(name: string, text: (name: string) => string): readonly string[] {
  const certificatePem = text(`${name}.crt`);
  const keyPem = text(`${name}.key`);
  if (!isKeyPair({ certificatePem, keyPem })) return [`${name}.key does not fit ${name}.crt`];
  return isSignedWithin(certificatePem, certificatePem) ? [] : [`${name}.crt is damaged`];
}

/** Reports whether a directory has any of the shared files. Errors: UsageError. */
export const hasAuthorities = ({ pki, files }: PkiFolder): boolean =>
  KEY_FILES.some((name) => readTextIfAny(join(pki, name), files) !== undefined);

/** Writes all shared files, unless the directory has some already. Errors: DiskError. */
export async function placeAuthorities(folder: WritablePki, make: () => Authorities): Promise<void> {
  await folder.disk.makeDirectory(folder.pki);
  if (!hasAuthorities(folder)) await replaceAuthorities(folder, make());
}

/** Replaces the shared files. If this is interrupted, `finishReplacing` completes it. Errors: DiskError. */
export async function replaceAuthorities(folder: WritablePki, authorities: Authorities): Promise<void> {
  await writeChecked(join(folder.pki, PENDING_FILE), authorities, folder.disk);
  await finishReplacing(folder);
}

/**
 * Completes a replacement of the shared files, if one has begun, and repairs them from the spare. Returns the files that
 * it has written. Errors: DiskError; ExitError that names a file.
 */
export async function finishReplacing(folder: WritablePki): Promise<readonly string[]> {
  const { disk } = folder;
  const read = readFolder(folder);
  const keys = chooseKeys(folder.pki, read);
  const differing = SHARED_FILES.filter((name) => read(name) !== keys.authorities[name]);
  await Promise.all(differing.map((name) => writeText(join(folder.pki, name), keys.authorities[name], disk)));
  if (parseChecked(read(PENDING_FILE)) !== undefined) await writeSpare(folder, keys);
  if (read(PENDING_FILE) !== undefined) {
    await disk.remove(join(folder.pki, PENDING_FILE));
    await disk.syncDirectory(folder.pki);
  }
  return differing.map((name) => join(folder.pki, name));
}

/** Writes the spare, and reports whether it differed. Errors: DiskError. */
export const writeSpare = ({ pki, disk }: WritablePki, { origin, authorities }: StoredKeys): Promise<boolean> =>
  writeChecked(join(pki, SPARE_FILE), { origin, authorities }, disk);

/** Reads `seal.key`. Errors: as for `readAuthorities`. */
export const readSealKey = (folder: PkiFolder): string => readAuthorities(folder)['seal.key'];
