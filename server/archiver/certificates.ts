import { basename, dirname, join } from 'node:path';
import type { Files } from '../../backup/files.ts';
import type { CertDirectory } from '../../config/backup-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { DiskError, type FileReader } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { isKeyPair, isSignedWithin } from '../../pki/verify.ts';
import type { Host } from '../host/host.ts';
import { parseChecked } from '../master/state/checked-files.ts';
import { type MasterPaths, pathsOf, readRecord } from '../master/state/directory.ts';
import { readKeys, SHARED_FILES } from '../master/state/keys/authorities.ts';
import { masterLeaves } from '../master/state/keys/credentials.ts';
import { REVOKED_FILE } from '../master/state/revocations.ts';
import { COPY_FILE } from '../master/state/settings/copy.ts';

/**
 * The archived paths: the layout, then a certificate or key directly in the directory or in one of the server's own
 * folders, or the settings and revocations that masters share.
 */
const ARCHIVED =
  /^(?:master|server)\/((?:pki\/|front-proxy\/)?\w[\w.-]*\.(?:crt|key|pub|pem)|(?:cluster|revoked)\.json)$/;

/** Reports whether a backup includes the file with this path, which begins with its layout. */
export const isArchived = (path: string): boolean => ARCHIVED.test(path);

/** Reads the certificates and keys of a control plane. A directory that does not exist yet has none. */
export async function readCertificates(
  { layout, path }: CertDirectory,
  host: Pick<Host, 'disk' | 'files'>,
): Promise<Files> {
  const files = new Map<string, Uint8Array>();
  for (const folder of ['', 'pki/', 'front-proxy/']) {
    const names = await host.disk.list(join(path, folder)).catch((error: unknown) => {
      if (error instanceof DiskError && error.code === 'NOT_FOUND') return [];
      throw error;
    });
    for (const name of names) {
      const archived = `${layout}/${folder}${name}`;
      if (isArchived(archived)) files.set(archived, await host.disk.readFile(join(path, folder, name)));
    }
  }
  return layout === 'master' ? withoutDamage(files, pathsOf(dirname(path), host.files)) : files;
}

/**
 * Returns a master's files as they should be. While that is unknown, it returns none, so the archive keeps the last set.
 * Errors: ExitError that names a damaged file.
 */
export function withoutDamage(files: Map<string, Uint8Array>, paths: MasterPaths): Files {
  const text = (name: string): string => Buffer.from(files.get(`master/${name}`) ?? []).toString();
  const { authorities, hasSpare } = readKeys(paths);
  const records = [COPY_FILE, ...(files.has(`master/${REVOKED_FILE}`) ? [REVOKED_FILE] : [])];
  const isConfirmed = hasSpare && records.every((name) => parseChecked(text(name)) !== undefined);
  // A founder writes those two files after its member has started, and its keys become the cluster's in any case.
  if (!isConfirmed && readRecord(paths)?.state !== 'founding') return new Map();
  for (const name of SHARED_FILES) files.set(`master/${name}`, Buffer.from(authorities[name]));
  // A restored master issues its own certificates if they are missing.
  for (const { path, caPath } of masterLeaves(paths, { apiHosts: [], storeHosts: [] })) {
    const certificatePem = text(`${basename(path)}.crt`);
    const keyPem = text(`${basename(path)}.key`);
    if (isKeyPair({ certificatePem, keyPem }) && isSignedWithin(certificatePem, text(`${basename(caPath)}.crt`)))
      continue;
    for (const extension of ['crt', 'key']) files.delete(`master/${basename(path)}.${extension}`);
  }
  return files;
}

/** Returns the layout of archived files, or undefined if there are none. */
export function layoutOf(files: Files): CertDirectory['layout'] | undefined {
  const [first] = files.keys();
  return (['master', 'server'] as const).find((layout) => first?.startsWith(`${layout}/`));
}

/** Returns why no master can be restored from an archive whose files have this layout, if that is so. */
export function findLayoutFault(layout: CertDirectory['layout'] | 'none' | undefined): string | undefined {
  if (layout === 'master') return undefined;
  return 'the archive lacks the keys of masters, which only an encrypted one has; keelson backup restore gives the store alone';
}

/** Checks that writing the files replaces no different ones. Errors: UsageError. */
export function checkCertificates(files: Files, directory: string, existing: FileReader): void {
  for (const [path, content] of placed(files, directory)) {
    if (existing.exists(path) && !existing.read(path).equals(content))
      throw new UsageError(`${path} differs from the archived file: move it away, or choose another --cert-dir`);
  }
}

/** Writes archived files durably. Errors: DiskError. */
export async function writeCertificates(files: Files, directory: string, disk = nodeDisk): Promise<void> {
  for (const [path, content] of placed(files, directory)) {
    await disk.makeDirectory(dirname(path));
    await disk.writeFileAtomically(path, content);
  }
}

function placed(files: Files, directory: string): readonly (readonly [path: string, content: Uint8Array])[] {
  return [...files].flatMap(([archived, content]) => {
    const name = ARCHIVED.exec(archived)?.[1];
    return name === undefined ? [] : [[join(directory, name), content] as const];
  });
}
