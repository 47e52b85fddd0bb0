/** The credentials with which both servers are tried. They stay in memory. */
import { tokensIn } from '../../../apiserver/authn/token-file.ts';
import { readPem, readText } from '../../../config/files.ts';
import type { Identity } from '../../../kube-client/access.ts';
import { createCa, issueClient, type KeyPair } from '../../../pki/certificate.ts';
import type { Subject } from '../../../pki/subject.ts';
import { ADOPT_LIMITS } from '../limits.ts';
import type { Manifest } from '../manifests.ts';
import type { Report } from './report.ts';
import { CHECKER, describeAnswer, isSuccess, onBoth, type Pair, type Server } from './servers.ts';

type Flags = Manifest['flags'];

/** Credentials by the last part of their findings' names. */
export type Identities = ReadonlyMap<string, Identity>;

/** The identity of an authenticating proxy. */
export const FRONT_PROXY = 'front-proxy';

/** The certificates and keys of kubeadm's CAs. */
interface CaFiles {
  readonly authorities: Partial<Record<`${'ca' | 'store-ca'}.${'crt' | 'key'}`, string>>;
}

const caOf = ({ authorities }: CaFiles, name: 'ca' | 'store-ca'): KeyPair => ({
  certificatePem: authorities[`${name}.crt`] ?? '',
  keyPem: authorities[`${name}.key`] ?? '',
});

const issue = (ca: KeyPair, subject: Subject): Identity => {
  const { certificatePem: cert, keyPem: key } = issueClient(ca, subject, Date.now());
  return { cert, key };
};

/** Returns the administrator's certificate with which the comparison reads and updates. */
export const issueChecker = (pki: CaFiles): Identity =>
  issue(caOf(pki, 'ca'), { commonName: CHECKER, organizations: ['system:masters'] });

/** Returns no credentials, and a certificate of each CA that is at hand. Errors: UsageError. */
export function listCertificates(
  flags: Flags,
  { pki, node }: { readonly pki: CaFiles; readonly node: string },
): Identities {
  const ca = caOf(pki, 'ca');
  const user = { commonName: `${CHECKER}:user` };
  const found = new Map<string, Identity>([
    ['anonymous', {}],
    ['user', issue(ca, user)],
    ['kubelet', issue(ca, { commonName: `system:node:${node}`, organizations: ['system:nodes'] })],
    ['foreign-ca', issue(createCa('foreign', Date.now()), user)],
  ]);
  if ('store-ca.key' in pki.authorities) found.set('etcd-ca', issue(caOf(pki, 'store-ca'), user));
  const header = flags.get('requestheader-username-headers')?.split(',')[0] ?? 'X-Remote-User';
  for (const [name, certFlag, keyFlag] of [
    [FRONT_PROXY, 'proxy-client-cert-file', 'proxy-client-key-file'],
    ['etcd-client', 'etcd-certfile', 'etcd-keyfile'],
    ['kubelet-client', 'kubelet-client-certificate', 'kubelet-client-key'],
  ] as const) {
    const [cert, key] = [certFlag, keyFlag].map(
      (flag) => flags.has(flag) && readPem(flags.get(flag) ?? '', `--${flag}`),
    );
    // Every certificate names a user in the header, which only a proxy may do.
    if (cert && key) found.set(name, { cert, key, headers: { [header]: `${CHECKER}:proxied` } });
  }
  return found;
}

/** Returns a service account's token from each server, a bootstrap token, and those of the file. Errors: UsageError. */
export async function listTokens(servers: Pair, flags: Flags, report: Report): Promise<Identities> {
  const found = new Map<string, Identity>([['wrong-token', { token: 'keelson-adoption-check' }]]);
  const issued = await onBoth(servers, (server) =>
    server.review<{ status: { token?: string } }>('/api/v1/namespaces/default/serviceaccounts/default/token', {
      expirationSeconds: ADOPT_LIMITS.tokenSeconds,
    }),
  );
  for (const [name, answer] of [
    ['service-account', issued.real],
    ['service-account-from-keelson', issued.own],
  ] as const) {
    const token = isSuccess(answer) ? answer.body.status?.token : undefined;
    const why = `the request for a token of default/default gives ${describeAnswer(answer)}`;
    if (token) found.set(name, { token });
    else if (isSuccess(issued.real) && !isSuccess(answer)) report.differ(`api/${name}`, why);
    else report.skip(`api/${name}`, why);
  }
  const token = await findBootstrapToken(servers.real);
  if (token !== undefined) found.set('bootstrap-token', { token });
  const path = flags.get('token-auth-file');
  const listed = path ? tokensIn(readText(path, '--token-auth-file'), path) : [];
  for (const { line, token } of listed.slice(0, ADOPT_LIMITS.fileTokens)) found.set(`token-file:${line}`, { token });
  if (listed.length > ADOPT_LIMITS.fileTokens)
    report.skip('api/token-file', `only the first ${ADOPT_LIMITS.fileTokens} of ${listed.length} tokens were tried`);
  return found;
}

async function findBootstrapToken(server: Server): Promise<string | undefined> {
  const { body } = await server.ask<{ items: { data?: Record<string, string> }[] }>({
    path: '/api/v1/namespaces/kube-system/secrets?limit=1&fieldSelector=type%3Dbootstrap.kubernetes.io%2Ftoken',
  });
  const data = body.items?.[0]?.data;
  return data && ['token-id', 'token-secret'].map((key) => Buffer.from(data[key] ?? '', 'base64')).join('.');
}
