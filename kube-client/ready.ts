import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '../base/error-message.ts';
import type { Access } from './access.ts';
import { Connections, type HttpRequest } from './connections.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';

/** The result of one probe of an API server. */
export interface Readiness {
  readonly url: string;
  readonly state: 'ready' | 'not ready' | 'down';
  readonly problem: string;
  /** The names of the checks that `/readyz` lists as failed. */
  readonly failedChecks?: readonly string[];
}

/** Probes `/readyz` of the API server at `request.url`. */
export async function probeReadiness(connections: Pick<Connections, 'send'>, request: HttpRequest): Promise<Readiness> {
  const { url } = request;
  try {
    const { status, text } = await connections.send({ ...request, url: `${url}/readyz` });
    if (status === 200) return { url, state: 'ready', problem: '' };
    const failed = text.match(/(?<=\[-\])\S+/g);
    const problem = failed === null ? `/readyz returned ${status}` : `failed checks: ${failed.join(', ')}`;
    return { url, state: 'not ready', problem, ...(failed && { failedChecks: failed }) };
  } catch (error) {
    return { url, state: 'down', problem: messageOf(error) };
  }
}

/**
 * Polls `url` over one connection until it returns 200. During most of a startup nothing is listening, which is cheap
 * to detect. Errors: NotReady with the last failure, when `signal` aborts.
 */
export async function untilReady(url: string, signal: AbortSignal, via: Access | Connections = {}): Promise<void> {
  const connections = via instanceof Connections ? via : new Connections(via);
  let last = 'no answer';
  let isListening = false;
  try {
    while (!signal.aborted) {
      if (!isListening) last = await knock(url);
      isListening ||= last === '';
      if (isListening) last = await ask(url, connections);
      if (isListening && last === '') return;
      await pause(KUBE_CLIENT_LIMITS.pollMs);
    }
  } finally {
    if (connections !== via) connections.close();
  }
  throw new NotReady(`${url} is not ready: ${last}`);
}

/** Returns '' if the address accepts connections, and the system's error otherwise. */
export function knock(url: string): Promise<string> {
  const { hostname, port } = new URL(url);
  return new Promise((resolve) => {
    const socket = connect({ host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) });
    socket.setTimeout(KUBE_CLIENT_LIMITS.probeMs, () => socket.destroy(new Error('no answer')));
    socket.once('connect', () => {
      socket.destroy();
      resolve('');
    });
    socket.once('error', (error) => resolve(error.message));
  });
}

export class NotReady extends Error {
  override readonly name = 'NotReady';
}

/** Returns '' if the response is 200, and the problem otherwise. */
export function ask(url: string, connections: Connections): Promise<string> {
  return connections.send({ url, timeoutMs: KUBE_CLIENT_LIMITS.probeMs }).then(
    ({ status, text }) => (status === 200 ? '' : `${status} ${text.slice(0, 2_000).trim()}`),
    (error: Error) => error.message,
  );
}
