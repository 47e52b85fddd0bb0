import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createCa, issueClient, type KeyPair, LEAF_VALIDITY_MS } from './certificate.ts';
import { placeDirectory } from './store.ts';

/** The PEM credentials with which an API server proves to aggregated servers that it acts for its users. */
export interface FrontProxy {
  readonly caPem: string;
  /** Returns the current client certificate, renewing it before it expires. */
  readonly client: (nowMs?: number) => KeyPair;
}

/** The common name of the client's certificate. */
export const FRONT_PROXY_CLIENT = 'front-proxy-client';

/** Loads the front proxy CA in `directory`, creating it if it is missing, and issues its certificates. */
export async function ensureFrontProxy(directory: string, nowMs: number = Date.now()): Promise<FrontProxy> {
  const read = (name: string): Promise<string> => readFile(join(directory, name), 'utf8');
  await placeDirectory(directory, 'ca.crt', () => {
    const ca = newCa(nowMs);
    return [
      ['ca.crt', ca.certificatePem],
      ['ca.key', ca.keyPem],
    ];
  });
  const [certificatePem, keyPem] = await Promise.all([read('ca.crt'), read('ca.key')]);
  return frontProxyOf({ certificatePem, keyPem });
}

/** Creates front proxy credentials with an in-memory CA. */
export const createFrontProxy = (nowMs: number = Date.now()): FrontProxy => frontProxyOf(newCa(nowMs));

const newCa = (nowMs: number): KeyPair => createCa('keelson-front-proxy-ca', nowMs);

/** Returns the front proxy of an existing CA. */
export function frontProxyOf(ca: KeyPair): FrontProxy {
  let made: { readonly pair: KeyPair; readonly renewAtMs: number } | undefined;
  const client = (atMs: number = Date.now()): KeyPair => {
    if (made === undefined || atMs > made.renewAtMs) {
      const pair = issueClient(ca, { commonName: FRONT_PROXY_CLIENT }, atMs);
      made = { pair, renewAtMs: atMs + 0.9 * LEAF_VALIDITY_MS };
    }
    return made.pair;
  };
  return { caPem: ca.certificatePem, client };
}
