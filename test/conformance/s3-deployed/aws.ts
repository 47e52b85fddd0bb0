import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect, type Server } from 'node:net';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { Authority } from '../../kit/authority.ts';

/** Text that the mocks put wherever a real service or program could quote a secret. */
export const SECRET = 'hunter2';

/** S3, STS, SSO, the container endpoint, instance metadata and a proxy, all on loopback. */
export class MockAws {
  /** One line for each request. */
  readonly log: string[] = [];
  /** The number in the next access key, and how long that key is valid. */
  generation = 1;
  lifetimeMs = 3_600_000;
  /** The access key that S3 rejects as expired. */
  expiredKey = '';
  isStsDenying = false;
  url = '';
  proxyUrl = '';
  ca = '';
  readonly #servers: Server[] = [];

  /** The proxy takes every name under `.test` for this mock, which has a certificate for some of them. */
  async start(folder: string): Promise<void> {
    const authority = await Authority.create(folder, 'ca');
    const { cert, key } = await authority.issue('aws', { commonName: 'aws', names: ['DNS:*.s3.test', 'DNS:sts.test'] });
    const serve = (request: IncomingMessage, response: ServerResponse): void => void this.#serve(request, response);
    const tlsPort = await this.#listen(
      createTlsServer({ cert: await readFile(cert), key: await readFile(key) }, serve),
    );
    const note = ({ method, url, headers }: IncomingMessage): void => {
      const user = Buffer.from(headers['proxy-authorization']?.slice('Basic '.length) ?? '', 'base64');
      this.log.push(`proxy ${method} ${url?.split('?')[0]} ${user}`.trim());
    };
    const proxy = createServer().on('request', note).on('request', serve);
    proxy.on('connect', (request: IncomingMessage, socket: Duplex) => {
      note(request);
      socket.on('error', () => socket.destroy());
      if (!request.url?.endsWith('.test:443')) return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      socket.pipe(connect(tlsPort, '127.0.0.1').on('error', () => socket.destroy())).pipe(socket);
    });
    this.ca = authority.ca;
    this.url = `http://127.0.0.1:${await this.#listen(createServer(serve))}`;
    this.proxyUrl = `http://127.0.0.1:${await this.#listen(proxy)}`;
  }

  reset(): void {
    this.log.length = 0;
    Object.assign(this, { generation: 1, lifetimeMs: 3_600_000, expiredKey: '', isStsDenying: false });
  }

  stop(): void {
    for (const server of this.#servers) server.close();
  }

  async #listen(server: Server): Promise<number> {
    this.#servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [line, status, body] = this.#answer(request, new URLSearchParams(await text(request)));
    if (line !== '') this.log.push(line);
    response.writeHead(status).end(body);
  }

  #answer({ url = '', headers }: IncomingMessage, form: URLSearchParams): readonly [string, number, string] {
    const { pathname, searchParams } = new URL(url, this.url);
    const signer = /Credential=([^/]+)/.exec(headers.authorization ?? '')?.[1];
    const expiry = new Date(Date.now() + this.lifetimeMs);
    const json = (name: string): string =>
      JSON.stringify({
        AccessKeyId: name + this.generation,
        SecretAccessKey: SECRET,
        Token: 'token',
        Expiration: expiry,
      });
    const action = form.get('Action');
    if (action !== null) {
      const line = `sts ${form.get('RoleArn')} ${form.get('WebIdentityToken') ?? signer}`;
      if (this.isStsDenying)
        return [
          line,
          403,
          `<ErrorResponse><Error><Code>AccessDenied</Code><Message>${SECRET}</Message></Error></ErrorResponse>`,
        ];
      const keys = `<AccessKeyId>role${this.generation}</AccessKeyId><SecretAccessKey>${SECRET}</SecretAccessKey>`;
      const session = `<SessionToken>token</SessionToken><Expiration>${expiry.toISOString()}</Expiration>`;
      const result = `<${action}Result><Credentials>${keys}${session}</Credentials></${action}Result>`;
      return [line, 200, `<${action}Response>${result}</${action}Response>`];
    }
    switch (pathname) {
      case '/federation/credentials': {
        const roleCredentials = {
          accessKeyId: 'sso',
          secretAccessKey: SECRET,
          sessionToken: 'token',
          expiration: +expiry,
        };
        const line = `sso ${searchParams.get('role_name')} ${headers['x-amz-sso_bearer_token']}`;
        return [line, 200, JSON.stringify({ roleCredentials })];
      }
      case '/container':
        return [`container ${headers.authorization}`, 200, json('container')];
      case '/garbage':
        return ['', 200, SECRET];
      case '/latest/api/token':
        return ['', 200, 'session'];
      case '/latest/meta-data/iam/security-credentials/':
        return ['', 200, 'node'];
      case '/latest/meta-data/iam/security-credentials/node':
        return [`instance ${headers['x-aws-ec2-metadata-token']}`, 200, json('instance')];
    }
    const host = headers.host?.endsWith('.test') ? headers.host : '';
    const line = `s3 ${host}${pathname} ${signer} ${headers['x-amz-security-token'] ?? ''}`.trim();
    return signer === this.expiredKey
      ? [line, 400, '<Error><Code>ExpiredToken</Code></Error>']
      : [line, 200, '<ListBucketResult/>'];
  }
}
