import { X509Certificate } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { nodeDisk } from '../../io/node/disk.ts';
import { createCa, LEAF_VALIDITY_MS } from '../../pki/certificate.ts';
import { ADMIN } from '../../pki/store.ts';
import { ensureLeaves, type Leaf, readPair, writePair } from '../../server/master/state/keys/leaves.ts';

/** Certificates between API servers and the store, as files. */
export interface StorePki {
  readonly ca: string;
  /** The certificate of the members. */
  readonly server: { readonly cert: string; readonly key: string };
  /**
   * The certificate of the API servers: common name `root`, the user that must exist before authentication can be
   * enabled.
   */
  readonly root: { readonly cert: string; readonly key: string };
}

/**
 * Creates or renews the store's PKI in `directory`. Its CA is separate from the API servers', so that no certificate of
 * Kubernetes opens the store. Only one process may call it at a time.
 */
export async function ensureStorePki(directory: string, host: string, nowMs: number = Date.now()): Promise<StorePki> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const ca = await readPair(join(directory, 'ca'), nodeDisk).catch(() => undefined);
  const leftMs = ca === undefined ? 0 : Date.parse(new X509Certificate(ca.certificatePem).validTo) - nowMs;
  if (leftMs <= LEAF_VALIDITY_MS / 10)
    await writePair(join(directory, 'ca'), createCa('keelson-store-ca', nowMs), nodeDisk);
  await ensureLeaves(storeLeaves(directory, host), { clock: { wallMs: () => nowMs }, disk: nodeDisk });
  const files = (name: string): StorePki['root'] => ({
    cert: join(directory, `${name}.crt`),
    key: join(directory, `${name}.key`),
  });
  return { ca: join(directory, 'ca.crt'), server: files('server'), root: files('root') };
}

/** Returns the certificates that a local cluster keeps on disk. */
export function localLeaves(dataDir: string, host: string): readonly Leaf[] {
  const admin = { path: join(dataDir, 'pki', 'admin'), caPath: join(dataDir, 'pki', 'ca'), subject: ADMIN };
  return [admin, ...storeLeaves(join(dataDir, 'store-pki'), host)];
}

function storeLeaves(directory: string, host: string): readonly Leaf[] {
  const caPath = join(directory, 'ca');
  const hosts = [...new Set(['127.0.0.1', '::1', 'localhost', host])];
  return [
    { path: join(directory, 'server'), caPath, subject: { commonName: 'keelson-member' }, hosts },
    { path: join(directory, 'root'), caPath, subject: { commonName: 'root' } },
  ];
}
