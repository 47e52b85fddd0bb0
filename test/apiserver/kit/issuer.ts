import type { ServerResponse } from 'node:http';
import { type CryptoKey, exportJWK, generateKeyPair, type JWK, type JWTPayload, SignJWT } from 'jose';
import { type Received, sendJson, startWebhook } from './webhook.ts';

/** An issuer of tokens on 127.0.0.1. */
export interface Issuer {
  readonly url: string;
  readonly caPem: string;
  readonly received: readonly Received[];
  /** Signs with another key from now on; the old one is no longer published. */
  rotate(): Promise<void>;
  /** Returns a token for the audience `api`, valid for an hour, unless `claims` override that. */
  token(claims?: JWTPayload, header?: { readonly alg?: string; readonly kid?: string }): Promise<string>;
  /** Responds in place of the issuer; returns true if it handled the request. */
  interfere: (request: Received, response: ServerResponse) => boolean;
  close(): Promise<void>;
}

export async function startIssuer(): Promise<Issuer> {
  let privateKey: CryptoKey;
  let published: JWK;
  let keys = 0;
  const rotate = async (): Promise<void> => {
    const pair = await generateKeyPair('ES256');
    privateKey = pair.privateKey;
    published = { ...(await exportJWK(pair.publicKey)), kid: `key-${++keys}`, use: 'sig', alg: 'ES256' };
  };
  await rotate();
  const server = await startWebhook((request, response) => {
    if (issuer.interfere(request, response)) return;
    if (request.url === '/.well-known/openid-configuration')
      sendJson(response, { issuer: server.url, jwks_uri: `${server.url}/keys` });
    else sendJson(response, { keys: [published] });
  });
  const issuer: Issuer = {
    url: server.url,
    caPem: server.caPem,
    received: server.received,
    rotate,
    interfere: () => false,
    token: (claims = {}, { alg = 'ES256', kid = published.kid ?? '' } = {}) => {
      const now = Math.floor(Date.now() / 1000);
      const payload = { iss: server.url, aud: 'api', sub: 'jane', iat: now, exp: now + 3600, ...claims };
      const given = Object.fromEntries(Object.entries(payload).filter(([, value]) => value !== undefined));
      return new SignJWT(given).setProtectedHeader({ alg, kid }).sign(privateKey);
    },
    close: () => server.close(),
  };
  return issuer;
}
