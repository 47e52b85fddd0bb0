import { join, relative } from 'node:path';
import { kubeconfig } from '../../kube-client/kubeconfig-writer.ts';
import { issueClient } from '../../pki/certificate.ts';
import { ADMIN } from '../../pki/store.ts';
import { nodeHost } from '../../server/host/node.ts';
import { reissueLeaves } from '../../server/master/keys/renewal.ts';
import { recordIssued } from '../../server/master/revocation/commands.ts';
import { machineAt, pathsOf, readRecord } from '../../server/master/state/directory.ts';
import { assertCanSign, certificateAt, readPair } from '../../server/master/state/keys/leaves.ts';
import { openInstallation } from './installation.ts';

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
    const { subject, issuer, ca, validTo } = certificateAt(path, nodeHost.files);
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
  return reissueLeaves(machineAt(nodeHost, installation.root), installation);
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
  const ca = await readPair(join(pki, 'ca'), nodeHost.disk);
  assertCanSign(join(pki, 'ca'), ca);
  const subject = wanted.user === undefined ? ADMIN : { commonName: wanted.user, organizations: wanted.groups };
  const client = issueClient(ca, subject, Date.now());
  if (readRecord(pathsOf(root)) !== undefined)
    await recordIssued(machineAt(nodeHost, root), client.certificatePem).catch(({ message }: Error) =>
      process.stderr.write(`keelson: warning: ${message}\n`),
    );
  return kubeconfig(wanted.server ?? apiUrl, ca.certificatePem, client, subject.commonName);
}
