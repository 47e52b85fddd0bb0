import { BACKDATE_MS } from '../../../pki/certificate.ts';
import { certificatesIn } from '../../../pki/root-ca.ts';
import { newestMs } from '../state/keys/fingerprints.ts';
import type { ClientCertificate } from '../state/revocations.ts';

const NODE_USER = 'system:node:';
const MAX_NAMED = 10;

interface Clients {
  /** The old CA and the new one. */
  readonly caPem: string;
  /** The certificates of a deleted node stay recorded, so this decides. */
  nodeExists(name: string): Promise<boolean>;
  /** Reports whether the lockout of a user who is not a node counts. */
  countsUser(name: string): boolean;
}

/** Returns a clause for the nodes, and one for the other users, that have certificates of only the old CA. */
export async function findLockouts(
  certificates: readonly Pick<ClientCertificate, 'user' | 'issuedMs'>[],
  { caPem, nodeExists, countsUser }: Clients,
): Promise<readonly string[]> {
  const cas = certificatesIn(caPem);
  const rotatedMs = newestMs(cas) + BACKDATE_MS;
  // An earlier rotation has ended the certificates from before the old CA.
  const oldestMs = Math.min(...cas.map(({ validFrom }) => Date.parse(validFrom)));
  const stale = new Set(certificates.filter(({ issuedMs }) => issuedMs >= oldestMs).map(({ user }) => user));
  for (const { user, issuedMs } of certificates) if (issuedMs >= rotatedMs) stale.delete(user);
  const found = { nodes: [] as string[], users: [] as string[] };
  for (const user of [...stale].sort()) {
    const node = user.startsWith(NODE_USER) ? user.slice(NODE_USER.length) : undefined;
    if (node === undefined && countsUser(user)) found.users.push(user);
    if (node !== undefined && found.nodes.length <= MAX_NAMED && (await nodeExists(node))) found.nodes.push(node);
  }
  return Object.entries(found).flatMap(([what, names]) => {
    const listed = names.slice(0, MAX_NAMED).join(', ') + (names.length > MAX_NAMED ? ' and others' : '');
    return names.length === 0
      ? []
      : `these ${what} have no certificate of the new CA, and would be locked out: ${listed}. Give them new credentials (docs/security/certificates.md)`;
  });
}
