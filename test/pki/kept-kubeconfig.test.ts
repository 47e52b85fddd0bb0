import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse, stringify } from 'yaml';
import { kubeconfig, writeKubeconfig } from '../../kube-client/kubeconfig-writer.ts';
import { createCa, issueClient } from '../../pki/certificate.ts';

// biome-ignore lint/suspicious/noExplicitAny: tests look into files freely.
type Config = any;

describe('a kubeconfig that is written again', () => {
  const ca = createCa('test-ca', Date.now());
  const client = issueClient(ca, { commonName: 'admin' }, Date.now());
  const [here, moved] = ['https://127.0.0.1:6443', 'https://127.0.0.1:7443'];
  let path = '';
  before(async () => {
    path = join(await mkdtemp(join(tmpdir(), 'keelson-kept-')), 'kubeconfig');
  });
  after(() => rm(join(path, '..'), { recursive: true, force: true }));

  const fresh = (): Config => parse(kubeconfig(here, ca.certificatePem, client));
  /** Returns this text as rewritten for a cluster at `server`. */
  const written = async (text: string, server: string): Promise<string> => {
    await writeFile(path, text);
    await writeKubeconfig(path, server, ca.certificatePem, client);
    return readFile(path, 'utf8');
  };

  it('follows a server to another port, also if the user has added a line', async () => {
    const at = (server: string): string => kubeconfig(server, ca.certificatePem, client);
    for (const added of ['', 'preferences: {}\n'])
      assert.equal(await written(at(here) + added, moved), at(moved) + added);
  });

  it('is left unchanged while it is still valid', async () => {
    const config = fresh();
    config.contexts[0].context.namespace = 'x';
    const text = `# mine\n${stringify(config, { sortMapEntries: true })}`;
    await writeFile(path, text);
    const { ino } = await stat(path);
    assert.equal(await written(text, here), text);
    assert.equal((await stat(path)).ino, ino);
  });

  it('keeps namespaces, contexts and other clusters when the cluster has moved', async () => {
    const config = fresh();
    config.contexts[0].context.namespace = 'on';
    config.contexts.push({ name: 'other', context: { cluster: 'other', user: 'eve' } });
    config.clusters.unshift({ name: 'other', cluster: { server: 'https://example.com' } });
    config.users.push({ name: 'eve', user: { token: 'secret' } });
    config['current-context'] = 'other';
    const text = await written(stringify(config, { version: '1.1' }), moved);
    config.clusters[1].cluster.server = moved;
    assert.deepEqual(parse(text), config);
    assert.match(text, /namespace: "on"/, 'kubectl reads YAML 1.1, where on is true without its quotes');
    assert.equal((await stat(path)).mode & 0o777, 0o600);
  });

  it('gets back the server, the CA and the credentials', async () => {
    const config = fresh();
    config.clusters[0].cluster = { server: 'https://example.com', 'insecure-skip-tls-verify': true };
    config.users = null;
    assert.deepEqual(parse(await written(stringify(config), here)), fresh());
  });

  it('gets a context for the cluster if it has none, and keeps one with another name', async () => {
    const config = fresh();
    assert.deepEqual(parse(await written(stringify({ ...config, contexts: null }), here)), config);
    config.contexts[0].name = 'home';
    const renamed = { ...config, 'current-context': 'home' };
    assert.deepEqual(parse(await written(stringify(renamed), here)), renamed);
    assert.deepEqual(parse(await written(stringify(config), here)), renamed);
  });

  it('is replaced when it cannot be read', async () => {
    for (const text of ['', 'no: [kubeconfig', '- 1', 'text'])
      assert.deepEqual(parse(await written(text, here)), fresh(), text);
  });
});
