import { createFailure } from '../../../config/usage-error.ts';
import { BACKDATE_MS } from '../../../pki/certificate.ts';
import { certificatesIn } from '../../../pki/root-ca.ts';
import { newestMs } from '../state/keys/fingerprints.ts';
import type { ClientCertificate } from '../state/revocations.ts';

const NODE_USER = 'system:node:';
const MAX_NAMED = 10;

/**
 * Fails if a node has only client certificates from before the newest CA in `caPem`. The certificates of a deleted
 * node stay recorded, so `exists` decides. Errors: ExitError.
 */
export async function assertNodesRenewed(
  certificates: readonly Pick<ClientCertificate, 'user' | 'issuedMs'>[],
  { caPem, exists }: { readonly caPem: string; exists(node: string): Promise<boolean> },
): Promise<void> {
  const rotatedMs = newestMs(certificatesIn(caPem)) + BACKDATE_MS;
  const users = new Set(certificates.map(({ user }) => user).filter((user) => user.startsWith(NODE_USER)));
  for (const { user, issuedMs } of certificates) if (issuedMs >= rotatedMs) users.delete(user);
  const stale: string[] = [];
  for (const name of [...users].map((user) => user.slice(NODE_USER.length)).sort())
    if (stale.length <= MAX_NAMED && (await exists(name))) stale.push(name);
  if (stale.length === 0) return;
  const names = stale.slice(0, MAX_NAMED).join(', ') + (stale.length > MAX_NAMED ? ' and others' : '');
  throw createFailure(
    `these nodes have no certificate of the new CA, and would be locked out: ${names}. Give them new credentials (docs/operating/certificates.md)`,
  );
}
