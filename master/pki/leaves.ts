import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { issueClient, issueServing, type KeyPair, LEAF_VALIDITY_MS } from '../../apiserver/pki/certificate.ts';
import { writePrivate } from '../../apiserver/pki/store.ts';
import type { Subject } from '../../apiserver/pki/subject.ts';

/** A certificate that Keelson issues and renews. Paths omit the extensions `.crt` and `.key`. */
export interface Leaf {
  readonly path: string;
  /** The first certificate in the CA's file is the one that signs. */
  readonly caPath: string;
  /** A file with intermediate certificates to append. */
  readonly chainFile?: string;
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
 * them. Errors: file system errors.
 */
export async function ensureLeaves(
  leaves: readonly Leaf[],
  { nowMs = Date.now(), isForced = false } = {},
): Promise<Ensured> {
  const results = await Promise.all(
    leaves.map(async (leaf) => {
      const ca = await readPair(leaf.caPath);
      const found = isForced ? undefined : await usable(leaf, ca);
      const kept = found !== undefined && periodOf(found, ca);
      if (kept !== false && kept.fromMs <= nowMs && nowMs < kept.dueMs) return { ...kept, issued: [] };
      const { subject, hosts } = leaf;
      const pair = hosts === undefined ? issueClient(ca, subject, nowMs) : issueServing(ca, subject, hosts, nowMs);
      const chain = leaf.chainFile === undefined ? '' : await readFile(leaf.chainFile, 'utf8');
      await writePair(leaf.path, { ...pair, certificatePem: pair.certificatePem + chain });
      return { ...periodOf(new X509Certificate(pair.certificatePem), ca), issued: [leaf] };
    }),
  );
  return {
    issued: results.flatMap(({ issued }) => issued),
    fromMs: Math.max(...results.map(({ fromMs }) => fromMs)),
    dueMs: Math.min(...results.map(({ dueMs }) => dueMs)),
  };
}

/** Reads `path.crt` and `path.key`. Errors: file system errors. */
export async function readPair(path: string): Promise<KeyPair> {
  const [certificatePem, keyPem] = await Promise.all([
    readFile(`${path}.crt`, 'utf8'),
    readFile(`${path}.key`, 'utf8'),
  ]);
  return { certificatePem, keyPem };
}

/** Writes both files. Between the two writes they do not match, and servers keep using the previous pair. */
export async function writePair(path: string, { certificatePem, keyPem }: KeyPair): Promise<void> {
  await writePrivate(`${path}.key`, keyPem);
  await writePrivate(`${path}.crt`, certificatePem);
}

/** Returns the certificate on disk if it matches its key, its CA and all hosts. */
async function usable({ path, hosts = [] }: Leaf, ca: KeyPair): Promise<X509Certificate | undefined> {
  try {
    const { certificatePem, keyPem } = await readPair(path);
    const certificate = new X509Certificate(certificatePem);
    const covers = (host: string): boolean =>
      (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
    const isSigned = certificate.verify(new X509Certificate(ca.certificatePem).publicKey);
    const fits = isSigned && certificate.checkPrivateKey(createPrivateKey(keyPem)) && hosts.every(covers);
    return fits ? certificate : undefined;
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
