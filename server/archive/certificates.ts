import { existsSync, readFileSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Files } from '../../backup/files.ts';
import type { CertDirectory } from '../../config/backup-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { errnoOf } from '../../io/node/disk-error.ts';

/**
 * The archived paths: the layout, then a certificate or key directly in the directory or in one of the server's own
 * folders, or the settings that masters share.
 */
const ARCHIVED = /^(?:master|server)\/((?:pki\/|front-proxy\/)?\w[\w.-]*\.(?:crt|key|pub|pem)|cluster\.json)$/;

/** Reads the certificates and keys of a control plane. A directory that does not exist yet has none. */
export async function readCertificates({ layout, path }: CertDirectory): Promise<Files> {
  const files = new Map<string, Uint8Array>();
  for (const folder of ['', 'pki/', 'front-proxy/']) {
    const names = await readdir(join(path, folder)).catch((error: unknown) => {
      if (errnoOf(error) === 'ENOENT') return [];
      throw error;
    });
    for (const name of names.sort()) {
      const archived = `${layout}/${folder}${name}`;
      if (ARCHIVED.test(archived)) files.set(archived, await readFile(join(path, folder, name)));
    }
  }
  return files;
}

/** Returns the layout of archived files, or undefined if there are none. */
export function layoutOf(files: Files): CertDirectory['layout'] | undefined {
  const [first] = files.keys();
  if (first === undefined) return undefined;
  return first.startsWith('master/') ? 'master' : 'server';
}

/** Checks that writing the files replaces no different ones. Errors: UsageError. */
export function checkCertificates(files: Files, directory: string): void {
  for (const [path, content] of placed(files, directory)) {
    if (existsSync(path) && !readFileSync(path).equals(content))
      throw new UsageError(`${path} differs from the archived file: move it away, or choose another --cert-dir`);
  }
}

export async function writeCertificates(files: Files, directory: string): Promise<void> {
  for (const [path, content] of placed(files, directory)) {
    await nodeDisk.makeDirectory(dirname(path));
    await nodeDisk.writeFileAtomically(path, content);
  }
}

function placed(files: Files, directory: string): readonly (readonly [path: string, content: Uint8Array])[] {
  return [...files].flatMap(([archived, content]) => {
    const name = ARCHIVED.exec(archived)?.[1];
    return name === undefined ? [] : [[join(directory, name), content] as const];
  });
}
