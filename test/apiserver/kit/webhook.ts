import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createCa, issueClient, issueServing } from '../../../pki/certificate.ts';

export interface Received {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  /** The common name in the certificate that the client presented. */
  readonly client: string;
}

/** A webhook on 127.0.0.1 with a CA of its own. */
export interface Webhook {
  readonly url: string;
  readonly caPem: string;
  readonly received: Received[];
  /** The kubeconfig that points an API server at the webhook, with a client certificate. */
  readonly kubeconfig: string;
  close(): Promise<void>;
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** Calls `answer` for each request. If it does not end the response, the webhook hangs. */
export async function startWebhook(
  answer: (request: Received, response: ServerResponse) => void,
  path = '/hook',
): Promise<Webhook> {
  const now = Date.now();
  const ca = createCa('webhook', now);
  const serving = issueServing(ca, { commonName: 'webhook' }, ['127.0.0.1'], now);
  const client = issueClient(ca, { commonName: 'api-server', organizations: [] }, now);
  const received: Received[] = [];
  const server = createServer(
    {
      key: serving.keyPem,
      cert: serving.certificatePem,
      ca: ca.certificatePem,
      requestCert: true,
      rejectUnauthorized: false,
    },
    (request, response) => {
      const parts: Buffer[] = [];
      request.on('data', (part: Buffer) => parts.push(part));
      request.on('end', () => {
        const { method = '', url = '', headers, socket } = request;
        const peer = (socket as import('node:tls').TLSSocket).getPeerCertificate();
        const one = {
          method,
          url,
          headers,
          body: Buffer.concat(parts).toString(),
          client: String(peer.subject?.CN ?? ''),
        };
        received.push(one);
        answer(one, response);
      });
    },
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url,
    caPem: ca.certificatePem,
    received,
    kubeconfig: `{apiVersion: v1, kind: Config, current-context: c, contexts: [{name: c, context: {cluster: s, user: u}}],
      clusters: [{name: s, cluster: {server: "${url}${path}", certificate-authority-data: ${base64(ca.certificatePem)}}}],
      users: [{name: u, user: {client-certificate-data: ${base64(client.certificatePem)}, client-key-data: ${base64(client.keyPem)}}}]}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

/** Ends a response with JSON. */
export function sendJson(response: ServerResponse, body: unknown, status = 200): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}
