/**
 * The messages with which holders of a pre-shared token find each other over unverified connections. The client proves
 * the token first, so a stranger who asks receives nothing to test guesses against. The response is bound to the
 * request, and vouches for the cluster's CA as the signature of kubeadm's cluster-info does.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { PresharedToken } from './preshared-token.ts';

/** GET, with a challenge in the header Authorization: returns a signed `MachineState`. */
export const DISCOVERY_PATH = '/keelson/v1/discovery';

/** A machine that has no data and waits for the others. */
export interface EmptyMachine {
  /** The protocol's word for a machine without data. */
  readonly type: 'blank';
  /** Random for each process. */
  readonly instance: string;
  /** Its --join. */
  readonly urls: readonly string[];
}

/** What a machine reports about itself. A master responds only while its cluster has a quorum. */
export type MachineState = EmptyMachine | { readonly type: 'master'; readonly caHash: string };

const CHALLENGE = /^Keelson ([0-9a-f]{8})\.([0-9a-f]{32})\.([0-9a-f]{64})$/;
const MAC_CHARS = 64;

/** Returns the challenge for a nonce of 32 hexadecimal digits. */
export const createChallenge = ({ id, proofKey }: PresharedToken, nonce: string): string =>
  `Keelson ${id}.${nonce}.${sign(proofKey, ['request', nonce])}`;

/** Returns the id of the token that a challenge claims, or undefined if it is malformed. */
export const tokenIdOf = (challenge: string): string | undefined => CHALLENGE.exec(challenge)?.[1];

/** Returns the signed state, or undefined if the challenge does not prove the token. */
export function answerChallenge(challenge: string, proofKey: string, state: MachineState): string | undefined {
  const [, , nonce = '', mac = ''] = CHALLENGE.exec(challenge) ?? [];
  if (!isEqual(mac, sign(proofKey, ['request', nonce]))) return undefined;
  const json = JSON.stringify(state);
  return sign(proofKey, ['response', challenge, json]) + json;
}

/** Returns the state in the response to a challenge, or undefined if the response does not prove the token. */
export function verifyAnswer(challenge: string, proofKey: string, text: string): MachineState | undefined {
  const mac = text.slice(0, MAC_CHARS);
  const json = text.slice(MAC_CHARS);
  return isEqual(mac, sign(proofKey, ['response', challenge, json])) ? (JSON.parse(json) as MachineState) : undefined;
}

const sign = (key: string, parts: readonly string[]): string =>
  createHmac('sha256', key).update(JSON.stringify(parts)).digest('hex');

const isEqual = (given: string, expected: string): boolean =>
  Buffer.byteLength(given) === expected.length && timingSafeEqual(Buffer.from(given), Buffer.from(expected));
