import { pemBlocks } from '../../../base/pem.ts';
import { describeUnsupported, isUnsupported } from '../../../base/version.ts';
import type { OperatorAction } from '../../../config/error-class.ts';
import { createFailure } from '../../../config/usage-error.ts';
import { sleep } from '../../../io/timers.ts';
import type { Access } from '../../../kube-client/access.ts';
import type { HttpResponse } from '../../../kube-client/connections.ts';
import type { Host } from '../../host/host.ts';
import { API_SERVER_NAME } from '../state/keys/credentials.ts';
import { MASTER_LIMITS, MASTER_REQUEST } from '../state/limits.ts';
import { caHashOf, type JoinToken, NEW_TOKEN, tokenText } from '../state/token.ts';
import { GREETING_PATH, type Greeting, JOIN_PATH, type JoinGrant, type JoinRequest, PAUSE_PATH } from './protocol.ts';

/** The masters to join through. */
export interface JoinTarget {
  readonly host: Pick<Host, 'clock' | 'send'>;
  /** Alternatives, which are tried in turn. */
  readonly urls: readonly string[];
  readonly token: JoinToken;
  /** Called once per step if no master is available yet. */
  readonly onWaiting: (awaited: string) => void;
  readonly reachMs?: number;
}

/** A cluster whose CA matches the token. */
export interface FoundCluster {
  readonly caPem: string;
  /** The address of this machine on the route to the cluster. */
  readonly localAddress: string;
}

/**
 * Fetches the cluster's CA and compares it with the token's hash. The connection is not verified yet, so nothing is
 * sent on it. Errors: ExitError that names the cause.
 */
export async function findCluster(target: JoinTarget): Promise<FoundCluster> {
  const { token } = target;
  const get = (path: string) => askAnyMaster(target, (each) => getUnverified(target.host, each + path));
  const { url, status, text, localAddress } = await get(GREETING_PATH);
  const greeting = status === 200 ? readGreeting(text) : undefined;
  if (greeting === undefined)
    throw createFailure(`cannot join: ${url} is not a master that was started with --init or --join (HTTP ${status})`);
  // Only the pinned certificate is trusted: an impostor could send its own CA along with it.
  const caPem = greeting.cas.find((ca) => ca.hash === token.caHash)?.pem;
  if (caPem === undefined)
    throw createFailure(
      `cannot join: the CA of ${url} does not match the token, which was not sent. It is of another cluster, mistyped, or older than the cluster's CA; ${NEW_TOKEN}`,
      { action: 'rejoin' },
    );
  const skewMs = target.host.clock.wallMs() - greeting.nowMs;
  if (Math.abs(skewMs) > MASTER_LIMITS.maxSkewMs) {
    const skew = `${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? 'ahead of' : 'behind'}`;
    throw createFailure(`cannot join: the clock of this machine is ${skew} that of ${url}; synchronize the clocks`);
  }
  if (await isOld(greeting, get)) throw createFailure(`cannot join: ${describeUnsupported(`the master ${url}`)}`);
  return { caPem, localAddress };
}

/** Reports whether a master responds at a URL, and is too old to run beside this one. */
export async function isOldMaster(host: Pick<Host, 'send'>, url: string): Promise<boolean> {
  const get = (path: string) => getUnverified(host, url + path).catch(() => undefined);
  const response = await get(GREETING_PATH);
  const greeting = response?.status === 200 ? readGreeting(response.text) : undefined;
  return greeting !== undefined && isOld(greeting, get);
}

/** Returns the version that a master reports; undefined if it does not respond, or is of release 0.7.0 or older. */
export async function readMasterVersion(host: Pick<Host, 'send'>, url: string): Promise<string | undefined> {
  const response = await getUnverified(host, url + GREETING_PATH).catch(() => undefined);
  return response?.status === 200 ? readGreeting(response.text)?.version : undefined;
}

/** Release 0.7.0 reports no version, but is the first to serve `PAUSE_PATH`. */
async function isOld(
  { version }: Pick<Greeting, 'version'>,
  get: (path: string) => Promise<HttpResponse | undefined>,
): Promise<boolean> {
  if (version !== undefined) return isUnsupported(version);
  return [401, 403, 404].includes((await get(PAUSE_PATH))?.status ?? 0);
}

const getUnverified = (host: Pick<Host, 'send'>, url: string): Promise<HttpResponse> =>
  host.send({ isInsecure: true }, { ...MASTER_REQUEST, url });

/** Exchanges the token for the cluster's credentials, over a connection verified by `caPem`. Errors: ExitError. */
export async function requestGrant(
  target: JoinTarget,
  { caPem, joiner }: { readonly caPem: string; readonly joiner: JoinRequest },
): Promise<JoinGrant> {
  const access: Access = { ...mastersTrust(caPem), token: tokenText(target.token) };
  const { status, text } = await askAnyMaster(target, (url) =>
    target.host.send(access, { ...MASTER_REQUEST, url: url + JOIN_PATH, method: 'POST', body: joiner }),
  );
  if (status !== 200) throw createFailure(`cannot join: ${text}`, { action: REJECTIONS[status] });
  return JSON.parse(text) as JoinGrant;
}

/** Trusts only masters. The CA also signs certificates of kubelets, for any address, so the subject decides. */
export const mastersTrust = (caPem: string): Access => ({
  ca: caPem,
  checkServerIdentity: (_host, { subject }) =>
    subject.CN === API_SERVER_NAME ? undefined : new Error('its certificate is not that of a master'),
});

/** What the messages of `routes.ts` advise for a wrong token, and for a name or address that a member has. */
const REJECTIONS: Readonly<Record<number, OperatorAction>> = { 401: 'rejoin', 409: 'remove' };

interface ParsedGreeting extends Omit<Greeting, 'caPem'> {
  readonly cas: readonly { readonly pem: string; readonly hash: string }[];
}

function readGreeting(text: string): ParsedGreeting | undefined {
  try {
    const { caPem, ...others } = JSON.parse(text) as Greeting;
    return { ...others, cas: pemBlocks(caPem).map(({ pem }) => ({ pem, hash: caHashOf(pem) })) };
  } catch {
    return undefined;
  }
}

/** The errors of a master that is starting, restarting or cut off. */
const TRANSIENT = /^(?:ECONN|EHOST|ENET|ETIMEDOUT|EPIPE|EAI_AGAIN)/;

/** The meaning of status 503. */
export const NO_QUORUM = 'it cannot read its store, which may have no quorum';

/** Describes a failed connection. */
export function reasonOf(error: unknown): string {
  const { code = '', message } = error as NodeJS.ErrnoException;
  if (code.endsWith('ALERT_CERTIFICATE_REQUIRED'))
    return "it requires a client certificate, as the store does; use the API's port, by default 6443";
  return code === 'ETIMEDOUT' ? 'no response' : message;
}

/** Returns the first response of a master, and tries again while one is unreachable or busy. Errors: ExitError. */
export async function askAnyMaster(
  { host: { clock }, urls, onWaiting, reachMs = MASTER_LIMITS.reachMs }: JoinTarget,
  send: (url: string) => Promise<HttpResponse>,
): Promise<HttpResponse & { readonly url: string }> {
  const untilMs = clock.nowMs() + reachMs;
  for (let attempt = 1; ; attempt++) {
    const failures: { readonly text: string; readonly isTransient: boolean }[] = [];
    for (const url of urls) {
      try {
        const response = await send(url);
        if (response.status !== 429 && response.status !== 503) return { ...response, url };
        failures.push({ text: `${url}: ${response.status === 429 ? 'it is busy' : NO_QUORUM}`, isTransient: true });
      } catch (error) {
        const { code = '' } = error as NodeJS.ErrnoException;
        failures.push({ text: `${url}: ${reasonOf(error)}`, isTransient: TRANSIENT.test(code) });
      }
    }
    const awaited = failures.map(({ text }) => text).join('; ');
    if (clock.nowMs() >= untilMs || !failures.some(({ isTransient }) => isTransient))
      throw createFailure(`cannot join ${awaited}; --join takes the address of any running master`);
    if (attempt === 1) onWaiting(awaited);
    await sleep(clock, MASTER_LIMITS.retryMs);
  }
}
