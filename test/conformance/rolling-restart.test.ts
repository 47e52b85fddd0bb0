import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, get } from 'node:https';
import { after, before, describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../io/node/free-ports.ts';
import { keysIn } from '../../server/apiserver/credentials.ts';
import { sendTo } from '../apiserver/kit/server.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { layOutMembers, type MemberLayout, memberFlags } from '../kit/etcd.ts';
import { LOOPBACK } from '../kit/hosts.ts';
import { startBalancer } from '../kit/masters.ts';
import { type Running, start } from '../kit/process.ts';
import { IS_RELEASE_RUN, variants } from '../kit/variants.ts';
import { eventually } from '../kit/wait.ts';
import { startHaproxy } from './masters-kit.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const SERVERS = [0, 1, 2];
const WAIT = { timeoutMs: 60_000, everyMs: 250 };

describe('three plain servers behind keelson balance', { timeout: 600_000 }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let ports: readonly number[] = [];
  let agent: Agent;
  let members: readonly MemberLayout[] = [];
  let balancer: Awaited<ReturnType<typeof startBalancer>>;
  const servers: Running[] = [];
  const apiUrl = (i: number): string => `https://127.0.0.1:${ports[i]}`;
  const send = (url: string, method: string, path: string, body?: unknown) =>
    sendTo(url, agent, { method, path, body, headers: undefined });

  function startServer(i: number, shutdownDelay = '1s'): Promise<true> {
    servers[i] = start(process.execPath, [
      ...[KEELSON, 'server', ...memberFlags(members[i] ?? assert.fail(), members), `--cert-dir=${folder.path}`],
      ...['--bind-address=127.0.0.1', `--secure-port=${ports[i]}`, '--admin-kubeconfig=none'],
      `--shutdown-delay-duration=${shutdownDelay}`,
    ]);
    const isReady = async (): Promise<boolean> => (await send(apiUrl(i), 'GET', '/readyz')).code === 200;
    return eventually(`server ${i} is ready`, isReady, { ...WAIT, about: () => servers[i]?.errors() ?? '' });
  }

  /** Creates and then updates objects at each URL, without any retry, while `during` runs. Returns their names. */
  async function underLoad(prefix: string, urls: readonly string[], during: () => Promise<void>): Promise<string[]> {
    const names: string[] = [];
    const failures: string[] = [];
    let isDone = false;
    const write = async (url: string, name: string): Promise<void> => {
      const created = await send(url, 'POST', MAPS, { metadata: { name } });
      assert.equal(created.code, 201, JSON.stringify(created.body));
      names.push(name);
      const updated = await send(url, 'PUT', `${MAPS}/${name}`, { ...created.body, data: { a: 'b' } });
      assert.equal(updated.code, 200, JSON.stringify(updated.body));
    };
    const writers = urls.map(async (url, writer) => {
      for (let i = 0; !isDone; i++) {
        await write(url, `${prefix}-${writer}-${i}`).catch((error: unknown) => failures.push(String(error)));
        await pause(IS_RELEASE_RUN ? 10 : 150);
      }
    });
    const progress = (): Promise<true> => {
      const wanted = names.length + 10;
      return eventually('writes succeed', () => names.length >= wanted, {
        ...WAIT,
        about: () => `${failures[0]}`,
      });
    };
    try {
      await progress();
      await during();
      await progress();
    } finally {
      isDone = true;
      await Promise.all(writers);
    }
    assert.deepEqual(failures, []);
    return names;
  }

  /** Returns the events of one watch. */
  async function* events(url: string, from: string) {
    const path = `${MAPS}?watch=true&allowWatchBookmarks=true&resourceVersion=${from}`;
    const [response] = (await once(get(url + path, { agent }), 'response')) as [IncomingMessage];
    let rest = '';
    for await (const text of response.setEncoding('utf8')) {
      const lines = `${rest}${text}`.split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines)
        yield JSON.parse(line) as { type: string; object: { metadata: { name?: string; resourceVersion: string } } };
    }
  }

  before(async () => {
    folder = await temporaryFolder();
    ports = await freePorts(3);
    members = await layOutMembers(folder.path, 3);
    const { ca, admin } = (await keysIn(folder.path)).pki;
    agent = new Agent({ keepAlive: true, ca: ca.certificatePem, cert: admin.certificatePem, key: admin.keyPem });
    await Promise.all(SERVERS.map((i) => startServer(i)));
    balancer = await startBalancer(LOOPBACK, SERVERS.map(apiUrl));
  });
  after(async () => {
    agent?.destroy();
    await Promise.all([balancer, ...servers].map((each) => each?.stop('SIGKILL')));
    await folder?.remove();
  });

  it('a rolling restart fails no request, and a watch resumes from its final bookmarks', async () => {
    let from: string = (await send(balancer.url, 'GET', MAPS)).body.metadata.resourceVersion;
    const added: string[] = [];
    const endings: string[] = [];
    const watching = (async () => {
      for (;;) {
        let last = 'nothing';
        for await (const { type, object } of events(balancer.url, from)) {
          assert.match(type, /^(?:ADDED|MODIFIED|BOOKMARK)$/, JSON.stringify(object));
          const { name = '', resourceVersion } = object.metadata;
          if (name === 'end') return;
          if (type === 'ADDED' && name.startsWith('rolling')) added.push(name);
          [last, from] = [type, resourceVersion];
        }
        endings.push(last);
      }
    })();
    watching.catch(() => undefined); // awaited below
    const names = await underLoad('rolling', Array(4).fill(balancer.url), async () => {
      for (const i of SERVERS) {
        assert.equal(await servers[i]?.stop(), 0, servers[i]?.errors());
        await startServer(i);
      }
    });
    await send(balancer.url, 'POST', MAPS, { metadata: { name: 'end' } });
    await watching;
    assert.deepEqual(added.sort(), names.sort());
    assert.deepEqual([...new Set(endings)], ['BOOKMARK']);
  });

  it('clients of the other servers see no error when a server is killed', async () => {
    for (const i of variants(SERVERS)) {
      const others = SERVERS.filter((other) => other !== i).map(apiUrl);
      await underLoad(`killed-${i}`, [...others, ...others], async () => void (await servers[i]?.stop('SIGKILL')));
      await startServer(i);
    }
  });

  it("the manual's haproxy keeps a watch on a server that is stopping, and closes it once that freezes", async (t) => {
    await servers[0]?.stop('SIGKILL');
    await startServer(0, '10m');
    const [port] = await freePorts(1);
    const haproxy = await startHaproxy(LOOPBACK, folder.path, (text) =>
      text
        .replace(':7443', `:${port}`)
        .replace('10.0.0.1:6443', `127.0.0.1:${ports[0]}`)
        .replaceAll(/.* 10\.0\.0\..*\n/g, ''),
    );
    t.after(() => haproxy.stop('SIGKILL'));
    const create = (name: string) => send(apiUrl(1), 'POST', MAPS, { metadata: { name } });
    const from: string = (await create('before-haproxy')).body.metadata.resourceVersion;
    const watch = events(`https://127.0.0.1:${port}`, from);
    const expectEvent = async (name: string): Promise<void> => {
      await create(name);
      for (let seen: string | undefined; seen !== name; )
        seen = ((await watch.next()).value ?? assert.fail('the watch has ended')).object.metadata.name;
    };
    await expectEvent('while-ready');
    servers[0]?.child.kill('SIGTERM');
    await haproxy.waitFor(/m1 is stopping/, WAIT.timeoutMs);
    await expectEvent('while-stopping');
    servers[0]?.child.kill('SIGSTOP');
    await assert.rejects(async () => {
      for await (const _ of watch);
    }, /aborted|ECONNRESET/);
    assert.match(haproxy.errors(), /m1 is DOWN/);
  });
});
