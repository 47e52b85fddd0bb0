import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { createCa, issueClient } from '../../apiserver/pki/certificate.ts';
import { kubeconfigPath, readKubeconfig } from '../../cli/flags/kubeconfig.ts';

describe('a kubeconfig', () => {
  let folder = '';
  const ca = createCa('test-ca', Date.now());
  const pair = issueClient(ca, { commonName: 'jane' }, Date.now());
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'keelson-kubeconfig-'));
    await writeFile(join(folder, 'ca.crt'), ca.certificatePem);
    await writeFile(join(folder, 'token'), 'secret\n');
  });
  after(() => rm(folder, { recursive: true, force: true }));

  async function read(user: object, cluster: object = {}): Promise<ReturnType<typeof readKubeconfig>> {
    const path = join(folder, 'config');
    const server = 'https://127.0.0.1:6443';
    const config = {
      'current-context': 'here',
      contexts: [{ name: 'here', context: { cluster: 'c', user: 'u' } }],
      clusters: [{ name: 'c', cluster: { server, 'certificate-authority': 'ca.crt', ...cluster } }],
      users: [{ name: 'u', user }],
    };
    await writeFile(path, JSON.stringify(config));
    return readKubeconfig(path);
  }

  it('returns the server, its CA and the user of the current context', async () => {
    const base64 = (text: string): string => Buffer.from(text).toString('base64');
    const { apiServers, identity } = await read({
      'client-certificate-data': base64(pair.certificatePem),
      'client-key-data': base64(pair.keyPem),
    });
    assert.deepEqual(apiServers.urls, ['https://127.0.0.1:6443']);
    assert.match(apiServers.ca ?? '', /BEGIN CERTIFICATE/);
    assert.match(identity.certificate?.cert ?? '', /BEGIN CERTIFICATE/);
    assert.deepEqual((await read({ token: 'one' })).identity, { token: 'one' });
    assert.deepEqual((await read({ tokenFile: 'token' })).identity, { token: 'secret' });
  });

  it('is rejected if it uses an unsupported feature', async () => {
    await assert.rejects(read({ exec: { command: 'login' } }), /users that sign in with "exec" are not supported/);
    await assert.rejects(read({}, { 'insecure-skip-tls-verify': true }), /insecure-skip-tls-verify is not supported/);
    await assert.rejects(read({}, { server: 'elsewhere' }), /the cluster has no server URL/);
    await assert.rejects(
      read({ 'client-certificate': 'none.crt', 'client-key': 'none.key' }),
      /cannot read .*none\.crt/,
    );
  });

  it('is the flag’s, the first of KUBECONFIG, or the one in the home directory', () => {
    assert.equal(kubeconfigPath('/a', { KUBECONFIG: '/b' }), '/a');
    assert.equal(kubeconfigPath('', { KUBECONFIG: `${delimiter}/b${delimiter}/c` }), '/b');
    assert.match(kubeconfigPath('', {}), /\.kube.config$/);
  });
});
