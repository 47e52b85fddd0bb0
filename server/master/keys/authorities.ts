import { hash } from 'node:crypto';
import { join } from 'node:path';
import { utf8Bytes, utf8Text } from '../../../base/bytes.ts';
import { readBytes } from '../../../config/files.ts';
import type { Disk } from '../../../io/interfaces.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import { createCa, crossSign, type KeyPair } from '../../../pki/certificate.ts';
import { createPki, placeDirectory } from '../../../pki/store.ts';
import type { MasterPaths } from '../directory.ts';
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

/** The text of each shared file. */
export type Authorities = Readonly<Record<(typeof SHARED_FILES)[number], string>>;

/**
 * Creates the authorities of a new cluster. `suffix` distinguishes their names from those of the authorities that they
 * replace.
 */
export function createAuthorities(nowMs: number, suffix = ''): Authorities {
  const { serviceAccountKeyPem, serviceAccountPublicPem } = createPki(nowMs);
  const cas = CAS.flatMap((name) => {
    const { certificatePem, keyPem } = createCa(`keelson-${name}${suffix}`, nowMs);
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

/**
 * Returns the three stages that lead from `old` to new authorities: both are trusted and the old ones sign; both are
 * trusted and the new ones sign; only the new ones exist. Masters at adjacent stages accept each other. The first two
 * stages have the rotation's `sealKey`.
 */
export function rotationStages(
  old: Authorities,
  { nowMs, sealKey }: { readonly nowMs: number; readonly sealKey: string },
): readonly Authorities[] {
  const next = createAuthorities(nowMs, `-${Math.floor(nowMs / 1000)}`);
  const trusting = (signer: Authorities, other: Authorities): Authorities => {
    const bundles = [...CAS.map((name) => `${name}.crt` as const), 'sa.pub' as const];
    const joined = Object.fromEntries(bundles.map((name) => [name, signer[name] + other[name]]));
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

/** Writes all shared files at once, unless the directory has them already. */
export function placeAuthorities({ pki }: MasterPaths, make: () => Authorities): Promise<void> {
  return placeDirectory(pki, 'ca.crt', () => {
    const authorities = make();
    return SHARED_FILES.map((name) => [name, authorities[name]]);
  });
}

/** Reads the shared files. Errors: UsageError that names the unreadable file. */
export function readAuthorities({ pki }: MasterPaths): Authorities {
  const files = SHARED_FILES.map((name) => [name, readBytes(join(pki, name), '--data-dir').toString()]);
  return Object.fromEntries(files) as Authorities;
}

/** Reads only `seal.key`. Errors: UsageError. */
export const readSealKey = ({ pki }: MasterPaths): string => readBytes(join(pki, 'seal.key'), '--data-dir').toString();

/** Reads the shared files from `disk`. Errors: DiskError. */
export async function loadAuthorities({ pki }: MasterPaths, disk: Disk): Promise<Authorities> {
  const files = SHARED_FILES.map(async (name) => [name, utf8Text(await disk.readFile(join(pki, name)))]);
  return Object.fromEntries(await Promise.all(files)) as Authorities;
}

/** Replaces the shared files. If this is interrupted, `finishReplacing` completes it. */
export async function replaceAuthorities(paths: MasterPaths, authorities: Authorities, disk = nodeDisk): Promise<void> {
  await disk.writeFileAtomically(pendingFile(paths), utf8Bytes(JSON.stringify(authorities)));
  await finishReplacing(paths, disk);
}

/** Completes a replacement of the shared files, if one has begun. */
export async function finishReplacing(paths: MasterPaths, disk = nodeDisk): Promise<void> {
  if (!(await disk.exists(pendingFile(paths)))) return;
  const authorities = JSON.parse(utf8Text(await disk.readFile(pendingFile(paths)))) as Authorities;
  for (const name of SHARED_FILES) await disk.writeFileAtomically(join(paths.pki, name), utf8Bytes(authorities[name]));
  await disk.remove(pendingFile(paths));
}

const pendingFile = ({ pki }: MasterPaths): string => join(pki, 'pending.json');
