import { Agent as HttpAgent, request as httpRequest } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { trustOptions } from '../client/trust.ts';

const POLL_MS = 25;

/** A request without a response for this long is retried. */
const ANSWER_MS = 2_000;

/**
 * Polls `url` over one connection until it returns 200. During most of a startup nothing is listening, which is cheap
 * to detect. Errors: the last failure, when `signal` aborts.
 */
export async function untilReady(url: string, signal: AbortSignal, tls: AskTls = {}, given?: HttpAgent): Promise<void> {
  const agent = given ?? pollingAgent(url, tls);
  let last = 'no answer';
  let isListening = false;
  try {
    while (!signal.aborted) {
      if (!isListening) last = await knock(url);
      isListening ||= last === '';
      if (isListening) last = await ask(url, { agent });
      if (isListening && last === '') return;
      await pause(POLL_MS);
    }
  } finally {
    if (given === undefined) agent.destroy();
  }
  throw new NotReady(`${url} is not ready: ${last}`);
}

/** Returns an agent for URLs like this one that keeps one connection to each server. */
export function pollingAgent(url: string, tls: AskTls): HttpAgent {
  const options = { keepAlive: true, maxSockets: 1 };
  if (!url.startsWith('https:')) return new HttpAgent(options);
  return new HttpsAgent({ ...options, secureContext: createSecureContext({ ...tls, ...trustOptions(tls.ca) }) });
}

/** Returns '' if the address accepts connections, and the system's error otherwise. */
function knock(url: string): Promise<string> {
  const { hostname, port } = new URL(url);
  return new Promise((resolve) => {
    const socket = connect({ host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) });
    socket.setTimeout(ANSWER_MS, () => socket.destroy(new Error('no answer')));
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

/** The TLS credentials, as PEM text. */
export interface AskTls {
  /** Defaults to the system's CAs. */
  readonly ca?: string | undefined;
  /** The client certificate and key, because an API server may reject anonymous requests. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

export interface AskOptions {
  readonly tls?: AskTls | undefined;
  readonly timeoutMs?: number;
  /** Reuses the connection, and has its own credentials. Without an agent, each call opens a new one. */
  readonly agent?: HttpAgent;
}

/** Returns '' if the response is 200, and the problem otherwise. */
export function ask(url: string, { tls = {}, timeoutMs = ANSWER_MS, agent }: AskOptions = {}): Promise<string> {
  return new Promise((resolve) => {
    const isTls = url.startsWith('https:');
    const own = isTls && agent === undefined ? { ...tls, ...trustOptions(tls.ca) } : {};
    const options = { timeout: timeoutMs, agent: agent ?? false, ...own };
    const request = (isTls ? httpsRequest : httpRequest)(url, options, (response) => {
      let body = '';
      response.setEncoding('utf8');
      response.on('data', (text: string) => {
        if (body.length < 2_000) body += text;
      });
      response.on('end', () => resolve(response.statusCode === 200 ? '' : `${response.statusCode} ${body.trim()}`));
      response.on('error', (error) => resolve(error.message));
    });
    request.on('timeout', () => request.destroy(new NotReady('no answer in time')));
    request.on('error', (error) => resolve(error.message));
    request.end();
  });
}
