import { join, relative } from 'node:path';
import { kubeconfig } from '../../kube-client/kubeconfig-writer.ts';
import { issueClient } from '../../pki/certificate.ts';
import { ADMIN } from '../../pki/store.ts';
import { recordIssued } from '../../server/master/revocation/commands.ts';
import { runAudited } from '../../server/master/state/audit/queue.ts';
import { pathsOf, readRecord } from '../../server/master/state/directory.ts';
import { writeAdminKubeconfig } from '../../server/master/state/keys/credentials.ts';
import { assertCanSign, ensureLeaves, readPair } from '../../server/master/state/keys/leaves.ts';
import { certificateAt, openInstallation } from './installation.ts';

/** A certificate as `keelson certs list` shows it. */
export interface ListedCertificate {
  /** Relative to the data directory. */
  readonly file: string;
  readonly subject: string;
  readonly issuer: string;
  readonly isCa: boolean;
  readonly expires: string;
  readonly daysLeft: number;
}

/** Lists the certificates in a data directory. Errors: UsageError. */
export function listCertificates(directory: string | undefined): readonly ListedCertificate[] {
  const { root, cas, leaves } = openInstallation(directory);
  return [...cas, ...leaves.map(({ path }) => path)].map((path) => {
    const { subject, issuer, ca, validTo } = certificateAt(path);
    return {
      file: `${relative(root, path)}.crt`,
      subject: subject.replaceAll('\n', ','),
      issuer: issuer.replaceAll('\n', ','),
      isCa: ca,
      expires: new Date(validTo).toISOString(),
      daysLeft: Math.floor((Date.parse(validTo) - Date.now()) / 86_400_000),
    };
  });
}

/** Issues all certificates but the CAs again, with new keys, and returns the files. Errors: UsageError. */
export async function rotateCertificates(directory: string | undefined): Promise<readonly string[]> {
  const installation = openInstallation(directory);
  const rotate = async (): Promise<readonly string[]> => {
    const { issued } = await ensureLeaves(installation.leaves, { isForced: true });
    await writeAdminKubeconfig(installation, installation.apiUrl);
    return [...issued.map(({ path }) => `${path}.crt`), installation.kubeconfig];
  };
  const { root } = installation;
  if (readRecord(pathsOf(root)) === undefined) return rotate();
  return runAudited(root, { verb: 'post', path: 'certificates/rotate' }, rotate);
}

/** Returns a kubeconfig with a new certificate, by default the administrator's. Errors: UsageError. */
export async function issueKubeconfig(
  directory: string | undefined,
  wanted: {
    readonly user: string | undefined;
    readonly groups: readonly string[];
    readonly server: string | undefined;
  },
): Promise<string> {
  const { root, pki, apiUrl } = openInstallation(directory);
  const ca = await readPair(join(pki, 'ca'));
  assertCanSign(join(pki, 'ca'), ca);
  const subject = wanted.user === undefined ? ADMIN : { commonName: wanted.user, organizations: wanted.groups };
  const client = issueClient(ca, subject, Date.now());
  if (readRecord(pathsOf(root)) !== undefined)
    await recordIssued(root, client.certificatePem).catch(({ message }: Error) =>
      process.stderr.write(`keelson: warning: ${message}\n`),
    );
  return kubeconfig(wanted.server ?? apiUrl, ca.certificatePem, client, subject.commonName);
}
