import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readPem } from '../../config/files.ts';
import type { TlsChoice } from '../../config/member/tls-options.ts';
import { type TlsEvent, TlsSource } from '../../io/node/tls/source.ts';
import { selfSigned } from '../../pki/certificate.ts';
import { writePrivate } from '../../pki/store.ts';
import { warnOfDates } from '../process/certificate-dates.ts';
import type { Logger } from '../process/log.ts';

/**
 * Prepares TLS for a member's client or peer side. A missing self-signed certificate is generated in the data
 * directory.
 */
export async function openTls(
  choice: TlsChoice | undefined,
  side: 'client' | 'peer',
  { dataDir, logger }: { readonly dataDir: string; readonly logger: Logger },
): Promise<TlsSource | undefined> {
  if (choice === undefined) return undefined;
  const onEvent = (event: TlsEvent): void => {
    if (event.type === 'reloaded') logger.info({ side, files: event.files }, 'certificates have been reloaded');
    else logger.warn({ side, error: event.reason }, 'new certificates cannot be used; the old ones remain in use');
  };
  if (choice.type === 'files') {
    const { certFile } = choice.settings;
    warnOfDates(readPem(certFile, 'the certificate'), logger, { side, file: certFile });
    return new TlsSource(choice.settings, onEvent);
  }
  const files = await ensureSelfSigned(join(dataDir, 'fixtures', side), choice, logger);
  // No CA has signed it, so clients cannot verify it. Like etcd's --auto-tls, it only prevents eavesdropping.
  return new TlsSource(
    { ...files, ...choice.versions, requireClientCertificate: false, trustAnyServer: true },
    onEvent,
  );
}

/**
 * Generates the certificate if it is missing. As in etcd, it has a fixed path and is reused even after it expires.
 * Source: etcd transport.SelfCert.
 */
async function ensureSelfSigned(
  folder: string,
  { hosts, validityYears }: Extract<TlsChoice, { type: 'auto' }>,
  logger: Logger,
): Promise<{ readonly certFile: string; readonly keyFile: string }> {
  const files = { certFile: join(folder, 'cert.pem'), keyFile: join(folder, 'key.pem') };
  const isThere = await Promise.all([readFile(files.certFile), readFile(files.keyFile)]).then(
    () => true,
    () => false,
  );
  if (isThere) return files;
  const { certificatePem, keyPem } = selfSigned(hosts, { nowMs: Date.now(), validityYears });
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await writePrivate(files.keyFile, keyPem);
  await writeFile(files.certFile, certificatePem, { mode: 0o644 });
  logger.warn({ path: dirname(files.certFile), years: validityYears }, 'automatically generate certificates');
  return files;
}
