import type { RequestOptions } from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';
import { pemBlocks } from '../../base/pem.ts';
import { exchange, type Response } from '../https.ts';
import { MASTER_LIMITS } from '../limits.ts';
import { createFailure } from '../membership/steps.ts';
import { API_SERVER_NAME } from '../pki/credentials.ts';
import { GREETING_PATH, type Greeting, JOIN_PATH, type JoinGrant, type JoinRequest } from './protocol.ts';
import { caHashOf, type JoinToken, tokenText } from './token.ts';

/** The master to join through. */
export interface JoinTarget {
  readonly url: string;
  readonly token: JoinToken;
  /** Called once per step if the master is not available yet. */
  readonly onWaiting: (reason: string) => void;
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
  const { url, token } = target;
  const { status, text, localAddress } = await patiently(target, () =>
    exchange(url + GREETING_PATH, { rejectUnauthorized: false }),
  );
  const greeting = status === 200 ? readGreeting(text) : undefined;
  if (greeting === undefined)
    throw createFailure(`cannot join: ${url} is not a master that was started with --init or --join (HTTP ${status})`);
  // Only the pinned certificate is trusted: an impostor could send its own CA along with it.
  const caPem = greeting.cas.find((ca) => ca.hash === token.caHash)?.pem;
  if (caPem === undefined)
    throw createFailure(
      `cannot join: the CA of ${url} does not match the token, which was not sent; it is of another cluster, mistyped, or older than the cluster's CA`,
    );
  const skewMs = Date.now() - greeting.nowMs;
  if (Math.abs(skewMs) > MASTER_LIMITS.maxSkewMs) {
    const skew = `${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? 'ahead of' : 'behind'}`;
    throw createFailure(`cannot join: the clock of this machine is ${skew} that of ${url}; synchronize the clocks`);
  }
  return { caPem, localAddress };
}

/** Exchanges the token for the cluster's credentials, over a connection verified by `caPem`. Errors: ExitError. */
export async function requestGrant(
  target: JoinTarget,
  { caPem, joiner }: { readonly caPem: string; readonly joiner: JoinRequest },
): Promise<JoinGrant> {
  const options: RequestOptions = {
    method: 'POST',
    headers: { authorization: `Bearer ${tokenText(target.token)}`, 'content-type': 'application/json' },
    ca: caPem,
    // Explicit, because NODE_TLS_REJECT_UNAUTHORIZED changes the default.
    rejectUnauthorized: true,
    // The CA also signs certificates of kubelets, for any address. Only the subject identifies a master.
    checkServerIdentity: (_host, { subject }) =>
      subject.CN === API_SERVER_NAME ? undefined : new Error('its certificate is not that of a master'),
  };
  const { status, text } = await patiently(target, () =>
    exchange(target.url + JOIN_PATH, options, JSON.stringify(joiner)),
  );
  if (status !== 200) throw createFailure(`cannot join: ${text}`);
  return JSON.parse(text) as JoinGrant;
}

function readGreeting(
  text: string,
): { readonly cas: readonly { readonly pem: string; readonly hash: string }[]; readonly nowMs: number } | undefined {
  try {
    const { caPem, nowMs } = JSON.parse(text) as Greeting;
    return { cas: pemBlocks(caPem).map(({ pem }) => ({ pem, hash: caHashOf(pem) })), nowMs };
  } catch {
    return undefined;
  }
}

/** The errors of a master that is starting, restarting or cut off. */
const TRANSIENT = /^(?:ECONN|EHOST|ENET|ETIMEDOUT|EPIPE|EAI_AGAIN|ABORT_ERR)/;

/** Repeats a request while the master is unreachable or busy. Errors: ExitError. */
async function patiently(target: JoinTarget, send: () => Promise<Response>): Promise<Response> {
  const { url, onWaiting, reachMs = MASTER_LIMITS.reachMs } = target;
  const untilMs = performance.now() + reachMs;
  for (let attempt = 1; ; attempt++) {
    let reason: string;
    try {
      const response = await send();
      if (response.status !== 429 && response.status !== 503) return response;
      reason = response.status === 429 ? 'it is busy' : 'it cannot read its store, which may have no quorum';
    } catch (error) {
      const { code = '', message } = error as NodeJS.ErrnoException;
      reason = code === 'ABORT_ERR' ? 'no response' : message || code;
      if (!TRANSIENT.test(code)) throw createFailure(`cannot join ${url}: ${reason}`);
    }
    if (performance.now() >= untilMs) throw createFailure(`cannot join ${url}: ${reason}`);
    if (attempt === 1) onWaiting(reason);
    await pause(MASTER_LIMITS.retryMs);
  }
}
