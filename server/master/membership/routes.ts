import type { AuditLog } from '../../../apiserver/audit/audit-log.ts';
import { readPause } from '../../../apiserver/controller-runner/operator-pause.ts';
import type { ApiRequest } from '../../../apiserver/handlers/api-request.ts';
import { bytesReply, type Reply, textReply } from '../../../apiserver/handlers/reply.ts';
import { pemBlocks } from '../../../base/pem.ts';
import { describeUnsupported, isUnsupported, VERSION } from '../../../base/version.ts';
import { urlFault } from '../../../config/flag.ts';
import { isLoopback } from '../../../config/member/exposure.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Host } from '../../host/host.ts';
import type { Logger } from '../../process/log.ts';
import { type Operation, recordOperation, redact, stamp } from '../state/audit/events.ts';
import type { Authorities } from '../state/keys/authorities.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import type { SettingsCopy } from '../state/settings/copy.ts';
import { releaseIn } from '../state/settings/release.ts';
import { caHashOf, findToken, NEW_TOKEN, parseToken, readToken } from '../state/token.ts';
import { answerChallenge, DISCOVERY_PATH, tokenIdOf } from './discovery.ts';
import { findPredecessor } from './predecessor.ts';
import { openProofKey } from './preshared-token.ts';
import {
  conflictOf,
  GREETING_PATH,
  type Greeting,
  JOIN_PATH,
  type JoinGrant,
  type JoinRequest,
  PAUSE_PATH,
  type PauseReport,
} from './protocol.ts';

/** The master that serves joins. */
export interface JoinHost extends Pick<Host, 'clock' | 'random' | 'network'> {
  readonly kv: KvClient;
  readonly authorities: Authorities;
  readonly peerUrl: string;
  readonly readSettings: () => SettingsCopy;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

/** One request to join. `operation` gains the user and the details as they become known. */
interface Attempt {
  readonly request: ApiRequest;
  readonly audit: AuditLog | undefined;
  operation: Operation;
}

interface Message {
  readonly code: number;
  readonly message: string;
}

type Outcome = { readonly code: 200; readonly grant: JoinGrant } | Message;

/** Returns the handler of the paths through which masters join. It returns undefined for all other requests. */
export function joinRoutes(host: JoinHost): (request: ApiRequest, audit?: AuditLog) => Promise<Reply> | undefined {
  let underWay = 0;
  const bounded = async <T>(work: () => Promise<T>): Promise<T | Message> => {
    if (underWay >= MASTER_LIMITS.joinRequests) return { code: 429, message: 'too many masters are joining at once' };
    underWay++;
    try {
      return await work();
    } catch (error) {
      host.logger.warn({ err: error }, 'cannot serve a joining master');
      return { code: 503, message: NO_STORE };
    } finally {
      underWay--;
    }
  };
  const serve = async (request: ApiRequest, audit: AuditLog | undefined): Promise<Reply> => {
    const attempt = { request, audit, operation: operationOf(host, request) };
    const outcome = await bounded(() => join(host, attempt));
    const result = { code: outcome.code, ...('message' in outcome && { message: redact(outcome.message) }) };
    if (audit !== undefined) await recordOperation(audit, { ...attempt.operation, result });
    return 'grant' in outcome ? json(outcome.grant) : textReply(outcome.code, outcome.message);
  };
  return (request, audit) => {
    if (request.url === JOIN_PATH && request.method === 'POST') return serve(request, audit);
    if (request.url === DISCOVERY_PATH && request.method === 'GET')
      return bounded(() => discover(host, request)).then(({ code, message }) => textReply(code, message));
    if (request.url === PAUSE_PATH && request.method === 'GET') return reportPause(host, request);
    if (request.url !== GREETING_PATH || request.method !== 'GET') return undefined;
    return Promise.resolve(json({ caPem: host.authorities['ca.crt'], nowMs: host.clock.wallMs(), version: VERSION }));
  };
}

/** Reports to a node's update whether the controllers are paused. It takes no slot of the joins. */
async function reportPause({ kv }: JoinHost, { clientCertificate, badCertificate }: ApiRequest): Promise<Reply> {
  if (clientCertificate === undefined || badCertificate) return textReply(401, 'a client certificate is required');
  return readPause(kv, { timeoutMs: MASTER_LIMITS.discoveryReadMs }).then(
    (isPaused) => json({ isPaused }),
    () => textReply(503, NO_STORE),
  );
}

async function discover({ kv, authorities }: JoinHost, { headers }: ApiRequest): Promise<Message> {
  const challenge = headers.authorization ?? '';
  const id = tokenIdOf(challenge);
  const stored = id === undefined ? undefined : await readToken(kv, id, { timeoutMs: MASTER_LIMITS.discoveryReadMs });
  const proofKey = openProofKey(stored, authorities['seal.key']);
  const answer =
    proofKey && answerChallenge(challenge, proofKey, { type: 'master', caHash: caHashOf(authorities['ca.crt']) });
  return answer ? { code: 200, message: answer } : { code: 401, message: 'the token is wrong or was deleted' };
}

const operationOf = (host: JoinHost, { clientAddress, headers }: ApiRequest): Operation => ({
  ...stamp(host),
  verb: 'post',
  requestUri: JOIN_PATH,
  user: undefined,
  sourceIps: clientAddress === '' ? [] : [clientAddress.replace(/^::ffff:(?=\d+\.)/, '')],
  userAgent: redact(headers['user-agent'] ?? ''),
  details: {},
});

async function join(host: JoinHost, attempt: Attempt): Promise<Outcome> {
  const { request, audit } = attempt;
  const { kv, logger } = host;
  const reject = (code: number, reason: string): Outcome => {
    logger.warn({ from: request.clientAddress, reason }, 'rejected a joining master');
    return { code, message: reason };
  };
  const token = parseToken(/^Bearer (.*)$/.exec(request.headers.authorization ?? '')?.[1] ?? '');
  if (token === undefined) return { code: 401, message: 'a join token is required' };
  attempt.operation = { ...attempt.operation, details: { 'token-id': token.id } };
  const stored = await findToken(kv, token);
  if (stored === undefined) return reject(401, `the token is wrong or was deleted; ${NEW_TOKEN}`);
  if (stored.expiresMs <= host.clock.wallMs())
    return reject(401, `the token expired at ${new Date(stored.expiresMs).toISOString()}; ${NEW_TOKEN}`);
  // A restore to an earlier time brings deleted tokens back, next to the newest keys.
  const trusted = pemBlocks(host.authorities['ca.crt']).map(({ pem }) => caHashOf(pem));
  const isPreshared = stored.sealedProofKey !== undefined;
  const isOutdated = isPreshared
    ? openProofKey(stored, host.authorities['seal.key']) === undefined
    : stored.caHash !== undefined && !trusted.includes(stored.caHash);
  if (isOutdated) return reject(401, `the token is older than the cluster's CA; ${NEW_TOKEN}`);
  const joiner = await readJoinRequest(request);
  const described = joiner && { names: redact(joiner.names.join()), 'peer-url': redact(joiner.peerUrl) };
  const user = { name: `keelson:token:${token.id}`, uid: '', groups: ['system:authenticated'], extra: {} };
  attempt.operation = { ...attempt.operation, user, details: { 'token-id': token.id, ...described } };
  if (audit !== undefined && !(await recordOperation(audit, attempt.operation))) {
    audit.metrics.rejected();
    return reject(500, 'failed to store audit event');
  }
  if (joiner === undefined) return reject(400, 'the request is malformed');
  const { members: all } = await kv.memberList({ linearizable: true }, { timeoutMs: MASTER_LIMITS.callMs });
  const probe = { ...host, peerUrl: joiner.peerUrl };
  const old = isPreshared ? await findPredecessor(all, probe) : undefined;
  const members = all.filter((member) => member !== old);
  const cluster = host.readSettings();
  const conflict = mismatchOf({ ...cluster, peerUrl: host.peerUrl }, joiner) ?? conflictOf(members, joiner);
  if (conflict !== undefined) return reject(409, conflict);
  logger.info({ from: request.clientAddress, peerUrl: joiner.peerUrl, tokenId: token.id }, 'admitted a joining master');
  const endpoints = members.filter(({ isLearner }) => !isLearner).flatMap(({ clientURLs }) => clientURLs);
  return {
    code: 200,
    grant: {
      authorities: host.authorities,
      endpoints,
      ...(old && { predecessor: old.ID.toString(16) }),
      shared: cluster.shared,
      settings: cluster.settings,
    },
  };
}

const NO_STORE = 'this master cannot read the store; the cluster may have no quorum';

const json = (body: Greeting | JoinGrant | PauseReport): Reply =>
  bytesReply(200, 'application/json', JSON.stringify(body), { 'cache-control': 'no-store' });

async function readJoinRequest(request: ApiRequest): Promise<JoinRequest | undefined> {
  try {
    const body = JSON.parse((await request.body()).toString()) as JoinRequest;
    const { peerUrl, names, shared, releases = [], version = '' } = body;
    const texts = [peerUrl, version, ...names, ...Object.values(shared), ...releases];
    const isTyped = Array.isArray(names) && texts.every((text) => typeof text === 'string');
    return isTyped && urlFault(peerUrl) === undefined ? body : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the first setting in which the joining master contradicts the cluster. */
function mismatchOf(host: SettingsCopy & Pick<JoinHost, 'peerUrl'>, joiner: JoinRequest): string | undefined {
  // Releases 0.4.0 to 0.7.0 send the same request, so only the members can distinguish them.
  if (joiner.releases === undefined || isUnsupported(joiner.version ?? '')) return describeUnsupported('this machine');
  for (const [name, value] of Object.entries(host.shared)) {
    const given = joiner.shared[name];
    if (given !== undefined && given !== value)
      return `--${name} is ${given}, but ${value} in the cluster; omit the flag to use the cluster's value`;
  }
  const release = releaseIn(host.settings?.values ?? {});
  if (!joiner.releases.includes(release))
    return `the cluster serves Kubernetes ${release}; install the other masters' version of Keelson on this machine`;
  // A joining master that gets the settings compares the keys itself.
  if (joiner.encrypts !== host.encrypts && host.settings === undefined)
    return `the cluster runs ${host.encrypts ? 'with' : 'without'} --encryption-provider-config, and all masters must agree`;
  const isLocal = (url: string): boolean => isLoopback(new URL(url).hostname.replace(/^\[|\]$/g, ''));
  if (isLocal(joiner.peerUrl) === isLocal(host.peerUrl)) return undefined;
  return `${joiner.peerUrl} and the cluster's ${host.peerUrl} cannot reach each other, because only one is a loopback address; set --advertise-address`;
}
