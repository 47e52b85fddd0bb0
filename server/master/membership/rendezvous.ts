import type { Host } from '../../host/host.ts';
import { MASTER_REQUEST } from '../state/limits.ts';
import { NO_QUORUM, reasonOf } from './client.ts';
import { answerChallenge, createChallenge, DISCOVERY_PATH, type EmptyMachine, verifyAnswer } from './discovery.ts';
import { decideFormation, type Formation, type ObservedMachine } from './formation.ts';
import type { PresharedToken } from './preshared-token.ts';

export interface RendezvousOptions {
  readonly host: Host;
  readonly token: PresharedToken;
  /** Where the API server will listen. Without a host, on all addresses of both families. */
  readonly listen: { readonly host: string | undefined; readonly port: number };
  readonly print: (line: string) => void;
}

/** Runs `decideFormation` over HTTPS, and meanwhile reports this machine as empty. Errors: ExitError. */
export async function meetMasters(urls: readonly string[], options: RendezvousOptions): Promise<Formation> {
  const { host, token, listen, print } = options;
  const self: EmptyMachine = { type: 'blank', instance: host.random.hex(16), urls };
  const close = await host.serve(listen, (path, challenge) => {
    const text = answerChallenge(challenge, token.proofKey, self);
    return path === DISCOVERY_PATH ? { status: text === undefined ? 409 : 200, text: text ?? '' } : undefined;
  });
  return decideFormation(self, { clock: host.clock, exchange: (url) => askMachine(url, token, host), print }).finally(
    close,
  );
}

/** Asks the machine at a URL for its state. Nothing secret is sent, so the connection needs no verification. */
export async function askMachine(url: string, token: PresharedToken, host: Host): Promise<ObservedMachine> {
  const challenge = createChallenge(token, host.random.hex(16));
  try {
    const access = { isInsecure: true, headers: { authorization: challenge } };
    const { status, text, localAddress } = await host.send(access, { ...MASTER_REQUEST, url: url + DISCOVERY_PATH });
    const state = verifyAnswer(challenge, token.proofKey, text);
    if (state !== undefined) return { ...state, localAddress };
    return FAILURES[status] ?? { type: 'unknown', reason: `it did not prove that it has the token: HTTP ${status}` };
  } catch (error) {
    return { type: 'unknown', reason: reasonOf(error) };
  }
}

const FAILURES: Readonly<Record<number, ObservedMachine>> = {
  401: {
    type: 'rejected',
    reason:
      'it rejects the token, which is wrong, was deleted, or is older than its CA; run keelson token create there',
  },
  409: { type: 'unknown', reason: 'it has no data, and has another token' },
  429: { type: 'unknown', reason: 'it is busy' },
  503: { type: 'unknown', reason: NO_QUORUM },
};
