/** Gives the kubelet the cluster's current CAs, and a certificate of the one that signs. */

import { messageOf } from '../../base/error-message.ts';
import { pemBlocks } from '../../base/pem.ts';
import { createFailure } from '../../config/usage-error.ts';
import { isSignedWithin } from '../../pki/verify.ts';
import { nodeHost } from '../../server/host/node.ts';
import { mastersTrust } from '../../server/master/membership/client.ts';
import { GREETING_PATH, type Greeting } from '../../server/master/membership/protocol.ts';
import { readAuthorities } from '../../server/master/state/keys/authorities.ts';
import { createNodeToken, MASTER } from '../join-commands.ts';
import { installCertificate, requestCertificate } from '../kubelet-certificate.ts';
import { editFile, writeAtomically } from '../ledger.ts';
import type { Print } from '../model.ts';
import { connect, connectAsKubelet, type NodeApi } from '../node-api.ts';
import { BALANCER, NODE } from '../places.ts';
import { execute } from '../program.ts';
import { readIfAny } from '../read.ts';
import { findTokensCluster } from '../survey.ts';
import { rejectToken } from '../token.ts';
import type { UpdateRequest } from './request.ts';

const NEEDS_TOKEN = "add --token-file with a worker's token from sudo keelson setup join-commands";

/** The state of the kubelet's credentials. */
export interface Credentials {
  /** The cluster's CAs, of which the first signs. */
  readonly caPem: string;
  readonly hasNewCas: boolean;
  readonly certificate: 'current' | 'outdated' | 'rejected';
}

/** Compares the kubelet's credentials with the cluster's CAs, and changes nothing. Errors: ExitError. */
export async function inspectCredentials(request: UpdateRequest): Promise<Credentials> {
  const caPem = await readCas(request);
  const blocksOf = (text = '') => pemBlocks(text).map(({ pem }) => pem);
  const hasNewCas = blocksOf(caPem).join() !== blocksOf(readIfAny(NODE.ca)).join();
  const [own = ''] = blocksOf(readIfAny(NODE.certificate));
  if (own === '' || (await connectAsKubelet(caPem).send('GET', '/api')).status === 401)
    return { caPem, hasNewCas, certificate: 'rejected' };
  return { caPem, hasNewCas, certificate: isSignedWithin(own, blocksOf(caPem)[0] ?? '') ? 'current' : 'outdated' };
}

/** Replaces them, and restarts the kubelet. The old ones stay until the new ones exist. Errors: ExitError. */
export async function renewCredentials(request: UpdateRequest, found: Credentials, print: Print): Promise<void> {
  const { caPem, certificate } = found;
  if (certificate !== 'current') {
    const api = certificate === 'rejected' ? await connectWithToken(request, caPem) : connectAsKubelet(caPem);
    await installCertificate(NODE.certificate, await requestCertificate(api, request, print));
  }
  await editFile({ path: NODE.kubeconfig, pattern: /(?<=certificate-authority-data: )\S+/, text: btoa(caPem) });
  await writeAtomically({ path: NODE.ca, text: caPem, mode: 0o644 });
  await execute(['systemctl', 'restart', 'kubelet'], 'kubelet');
}

/**
 * Returns the cluster's current CAs. A worker trusts new CAs only from a master that its present ones or the token
 * verify.
 */
async function readCas({ role, update: { token } }: UpdateRequest): Promise<string> {
  if (role === 'master') return readAuthorities(MASTER)['ca.crt'];
  const target = token && { host: nodeHost, urls: [`https://${BALANCER}`], token, onWaiting: () => undefined };
  const trusted = target === undefined ? readIfAny(NODE.ca) : (await findTokensCluster(target)).caPem;
  const greeting = await connect(mastersTrust(trusted ?? ''))
    .read<Greeting>(GREETING_PATH)
    .catch((cause) => {
      throw createFailure(`cannot verify the masters: ${messageOf(cause)}; if their CAs are new, ${NEEDS_TOKEN}`);
    });
  if (greeting === undefined) throw createFailure('the balancer does not lead to a master of Keelson');
  return greeting.caPem;
}

async function connectWithToken({ role, update }: UpdateRequest, caPem: string): Promise<NodeApi> {
  const token = role === 'master' ? await createNodeToken('15m') : update.token;
  if (token === undefined) throw createFailure(`the cluster rejects this node's certificate; ${NEEDS_TOKEN}`);
  const api = connect({ ...mastersTrust(caPem), token: `${token.id}.${token.secret}` });
  if ((await api.send('GET', '/api')).status === 401) throw rejectToken('is wrong, has expired or was deleted');
  return api;
}
