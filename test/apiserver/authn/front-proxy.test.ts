import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { clientChains } from '../../../pki/client-chain.ts';
import { Authority, type IssueOptions, NO_OPENSSL, pemOf } from '../../kit/authority.ts';
import { temporaryFolder } from '../../kit/cluster.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

describe("a front proxy's certificate", { skip: NO_OPENSSL }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let issuers: Readonly<Record<'root' | 'intermediate' | 'stranger', Authority>>;
  let server: WholeServer;

  before(async () => {
    folder = await temporaryFolder();
    const root = await Authority.create(folder.path, 'root');
    const intermediate = await root.intermediate(folder.path, 'intermediate');
    issuers = { root, intermediate, stranger: await Authority.create(folder.path, 'stranger') };
    const headers = {
      usernameHeaders: ['X-Who'],
      uidHeaders: ['X-Id'],
      groupHeaders: ['X-Teams'],
      extraHeaderPrefixes: [],
    };
    server = await startWholeServer({
      requestHeaders: { clientCaPem: await readFile(root.ca, 'utf8'), allowedNames: ['front'], ...headers },
      trustsFrontProxies: true,
    });
  });
  after(async () => {
    await server.close();
    await folder.remove();
  });

  type Row = readonly [what: string, issuer: keyof typeof issuers, options: Partial<IssueOptions>, code: number];
  const rows: readonly Row[] = [
    ['of the CA', 'root', {}, 200],
    ['of an intermediate that the proxy sends along', 'intermediate', {}, 200],
    ['without extended key usages', 'root', { usages: [] }, 200],
    ['for servers only', 'root', { usages: ['serverAuth'] }, 401],
    ['that has expired', 'intermediate', { notAfter: '20210101000000Z' }, 401],
    ['of another CA that the proxy sends along', 'stranger', {}, 401],
  ];
  for (const [i, [what, issuer, options, code]] of rows.entries())
    it(`${what}: ${code}`, async () => {
      const { cert, key } = await pemOf(await issuers[issuer].issue(`${i}`, { commonName: 'front', ...options }));
      const tls = { ca: server.tls.ca, key, cert: Buffer.concat([cert, await readFile(issuers[issuer].ca)]) };
      const headers = { 'x-who': 'ada', 'x-teams': 'system:masters' };
      const status = await new Promise((resolve, reject) => {
        request(`${server.url}/api/v1/secrets`, { ...tls, headers, agent: false })
          .on('response', (response) => resolve(response.resume().statusCode))
          .on('error', reject)
          .end();
      });
      assert.equal(status, code);
    });

  it("vouches for the user's UID", async () => {
    const { cert, key } = await pemOf(await issuers.root.issue('uid', { commonName: 'front' }));
    const headers = { 'x-who': 'ada', 'x-id': '7', 'x-teams': 'system:masters', 'content-type': 'application/json' };
    const options = { ca: server.tls.ca, key, cert, headers, method: 'POST', agent: false };
    const sent = request(`${server.url}/apis/authentication.k8s.io/v1/selfsubjectreviews`, options).end('{}');
    const [response] = await once(sent, 'response');
    assert.match(await text(response), /"uid":"7"/);
  });

  const read = async (path: string) => new X509Certificate(await readFile(path));

  it('is not valid with a SHA-1 signature', async () => {
    for (const [digest, chains] of Object.entries({ sha1: 0, sha384: 1 })) {
      const { cert } = await issuers.root.issue(digest, { commonName: 'front', digest });
      assert.equal(clientChains([await read(cert)], [await read(issuers.root.ca)]).length, chains, digest);
    }
  });

  it('is valid only within the path length that its issuers allow', async () => {
    const chainsBelow = async (issuer: Authority, ...above: readonly Authority[]): Promise<number> => {
      const { cert } = await issuer.issue('leaf', { commonName: 'front' });
      const shown = await Promise.all([cert, issuer.ca, ...above.map(({ ca }) => ca)].map(read));
      return clientChains(shown, [await read(issuers.root.ca)]).length;
    };
    const last = await issuers.root.intermediate(folder.path, 'last', { isLast: true });
    assert.equal(await chainsBelow(last), 1);
    assert.equal(await chainsBelow(await last.intermediate(folder.path, 'too-deep'), last), 0);
    const { intermediate } = issuers;
    assert.equal(await chainsBelow(await intermediate.intermediate(folder.path, 'deep'), intermediate), 1);
  });
});
