import assert from 'node:assert/strict';
import { chmod, readFile, symlink } from 'node:fs/promises';
import { get } from 'node:https';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { yaml } from '../../apiserver/scheme/yaml-library.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { run, start } from '../kit/process.ts';

suite('programs called etcd and kube-apiserver', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  const program = (name: string): string => join(folder.path, name);
  before(async () => {
    folder = await temporaryFolder();
    await chmod(KEELSON, 0o755);
    for (const name of ['etcd', 'kube-apiserver']) await symlink(KEELSON, program(name));
  });
  after(() => folder.remove());

  test('print the output that scripts parse', { timeout: 180_000 }, async () => {
    assert.match((await run(program('kube-apiserver'), ['--version'])).stdout, /^Kubernetes v1\.\d+\.\d+\S*\n$/);
    const { code, stdout } = await run(program('kube-apiserver'), ['--help']);
    assert.equal(code, 0);
    assert.match(stdout, /--etcd-servers/);
  });

  test("start by the flags of controller-runtime's envtest", { timeout: 180_000 }, async () => {
    const [client, peer, secure] = await freePorts(3);
    const url = `http://127.0.0.1:${client}`;
    const etcd = start(program('etcd'), [
      `--advertise-client-urls=${url}`,
      `--data-dir=${join(folder.path, 'data')}`,
      `--listen-client-urls=${url}`,
      `--listen-peer-urls=http://localhost:${peer}`,
      '--unsafe-no-fsync=true',
    ]);
    try {
      await etcd.waitFor(/ready to serve client requests/, 60_000);
      const server = start(program('kube-apiserver'), [
        '--allow-privileged=true',
        '--authorization-mode=RBAC',
        '--bind-address=127.0.0.1',
        `--cert-dir=${join(folder.path, 'certificates')}`,
        '--disable-admission-plugins=ServiceAccount',
        '--insecure-port=0', // envtest passes it where --help has it
        `--etcd-servers=${url}`,
        `--secure-port=${secure}`,
        '--service-cluster-ip-range=10.0.0.0/24',
      ]);
      try {
        await server.waitFor(/wrote a kubeconfig/, 60_000);
        // The probe is forbidden until the bootstrap roles are loaded; envtest retries too.
        for (let tries = 0; (await statusOf(`https://127.0.0.1:${secure}/readyz`)) !== 200; tries++) {
          assert.ok(tries < 100, 'the API server does not get ready');
          await delay(100);
        }
        const queues = await queuesOf(join(folder.path, 'certificates', 'admin.kubeconfig'));
        assert.ok(queues.includes('flow-control'), queues.join());
        assert.ok(!queues.includes('namespace-deletion'), 'that is the work of a kube-controller-manager');
      } finally {
        assert.equal(await server.stop(), 0, server.errors());
      }
    } finally {
      assert.equal(await etcd.stop(), 0);
    }
  });
});

/** The status of a server whose certificate this process does not trust. */
function statusOf(url: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get(url, { rejectUnauthorized: false, timeout: 10_000 }, (response) => {
      response.resume();
      resolve(response.statusCode);
    }).on('error', reject);
  });
}

/**
 * Returns the names of the controller queues in an API server's metrics, which are those of the running controllers.
 */
async function queuesOf(kubeconfig: string): Promise<readonly string[]> {
  const { clusters, users } = yaml().parse(await readFile(kubeconfig, 'utf8')) as {
    clusters: { cluster: Record<string, string> }[];
    users: { user: Record<string, string> }[];
  };
  const [cluster, user] = [clusters[0]?.cluster ?? {}, users[0]?.user ?? {}];
  const pem = (text = ''): string => Buffer.from(text, 'base64').toString('utf8');
  const tls = {
    ca: pem(cluster['certificate-authority-data']),
    cert: pem(user['client-certificate-data']),
    key: pem(user['client-key-data']),
  };
  const text = await new Promise<string>((resolve, reject) => {
    get(`${cluster['server']}/metrics`, { ...tls, timeout: 10_000 }, (response) => {
      response.setEncoding('utf8');
      let body = '';
      response.on('data', (chunk: string) => {
        body += chunk;
      });
      response.on('end', () => resolve(body));
    }).on('error', reject);
  });
  return [...text.matchAll(/^workqueue_adds_total\{name="([^"]+)"\}/gm)].map(([, name = '']) => name);
}
