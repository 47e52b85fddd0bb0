import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { basename, dirname } from 'node:path';
import { utf8Text } from '../../../../base/bytes.ts';
import { pemBlocks } from '../../../../base/pem.ts';
import { readPem } from '../../../../config/files.ts';
import { UsageError } from '../../../../config/usage-error.ts';
import type { Clock, Disk, FileReader } from '../../../../io/interfaces.ts';
import { issueClient, issueServing, type KeyPair, LEAF_VALIDITY_MS } from '../../../../pki/certificate.ts';
import { createKeysInBackground, keyTypeOf } from '../../../../pki/keys.ts';
import type { Subject } from '../../../../pki/subject.ts';
import { isKeyPair, isSignedWithin } from '../../../../pki/verify.ts';
import { createDamageError, loadText, writeText } from '../checked-files.ts';
import { describeCertificate, indexRevocations, parseRevokedFile } from '../revocations.ts';
import { findCaFaults } from './authorities.ts';

/** A certificate that Keelson issues and renews. Paths omit the extensions `.crt` and `.key`. */
export interface Leaf {
  readonly path: string;
  /** The first certificate in the CA's file is the one that signs. */
  readonly caPath: string;
  /** A file with intermediate certificates to append. */
  readonly chainFile?: string;
  /** The file of the revocations that apply to it. */
  readonly revokedFile?: string;
  readonly subject: Subject;
  /** The names and addresses of a server. Absent for a client certificate. */
  readonly hosts?: readonly string[];
}

/** The result of `ensureLeaves`. */
export interface Ensured {
  readonly issued: readonly Leaf[];
  /** No certificate needs renewal between `fromMs` and `dueMs`. */
  readonly fromMs: number;
  readonly dueMs: number;
}

/**
 * Issues each certificate that is missing, unusable, or in the last tenth of its lifetime; with `isForced`, all of
 * them; with `ignoresDates`, only the missing and unusable ones. A server's key keeps its type, and has the type
 * of the CA's at first. Errors: DiskError; ExitError if a CA is damaged.
 */
export async function ensureLeaves(
  leaves: readonly Leaf[],
  { clock, disk }: { readonly clock: Pick<Clock, 'wallMs'>; readonly disk: Disk },
  { isForced = false, ignoresDates = false } = {},
): Promise<Ensured> {
  const nowMs = clock.wallMs();
  const results = await Promise.all(
    leaves.map(async (leaf) => {
      const ca = await readPair(leaf.caPath, disk);
      const chain = leaf.chainFile === undefined ? '' : utf8Text(await disk.readFile(leaf.chainFile));
      const found = await readIssued(leaf, ca, disk);
      const kept = !isForced && found?.isUsable(chain) === true && periodOf(found.certificate, ca);
      if (kept !== false && (ignoresDates || (kept.fromMs <= nowMs && nowMs < kept.dueMs)))
        return { ...kept, issued: [] };
      assertCanSign(leaf.caPath, ca);
      const { subject, hosts } = leaf;
      // The type of a server's key decides which cipher suites its clients can use.
      const keyType = keyTypeOf(found?.certificate.publicKey ?? ca.keyPem);
      const pair =
        hosts === undefined
          ? issueClient(ca, subject, nowMs)
          : issueServing(ca, subject, hosts, nowMs, await createKeysInBackground(keyType));
      await writePair(leaf.path, { ...pair, certificatePem: pair.certificatePem + chain }, disk);
      return { ...periodOf(new X509Certificate(pair.certificatePem), ca), issued: [leaf] };
    }),
  );
  return {
    issued: results.flatMap(({ issued }) => issued),
    fromMs: Math.max(...results.map(({ fromMs }) => fromMs)),
    dueMs: Math.min(...results.map(({ dueMs }) => dueMs)),
  };
}

/** Checks the CA that was read from `path`. Errors: ExitError that names the file. */
export function assertCanSign(path: string, { certificatePem, keyPem }: KeyPair): void {
  const [fault] = findCaFaults(basename(path), (name) => (name.endsWith('.key') ? keyPem : certificatePem));
  if (fault !== undefined)
    throw createDamageError(`${dirname(path)}/${fault}`, {
      text: 'a running master repairs it; otherwise restore it from a copy',
    });
}

/** Reads `path.crt` and `path.key`. Errors: DiskError. */
export async function readPair(path: string, disk: Disk): Promise<KeyPair> {
  const [certificatePem, keyPem] = await Promise.all([
    disk.readFile(`${path}.crt`).then(utf8Text),
    disk.readFile(`${path}.key`).then(utf8Text),
  ]);
  return { certificatePem, keyPem };
}

/** Writes both files. Between the two writes they do not match, and servers keep using the previous pair. */
export async function writePair(path: string, { certificatePem, keyPem }: KeyPair, disk: Disk): Promise<void> {
  await writeText(`${path}.key`, keyPem, disk);
  await writeText(`${path}.crt`, certificatePem, disk);
}

interface Issued {
  readonly certificate: X509Certificate;
  /** Reports whether it matches its key, the chain and all hosts, and is not revoked. */
  isUsable(chain: string): boolean;
}

/** Returns the certificate on disk if the CA has signed it. */
async function readIssued(
  { path, revokedFile, hosts = [] }: Leaf,
  ca: KeyPair,
  disk: Disk,
): Promise<Issued | undefined> {
  try {
    const pair = await readPair(path, disk);
    if (!isSignedWithin(pair.certificatePem, pemBlocks(ca.certificatePem)[0]?.pem ?? '')) return undefined;
    const certificate = new X509Certificate(pair.certificatePem);
    const covers = (host: string): boolean =>
      (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
    const isRevoked = indexRevocations(parseRevokedFile(revokedFile && (await loadText(revokedFile, disk))));
    const fits = isKeyPair(pair) && hosts.every(covers) && !isRevoked(describeCertificate(certificate));
    return { certificate, isUsable: (chain) => fits && pair.certificatePem.endsWith(chain) };
  } catch {
    return undefined;
  }
}

function periodOf({ validFrom, validTo }: X509Certificate, ca: KeyPair): Pick<Ensured, 'fromMs' | 'dueMs'> {
  const endMs = Date.parse(validTo);
  // No certificate outlives its CA, so renewing one that expires with the CA gains nothing.
  const endsWithCa = endMs >= Date.parse(new X509Certificate(ca.certificatePem).validTo);
  return {
    fromMs: Date.parse(validFrom),
    dueMs: endsWithCa ? Number.POSITIVE_INFINITY : endMs - LEAF_VALIDITY_MS / 10,
  };
}

/** Returns the certificate in `path.crt`. Errors: UsageError. */
export function certificateAt(path: string, files: FileReader): X509Certificate {
  const pem = readPem(`${path}.crt`, '--data-dir', files);
  try {
    return new X509Certificate(pem);
  } catch {
    throw new UsageError(`--data-dir: ${path}.crt is not a certificate`);
  }
}
