import { X509Certificate } from 'node:crypto';
import type { Logger } from './log.ts';

/** Logs a warning if the first certificate of a PEM text is expired or not yet valid, because clients reject it. */
export function warnOfDates(pem: string, logger: Logger, fields: Readonly<Record<string, string>>): void {
  const { validFrom, validTo, subject } = new X509Certificate(pem);
  const nowMs = Date.now();
  if (Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo)) return;
  logger.warn(
    { ...fields, subject, notBefore: validFrom, notAfter: validTo },
    "this server's certificate has expired or is not valid yet: clients reject it. Replace the file; no restart is needed",
  );
}
