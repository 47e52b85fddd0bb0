import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { shell } from '../../base/shell-word.ts';
import { readKubeconfig } from '../../cli/flags/kubeconfig.ts';
import type { Cluster } from '../../embed/keelson.d.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { sendOnce } from '../../kube-client/connections.ts';
import type { ClusterUsage } from '../../kube-client/usage/merge.ts';
import { nodeHost } from '../../server/host/node.ts';
import { observeApiServer } from '../../server/master/status/api-servers.ts';
import type { NotChecked } from '../../server/master/status/observation.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { type RunResult, run, start } from '../kit/process.ts';

/** A user whose name would clear a terminal in two ways. */
const NAME = 'eve\u001b[2J\u009b2J';

describe('keelson top', { timeout: 120_000 }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let cluster: Cluster;
  let url = '';
  const top = (...args: readonly string[]): Promise<RunResult> =>
    run(process.execPath, [KEELSON, 'top', ...args], { env: { KUBECONFIG: cluster.kubeconfig } });

  before(async () => {
    folder = await temporaryFolder();
    const tokens = join(folder.path, 'tokens');
    await writeFile(tokens, `eves-token,${NAME},1,system:masters\njanes-token,jane,2\n`);
    cluster = await startCluster({ flags: { 'token-auth-file': tokens }, manifests: [] });
    const { apiServers } = readKubeconfig(cluster);
    url = apiServers.urls[0] ?? '';
    const body = { metadata: { name: 'large' }, data: { text: 'x'.repeat(500_000) } };
    const request = { url: `${url}/api/v1/namespaces/default/configmaps`, method: 'POST', body, timeoutMs: 30_000 };
    assert.equal((await sendOnce({ ...apiServers, token: 'eves-token' }, request)).status, 201);
  });
  after(async () => {
    await cluster?.stop();
    await folder?.remove();
  });

  it('prints sorted JSON without control characters', async () => {
    const { stdout } = await top('--sort=stored', '--limit=1', '-o', 'json');
    assert.doesNotMatch(stdout, /(?!\n)\p{Cc}/u);
    const { servers, missing, users, namespaces, resources } = JSON.parse(stdout) as ClusterUsage;
    assert.deepEqual([servers.length, missing], [1, []]);
    const heaviest = [...users, ...namespaces, ...resources];
    assert.deepEqual(
      heaviest.map(({ name, storedBytes }) => [name, Math.round(storedBytes / 100_000)]),
      [NAME, 'default', 'configmaps'].map((name) => [name, 5]),
    );
  });

  it('refreshes on a terminal until Ctrl-C', async (t) => {
    if (!existsSync('/usr/bin/script')) return t.skip('no program `script` makes a terminal here');
    const command = [process.execPath, KEELSON, 'top', '--by=user', '--sort=stored', '--interval=100ms'];
    const env = { SHELL: '/bin/sh', TERM: 'xterm', KUBECONFIG: cluster.kubeconfig };
    const terminal = start('/usr/bin/script', ['-qec', shell`exec ${command}`, '/dev/null'], {
      env,
    });
    t.after(() => terminal.stop('SIGKILL'));
    await terminal.waitFor(/(?:Ctrl-C ends it.*?eve%1B\[2J%C2%9B2J.*?){2}/s, 60_000);
    terminal.child.stdin?.write('\u0003');
    assert.equal(await terminal.exited, 0);
  });

  it('reports a missing permission in one line', async () => {
    const path = join(folder.path, 'jane');
    const text = await readFile(cluster.kubeconfig, 'utf8');
    await writeFile(path, text.replace(/client-certificate-data: \S+\s+client-key-data: \S+/, 'token: janes-token'));
    const { code, stdout, stderr } = await top('--kubeconfig', path);
    assert.deepEqual([code, stdout], [1, '']);
    assert.match(stderr, /^keelson: cannot read the usage: permission to get \/keelson\/v1\/usage is required.*\n$/);
  });

  it('is no failed check of `keelson status` for such a user', async () => {
    const notChecked: NotChecked[] = [];
    const access = { ...readKubeconfig(cluster).apiServers, token: 'janes-token' };
    await observeApiServer({ url, master: 'm1' }, { host: nodeHost, access, timeoutMs: 30_000, notChecked });
    assert.deepEqual(
      notChecked.map(({ subject, failed }) => [subject, failed]),
      [['shortages of m1', false]],
    );
  });
});
