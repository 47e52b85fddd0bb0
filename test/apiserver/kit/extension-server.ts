import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createCa, issueServing } from '../../../pki/certificate.ts';

/** A server that extends the API server: a webhook or an aggregated API. */
export interface ExtensionServer {
  readonly port: number;
  readonly url: string;
  readonly server: Server;
  /** The CA of its certificate, encoded for use in a configuration. */
  readonly caBundle: string;
  close(): Promise<void>;
}

/** Listens on a free port of 127.0.0.1; its certificate is also valid for `names`. */
export async function startExtension(
  answer: (request: IncomingMessage, body: string, response: ServerResponse) => void,
  names: readonly string[] = [],
): Promise<ExtensionServer> {
  const now = Date.now();
  const ca = createCa('extension', now);
  const serving = issueServing(ca, { commonName: 'extension' }, ['127.0.0.1', ...names], now);
  const options = { key: serving.keyPem, cert: serving.certificatePem, requestCert: true, rejectUnauthorized: false };
  const server = createServer(options, (request, response) => {
    const parts: Buffer[] = [];
    request.on('data', (part: Buffer) => parts.push(part));
    request.on('end', () => answer(request, Buffer.concat(parts).toString(), response));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    port,
    url: `https://127.0.0.1:${port}`,
    server,
    caBundle: Buffer.from(ca.certificatePem).toString('base64'),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}
