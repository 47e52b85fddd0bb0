import { X509Certificate } from 'node:crypto';
import { type KubeconfigFile, parseKubeconfig, readPem } from '../../../apiserver/webhooks/kubeconfig-entries.ts';
import { pemBlocks } from '../../../base/pem.ts';
import { readBytes, readText } from '../../../config/files.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { FileReader } from '../../../io/interfaces.ts';
import { pemText } from '../../../io/user-text.ts';
import { isSignedWithin } from '../../../pki/verify.ts';
import { type ClientCertificate, describeCertificate } from '../state/revocations.ts';

const WHAT = 'the certificate';
/** A DER sequence with two bytes of length, as every certificate begins. */
const DER_START = Buffer.of(0x30, 0x82);

/** Returns the one client certificate of the CAs `cas` in a kubeconfig, PEM or DER file. Errors: UsageError. */
export function readCertificateFile(path: string, cas: string, files: FileReader): ClientCertificate {
  const unreadable: unknown[] = [];
  const texts = textsOf(path, files, (error) => unreadable.push(error));
  const [own, ...more] = [...new Set(pemBlocks(texts.join('\n')).map(({ pem }) => pem))]
    .filter((pem) => isSignedWithin(pem, cas))
    .map((pem) => new X509Certificate(pem))
    .filter(({ ca }) => !ca)
    .map(describeCertificate);
  if (own === undefined && unreadable.length > 0) throw unreadable[0];
  if (own === undefined)
    throw new UsageError(
      `found no client certificate of this cluster's CA in ${path}; it may have a token, be redacted, or be of a replaced CA. Nothing was revoked`,
    );
  if (more.length === 0) return own;
  const listed = [own, ...more].map(({ serial, user }) => `${serial} of ${JSON.stringify(user)}`);
  throw new UsageError(`${path} contains several certificates; name one serial number: ${listed.join(', ')}`);
}

/**
 * Returns the file's text, or the certificates of all users of a kubeconfig. No plugin runs, and no key is read. A file
 * that it names may be that of a long-gone cluster, so a failure to read one is only reported to `onUnreadable`.
 */
function textsOf(path: string, files: FileReader, onUnreadable: (error: unknown) => void): readonly string[] {
  const bytes = readBytes(path, WHAT, files);
  if (bytes.subarray(0, 2).equals(DER_START))
    return [
      `-----BEGIN CERTIFICATE-----\n${bytes.toString('base64').replace(/.{64}(?=.)/g, '$&\n')}\n-----END CERTIFICATE-----\n`,
    ];
  const text = pemText(bytes);
  const names = /client-certificate(?:-data)?["']?\s*:/;
  if (!names.test(text.includes('-----BEGIN ') ? text : readText(path, WHAT, files))) return [text];
  const file: KubeconfigFile = {
    path,
    text: readText(path, WHAT, files),
    readFile: (named) => readBytes(named, WHAT, files),
    createError: (problem) => new UsageError(`${path}: ${problem}. Nothing was revoked`),
  };
  return parseKubeconfig([file]).user.flatMap((user) => {
    try {
      return [readPem(user, 'client-certificate')];
    } catch (error) {
      onUnreadable(error);
      return [];
    }
  });
}
