/** Requests and stores certificates as a kubelet would. */

import { rename, rm, symlink } from 'node:fs/promises';
import { shell } from '../base/shell-word.ts';
import { createRequest } from '../pki/certificate.ts';
import { pending, waitFor } from '../server/host/wait.ts';
import { SIGNERS } from '../workloads/controllers/certificates/requests.ts';
import { writeAtomically } from './ledger.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Print } from './model.ts';
import type { NodeApi } from './node-api.ts';
import { printedWait } from './wait.ts';

const REQUESTS = '/apis/certificates.k8s.io/v1/certificatesigningrequests';

/** Returns a certificate with its key: a serving one for `hosts`, and otherwise a client's. Errors: ExitError. */
export async function requestCertificate(
  api: NodeApi,
  { name, hosts }: { readonly name: string; readonly hosts?: readonly string[] },
  print: Print,
): Promise<string> {
  const subject = { commonName: `system:node:${name}`, organizations: ['system:nodes'] };
  const { requestPem, keyPem } = createRequest(subject, hosts);
  const spec = {
    request: btoa(requestPem),
    signerName: hosts ? SIGNERS.kubeletServing : SIGNERS.kubeletClient,
    usages: ['digital signature', hosts ? 'server auth' : 'client auth'],
  };
  type Created = { readonly metadata: { readonly name: string }; readonly status?: { readonly certificate?: string } };
  const created = await api.call<Created>('POST', REQUESTS, { metadata: { generateName: 'csr-' }, spec });
  const request = created?.metadata.name ?? '';
  let issued = '';
  const advice = `on a master, see ${shell`kubectl describe csr ${request}`}`;
  await waitFor(printedWait(print, SETUP_LIMITS.certificateMs, advice), async () => {
    issued = (await api.read<Created>(`${REQUESTS}/${request}`))?.status?.certificate ?? '';
    return issued === '' ? pending(`the certificate ${request}`) : undefined;
  });
  return atob(issued) + keyPem;
}

/** Stores a certificate, and points the link `current` at it. The kubelet renews a certificate only if that is a link. */
export async function installCertificate(current: string, text: string): Promise<void> {
  const path = current.replace('current', String(Date.now()));
  const link = `${current}~`;
  await writeAtomically({ path, text, mode: 0o600 });
  await rm(link, { force: true });
  await symlink(path, link);
  await rename(link, current);
}
