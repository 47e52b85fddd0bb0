import { isDeepStrictEqual } from 'node:util';
import type { Identity } from '../../../kube-client/access.ts';
import { FRONT_PROXY, type Identities } from './identities.ts';
import type { Report } from './report.ts';
import { type Answer, describeAnswer, isDefinite, listSome, onBoth, type Pair, Server } from './servers.ts';

interface User {
  readonly username?: string;
  readonly uid?: string;
  readonly groups?: readonly string[];
  readonly extra?: object;
}

/** How a server treats some credentials. */
interface Reception {
  /** Undefined unless it says who the user is. */
  readonly user: User | undefined;
  /** The responses to the review and to `PATHS`. */
  readonly answers: readonly Answer[];
}

/** The paths that may be open to anonymous users, and two that usually are not. */
const PATHS = ['/livez', '/readyz', '/healthz', '/version', '/api', '/openid/v1/jwks'];
const ANONYMOUS: User = { username: 'system:anonymous', groups: ['system:unauthenticated'] };

interface AccessOptions {
  readonly identities: Identities;
  /** The node whose kubelet is among them. */
  readonly node: string;
  /** Whether the masters take over the front proxy's CA only for their own requests, as the manual says. */
  readonly dropsFrontProxy: boolean;
  readonly report: Report;
}

/** Compares whom the API servers take each identity for, and what they let it do. */
export async function compareApiAccess(servers: Pair, options: AccessOptions): Promise<void> {
  const { identities, node, dropsFrontProxy, report } = options;
  for (const [id, identity] of identities) {
    const name = `api/${id}`;
    const { real, own } = await onBoth(servers, (server) => present(server, identity));
    const failed = real.answers.find((answer) => !isDefinite(answer));
    const difference = findDifference({ real, own });
    if (failed !== undefined) report.fail(name, `the kube-apiserver gives ${describeAnswer(failed)}`);
    else if (difference === undefined) {
      const user = id === 'anonymous' ? ANONYMOUS : real.user;
      if (user !== undefined) await comparePermissions(servers, { name: `${name}/permissions`, user, node, report });
    } else if (id === FRONT_PROXY && dropsFrontProxy && own.user === undefined)
      report.note(name, 'Keelson trusts an authenticating proxy only with the --requestheader-* flags');
    else report.differ(name, difference);
  }
}

async function present({ address }: Server, identity: Identity): Promise<Reception> {
  const server = new Server(address, identity);
  try {
    const review = await server.review<{ status: { userInfo?: User } }>(
      '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    );
    const answers: Answer[] = [review];
    for (const path of PATHS) answers.push(await server.ask({ path }));
    const user = review.body.status?.userInfo;
    return { user: user && { ...user, groups: user.groups?.toSorted() ?? [] }, answers };
  } finally {
    server.close();
  }
}

function findDifference({ real, own }: Pair<Reception>): string | undefined {
  const verdicts = ({ answers }: Reception): readonly string[] =>
    answers.map((answer) => ([0, 401, 403].includes(answer.status) ? describeAnswer(answer) : 'access'));
  const theirs = verdicts(real);
  const ours = verdicts(own);
  const index = theirs.findIndex((verdict, i) => verdict !== ours[i]);
  if (index >= 0)
    return `for ${PATHS[index - 1] ?? 'a SelfSubjectReview'}, the kube-apiserver gives ${theirs[index]}, and Keelson ${ours[index]}`;
  if (isDeepStrictEqual(real.user, own.user)) return undefined;
  const fields = (['username', 'uid', 'groups', 'extra'] as const).filter(
    (field) => !isDeepStrictEqual(real.user?.[field], own.user?.[field]),
  );
  return `Keelson gives the user ${real.user?.username} other values in: ${fields.join(', ')}`;
}

/** Returns the questions that distinguish the authorizers and the usual roles, with their descriptions. */
function listQuestions(node: string): readonly (readonly [string, object])[] {
  const targets = [
    { resource: 'secrets', namespace: 'kube-system' },
    { resource: 'pods', namespace: 'default' },
    { resource: 'configmaps', namespace: 'kube-public', name: 'cluster-info' },
    { resource: 'nodes', name: node },
    { resource: 'leases', group: 'coordination.k8s.io', namespace: 'kube-node-lease', name: node },
    { resource: 'clusterrolebindings', group: 'rbac.authorization.k8s.io' },
    { resource: 'certificatesigningrequests', group: 'certificates.k8s.io' },
  ];
  return [
    ...targets.flatMap((target) =>
      ['get', 'create', 'update', 'delete'].map(
        (verb) => [`${verb} ${target.resource}`, { resourceAttributes: { ...target, verb } }] as const,
      ),
    ),
    ['impersonate users', { resourceAttributes: { verb: 'impersonate', resource: 'users' } }],
    ['get /metrics', { nonResourceAttributes: { verb: 'get', path: '/metrics' } }],
  ];
}

async function comparePermissions(
  servers: Pair,
  { name, user, node, report }: { readonly name: string; readonly user: User } & Pick<AccessOptions, 'node' | 'report'>,
): Promise<void> {
  const { username, ...details } = user;
  const differences: string[] = [];
  for (const [text, question] of listQuestions(node)) {
    const spec = { user: username, ...details, ...question };
    const { real, own } = await onBoth(servers, (server) =>
      server.review<{ status: { allowed?: boolean } }>('/apis/authorization.k8s.io/v1/subjectaccessreviews', spec),
    );
    const theirs = real.body.status?.allowed;
    const ours = own.body.status?.allowed;
    if (theirs === undefined) return report.fail(name, `a SubjectAccessReview gives ${describeAnswer(real)}`);
    if (theirs !== ours) differences.push(`${ours ? 'may' : 'may not'} ${text}`);
  }
  if (differences.length > 0) report.differ(name, `on Keelson, ${username} ${listSome(differences)}`);
}
