import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import { nodeClock } from '../../../io/node/clock.ts';
import { limitRequestWait } from '../../../io/request-wait.ts';
import { sendOnce } from '../../../kube-client/connections.ts';
import { selfSigned } from '../../../pki/certificate.ts';
import { MASTER_LIMITS, MASTER_REQUEST } from '../state/limits.ts';
import { NO_QUORUM, reasonOf } from './client.ts';
import { answerChallenge, type BlankMachine, createChallenge, DISCOVERY_PATH, verifyAnswer } from './discovery.ts';
import { decideFormation, type Formation, type Sighting } from './formation.ts';
import type { PresharedToken } from './preshared-token.ts';

export interface RendezvousOptions {
  readonly token: PresharedToken;
  /** Where the API server will listen. Without a host, on all addresses of both families. */
  readonly listen: { readonly host: string | undefined; readonly port: number };
  readonly say: (line: string) => void;
}

/** Runs `decideFormation` over HTTPS, and meanwhile reports this machine as blank. Errors: ExitError. */
export async function meetMasters(urls: readonly string[], options: RendezvousOptions): Promise<Formation> {
  const { token, listen, say } = options;
  const self: BlankMachine = { type: 'blank', instance: createNonce(), urls };
  const server = createBlankServer(self, token);
  await once(server.listen(listen), 'listening');
  server.on('error', () => undefined); // A failed accept loses only that connection.
  try {
    return await decideFormation(self, { clock: nodeClock, exchange: (url) => askMachine(url, token), say });
  } finally {
    server.close().closeAllConnections();
  }
}

/** Asks the machine at a URL for its state. Nothing secret is sent, so the connection needs no verification. */
export async function askMachine(url: string, token: PresharedToken): Promise<Sighting> {
  const challenge = createChallenge(token, createNonce());
  try {
    const access = { isInsecure: true, headers: { authorization: challenge } };
    const { status, text, localAddress } = await sendOnce(access, { ...MASTER_REQUEST, url: url + DISCOVERY_PATH });
    const state = verifyAnswer(challenge, token.proofKey, text);
    if (state !== undefined) return { ...state, localAddress };
    return FAILURES[status] ?? { type: 'unknown', reason: `it did not prove that it has the token: HTTP ${status}` };
  } catch (error) {
    return { type: 'unknown', reason: reasonOf(error) };
  }
}

const FAILURES: Readonly<Record<number, Sighting>> = {
  401: { type: 'rejected', reason: 'it rejects the token, which is wrong, was deleted, or is older than its CA' },
  409: { type: 'unknown', reason: 'it is blank, and has another token' },
  429: { type: 'unknown', reason: 'it is busy' },
  503: { type: 'unknown', reason: NO_QUORUM },
};

function createBlankServer(self: BlankMachine, { proofKey }: PresharedToken): Server {
  const { certificatePem: cert, keyPem: key } = selfSigned(['localhost'], { nowMs: Date.now(), validityYears: 1 });
  const server = createServer({ cert, key, handshakeTimeout: MASTER_LIMITS.callMs }, ({ url, headers }, response) => {
    response.setHeader('connection', 'close');
    // A connection whose handshake was under way outlives the listener.
    if (url !== DISCOVERY_PATH || !server.listening) return response.writeHead(503).end('this master is not ready\n');
    const answer = answerChallenge(headers.authorization ?? '', proofKey, self);
    return response.writeHead(answer === undefined ? 409 : 200).end(answer);
  });
  server.maxConnections = MASTER_LIMITS.blankConnections;
  limitRequestWait(server, MASTER_LIMITS.callMs);
  return server.setTimeout(MASTER_LIMITS.callMs);
}

const createNonce = (): string => randomBytes(16).toString('hex');
