import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:https';
import { type AddressInfo, connect, createServer as createTcpServer, type Server } from 'node:net';
import { delimiter, join } from 'node:path';
import { type Duplex, pipeline } from 'node:stream';
import { after, before, test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { createCa, issueClient, issueServing } from '../../pki/certificate.ts';
import { temporaryFolder } from '../kit/cluster.ts';

const ca = createCa('test-ca', Date.now());
const jane = issueClient(ca, { commonName: 'jane' }, Date.now());
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const V1 = 'client.authentication.k8s.io/v1';

const config = (user: object, cluster: object = {}): object => ({
  'current-context': 'here',
  contexts: [{ name: 'here', context: { cluster: 'c', user: 'u' } }],
  clusters: [{ name: 'c', cluster: { server: 'https://$SERVER', 'certificate-authority': '../ca.crt', ...cluster } }],
  users: [{ name: 'u', user }],
});
const exec = (status: object, more: object = {}): object => ({
  exec: {
    apiVersion: V1,
    interactiveMode: 'Never',
    command: '../plugin',
    args: ['%s'],
    ...more,
    env: [{ name: 'OUTPUT', value: JSON.stringify({ apiVersion: V1, kind: 'ExecCredential', status }) }],
  },
});
const T = { token: 't' };
const OTHER = {
  contexts: [{ name: 'other', context: { cluster: 'c', user: 'o' } }],
  users: [{ name: 'o', user: { tokenFile: 'token' } }],
};
const INSECURE = { 'insecure-skip-tls-verify': true };

/** The files of KUBECONFIG (null: missing), and what the server receives or Keelson's error. */
type Case = readonly [
  name: string,
  files: readonly (object | string | null)[],
  expected: string | RegExp,
  context?: string,
];

const CASES: readonly Case[] = [
  ['empty and missing files', ['', null, 'kind: Config\nusers: null', config(T)], 'Bearer t'],
  [
    'the first entry wins as a whole',
    [{ users: [{ name: 'u', user: T }] }, config({ token: 'x', as: 'y' })],
    'Bearer t',
  ],
  ['the first current context wins', [{ ...OTHER, 'current-context': 'other' }, config(T)], 'Bearer file-0'],
  ['--context, with a path relative to its own file', [config(T), OTHER], 'Bearer file-1', 'other'],
  ['an unknown context', [config(T)], /context "none" does not exist/, 'none'],
  ['tokenFile before token', [config({ ...T, tokenFile: 'token' })], 'Bearer file-0'],
  ['a token beside a missing tokenFile', [config({ ...T, tokenFile: 'none' })], 'Bearer t'],
  ['a missing tokenFile', [config({ tokenFile: 'none' })], /cannot read \S+none: ENOENT/],
  ['a password', [config({ username: 'a', password: 'b' })], 'Basic YTpi'],
  [
    'a certificate and a token',
    [config({ ...T, 'client-certificate-data': base64(jane.certificatePem), 'client-key-data': base64(jane.keyPem) })],
    'Bearer t jane',
  ],
  ['a certificate without a key', [config({ 'client-certificate-data': base64(jane.certificatePem) })], /client-key/],
  ['a path', [config(T, { server: 'https://$SERVER/k8s/one/' })], '/k8s/one Bearer t'],
  ['tls-server-name', [config(T, { 'tls-server-name': 'api.test' })], 'Bearer t api.test'],
  ['a wrong tls-server-name', [config(T, { 'tls-server-name': 'other.test' })], /does not match/],
  ['an unknown CA', [config(T, { 'certificate-authority': '' })], /unable to (?:verify|get local issuer)/],
  ['insecure-skip-tls-verify', [config(T, { ...INSECURE, 'certificate-authority': '' })], 'Bearer t'],
  ['the same with a CA', [config(T, INSECURE)], /cannot be combined/],
  ['an HTTP proxy', [config(T, { server: 'https://127.0.0.1:1', 'proxy-url': 'http://$PROXY' })], 'Bearer t'],
  ['a SOCKS proxy', [config(T, { server: 'https://127.0.0.1:1', 'proxy-url': 'socks5://a:b@$SOCKS' })], 'Bearer t'],
  ['a wrong SOCKS password', [config(T, { 'proxy-url': 'socks5://a:c@$SOCKS' })], /authentication failed/i],
  ['another proxy', [config(T, { 'proxy-url': 'ftp://$PROXY' })], /proxy-url must be/],
  [
    'impersonation',
    [config({ ...T, as: 'zoë', 'as-uid': '7', 'as-groups': ['a', 'b'], 'as-user-extra': { 'x/y': ['z'] } })],
    'Bearer t extra-x%2fy=z group=a, b uid=7 user=zoë',
  ],
  ['groups without a user', [config({ ...T, 'as-groups': ['a'] })], /needs a user name/],
  ['a token from a plugin', [config(exec({ token: 'run' }))], 'Bearer run'],
  [
    'a certificate from a plugin',
    [config(exec({ clientCertificateData: jane.certificatePem, clientKeyData: jane.keyPem }))],
    'jane',
  ],
  ['no token without TLS', [config(T, { server: 'http://$PLAIN' })], 'anonymous'],
  ['a token before a plugin', [config({ ...T, ...exec({}) })], 'Bearer t'],
  ['a plugin without credentials', [config(exec({}))], /needs a token/],
  ['a plugin of another version', [config(exec(T, { apiVersion: `${V1}beta1` }))], /no ExecCredential of/],
  ['a plugin without interactiveMode', [config(exec(T, { interactiveMode: '' }))], /interactiveMode must be/],
  ['a failing plugin', [config(exec(T, { command: 'false' }))], /exit code 1/],
  ['a missing plugin', [config(exec(T, { command: './none', installHint: 'Get\nit.' }))], /not installed\. Get it\./],
  ['malformed YAML', [config(T), 'a: 1\nb: c: d'], /1.config: yaml: line 2: /],
  [
    'a wrong type',
    [config(T), 'users:\n- name: x\n  user:\n    token: [a]'],
    /1.config: line 4: token must be a string/,
  ],
];

/** Registers one test per case. `getVersion` requests /version, and returns the `gitVersion` of the response. */
export function testKubeconfigs(
  getVersion: (KUBECONFIG: string, context: string) => Promise<string>,
  { checksMessages }: { readonly checksMessages: boolean },
): void {
  const servers = createServers();
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  before(async () => {
    folder = await temporaryFolder();
    await Promise.all([...servers.values()].map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
    await writeFile(join(folder.path, 'ca.crt'), ca.certificatePem);
    await writeFile(join(folder.path, 'plugin'), '#!/bin/sh\nprintf "$1" "$OUTPUT"\n', { mode: 0o700 });
  });
  after(async () => {
    for (const server of servers.values()) server.close();
    await folder.remove();
  });
  const write = async (file: object | string | null, i: number): Promise<string> => {
    const directory = join(folder.path, String(i));
    if (file === null) return join(directory, 'missing');
    const text = typeof file === 'string' ? file : JSON.stringify(file);
    await mkdir(directory, { recursive: true });
    await writeFile(join(directory, 'token'), `file-${i}\n`);
    await writeFile(
      join(directory, 'config'),
      text.replace(/\$([A-Z]+)/g, (_, name) => `127.0.0.1:${portOf(servers.get(name))}`),
    );
    return join(directory, 'config');
  };
  for (const [name, files, expected, context = ''] of CASES)
    test(name, async () => {
      const result = getVersion((await Promise.all(files.map(write))).join(delimiter), context);
      if (typeof expected === 'string') assert.equal(await result, expected);
      else await assert.rejects(result, checksMessages ? expected : Error);
    });
}

const portOf = (server: Server | undefined): number => (server?.address() as AddressInfo | undefined)?.port ?? 0;

/** Returns a server that echoes the credentials, and two proxies that lead only to it. */
function createServers(): ReadonlyMap<string, Server> {
  const pair = issueServing(ca, { commonName: 'server' }, ['127.0.0.1', 'api.test'], Date.now());
  const tls = { cert: pair.certificatePem, key: pair.keyPem, requestCert: true, rejectUnauthorized: false };
  const server = createServer(tls, ({ url = '', headers, socket }, response) => {
    const secure = socket as TLSSocket & { readonly servername: string | false };
    const impersonated = Object.entries(headers).flatMap(
      ([name, value]) => /^impersonate-(.*)/.exec(`${name}=${value}`)?.[1] ?? [],
    );
    const seen = [
      url.replace(/\/version.*/, ''),
      headers.authorization,
      secure.getPeerCertificate().subject?.CN,
      secure.servername,
      ...impersonated.sort(),
    ];
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify({ gitVersion: seen.filter(Boolean).join(' ') }), 'latin1');
  });
  const forward = (socket: Duplex): void =>
    void pipeline(socket, connect(portOf(server), '127.0.0.1'), socket, () => undefined);
  const plain = createHttpServer(({ headers }, response) => {
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify({ gitVersion: headers.authorization ?? 'anonymous' }));
  });
  const proxy = createHttpServer().on('connect', (_, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    forward(socket);
  });
  const socks = createTcpServer(async (socket) => {
    await once(socket, 'data');
    socket.write(Buffer.of(5, 2));
    if (String(await once(socket, 'data')) !== '\x01\x01a\x01b') return void socket.end(Buffer.of(1, 1));
    socket.write(Buffer.of(1, 0));
    await once(socket, 'data');
    socket.write(Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
    forward(socket);
  });
  return new Map(Object.entries({ SERVER: server, PLAIN: plain, PROXY: proxy, SOCKS: socks }));
}
