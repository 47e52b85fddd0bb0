import { messageOf } from '../base/error-message.ts';
import type { ClientTls } from '../etcd-client/channel.ts';
import type { FileReader } from '../io/interfaces.ts';
import { nodeFiles } from '../io/node/files.ts';
import { pemText, userText } from '../io/user-text.ts';
import { certificatesOf, checkKeyPair, PemError, privateKeyOf } from '../pki/pem.ts';
import { isTransientFileError } from './error-class.ts';
import { UsageError } from './usage-error.ts';

/** Reads a user-edited text file. Errors: UsageError that names the flag, the file and the cause. */
export function readText(path: string, flag: string, files = nodeFiles): string {
  const read = userText(readBytes(path, flag, files));
  if ('fault' in read) throw new UsageError(`${flag}: ${path}: ${read.fault}`, flag.slice(2));
  return read.text;
}

/** Reads a file with PEM blocks; other text between them is allowed. Errors: UsageError that names the flag. */
export function readPem(path: string, flag: string, files = nodeFiles): string {
  return pemText(readBytes(path, flag, files));
}

/** Reads a binary file. Errors: UsageError that names the flag. */
export function readBytes(path: string, flag: string, files = nodeFiles): Buffer {
  try {
    return files.read(path);
  } catch (error) {
    // Drop the path from `ENOENT: no such file or directory, open '/path'`: the message already has it.
    const [reason] = messageOf(error).split(', ');
    throw new UsageError(`${flag}: cannot read ${path}: ${reason}`, {
      setting: flag.slice(2),
      isTransient: isTransientFileError(error),
      cause: error,
    });
  }
}

/** Reads the CA, the certificate and the key that three flags name; each may be absent. Errors: UsageError. */
export function readClientTls<Name extends string>(
  flags: { get(name: NoInfer<Name>): string; has(name: NoInfer<Name>): boolean; readonly files?: FileReader },
  names: { readonly ca: Name; readonly cert: Name; readonly key: Name },
): Pick<ClientTls, 'ca' | 'cert' | 'key'> {
  const read = (name: Name, part: (text: string, path: string, flag: string) => string): string =>
    part(readPem(flags.get(name), `--${name}`, flags.files), flags.get(name), `--${name}`);
  return asUsageErrors(() => {
    const ca = flags.has(names.ca) ? { ca: Buffer.from(read(names.ca, certificatesOf)) } : {};
    if (!flags.has(names.cert)) return ca;
    const pair = { certificatePem: read(names.cert, certificatesOf), keyPem: read(names.key, privateKeyOf) };
    checkKeyPair(pair, `--${names.cert} and --${names.key}`);
    return { ...ca, cert: Buffer.from(pair.certificatePem), key: Buffer.from(pair.keyPem) };
  });
}

/** Returns the result of `read`; its errors become usage errors. */
export function asUsageErrors<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof PemError) throw new UsageError(error.message);
    throw error;
  }
}
