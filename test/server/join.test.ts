import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { Registry } from 'prom-client';
import { AuditLog } from '../../apiserver/audit/audit-log.ts';
import { type Reply, textReply } from '../../apiserver/handlers/reply.ts';
import { serveApi } from '../../apiserver/http/serve.ts';
import { PREVIOUS_RELEASE, VERSION } from '../../base/version.ts';
import { memberOptions } from '../../config/member/options.ts';
import { Settings } from '../../config/settings.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { createCa, issueClient, issueServing, type KeyPair } from '../../pki/certificate.ts';
import { decodeKeyValue } from '../../proto/gen/etcd.ts';
import { compareCredentials } from '../../server/apiserver/compare-credentials.ts';
import { nodeHost } from '../../server/host/node.ts';
import { controlPlaneUrl } from '../../server/kubeadm/objects.ts';
import { findCluster, requestGrant } from '../../server/master/membership/client.ts';
import { joinStore } from '../../server/master/membership/join-store.ts';
import { registerToken } from '../../server/master/membership/preshared-token.ts';
import {
  GREETING_PATH,
  JOINING_PROGRAM,
  type JoinGrant,
  type JoinRequest,
  PAUSE_PATH,
} from '../../server/master/membership/protocol.ts';
import { joinRoutes } from '../../server/master/membership/routes.ts';
import { CONTROLLERS_PAUSE } from '../../server/master/recovery/pause.ts';
import { settleAbandonedJoin } from '../../server/master/rollout/lock.ts';
import type { MasterRecord } from '../../server/master/state/directory.ts';
import { createAuthorities } from '../../server/master/state/keys/authorities.ts';
import { MASTER_REQUEST } from '../../server/master/state/limits.ts';
import { commit } from '../../server/master/state/store.ts';
import {
  caHashOf,
  createToken,
  deleteToken,
  type JoinToken,
  NEVER_MS,
  readToken,
  requireToken,
  TOKENS,
  tokenText,
} from '../../server/master/state/token.ts';
import { findUnlimitedTokens } from '../../server/master/status/tokens.ts';
import { type RunningMember, runMember } from '../../server/member/run.ts';
import { removeMember } from '../../server/membership/remove.ts';
import { createLogger } from '../../server/process/log.ts';
import { assertSupportedReleases } from '../../setup/update/releases.ts';
import { eventually } from '../kit/wait.ts';
import { rangeOf } from '../kit/writers.ts';

const folder = await mkdtemp(join(tmpdir(), 'keelson-join-'));
const logger = createLogger({ level: 'fatal', format: 'json', outputs: ['stderr'] }, {});
const urls = (await freePorts(4)).map((port) => `http://127.0.0.1:${port}`);
const [firstClient = '', firstPeer = '', secondClient = '', secondPeer = ''] = urls;

function startMember(name: string, flags: Readonly<Record<string, string>>): Promise<RunningMember> {
  const usual = { name, 'data-dir': join(folder, name), 'unsafe-no-fsync': 'true', 'strict-reconfig-check': 'false' };
  return runMember(memberOptions(Settings.of('member', { ...usual, 'busy-poll': '0', ...flags })), logger);
}

const first = await startMember('first', { 'listen-client-urls': firstClient, 'listen-peer-urls': firstPeer });
await first.ready;
const { kv } = first;
after(async () => {
  await first.close();
  await rm(folder, { recursive: true, force: true });
});

describe('obtaining the credentials', () => {
  const authorities = createAuthorities(Date.now());
  const ca = { certificatePem: authorities['ca.crt'], keyPem: authorities['ca.key'] };
  const shared = { 'service-cluster-ip-range': '10.96.0.0/16' };
  const newToken = (ttlMs = 3_600_000): Promise<JoinToken> =>
    createToken(kv, nodeHost, { caPem: ca.certificatePem, ttlMs });
  const servingAs = (commonName: string, issuer: KeyPair): KeyPair =>
    issueServing(issuer, { commonName }, ['127.0.0.1'], Date.now());

  interface Attempt {
    readonly token?: () => Promise<JoinToken>;
    readonly joiner?: Partial<JoinRequest>;
    /** Replaces `JOINING_PROGRAM`. */
    readonly program?: Partial<JoinRequest>;
    readonly serving?: KeyPair;
    readonly caPem?: string;
    readonly skewMs?: number;
    readonly audit?: AuditLog;
    /** Overrides the routes. */
    readonly respond?: (path: string) => Reply | undefined;
  }

  it('reports to a worker node whether the controllers are paused', async () => {
    const readSettings = () => ({ shared, encrypts: false });
    const routes = joinRoutes({ ...nodeHost, kv, authorities, peerUrl: firstPeer, readSettings, logger });
    const tls = servingAs('kube-apiserver', ca);
    const server = await serveApi({
      clock: nodeClock,
      handler: async (request) => routes(request) ?? textReply(404, ''),
      host: '127.0.0.1',
      port: 0,
      tls: { cert: tls.certificatePem, key: tls.keyPem, clientCa: ca.certificatePem },
      logger,
      stop: () => undefined,
    });
    const url = `https://127.0.0.1:${server.port}${PAUSE_PATH}`;
    const ask = (issuer?: KeyPair) => {
      const pair = issuer && issueClient(issuer, { commonName: 'system:node:a' }, Date.now());
      return nodeHost.send(
        { isInsecure: true, cert: pair?.certificatePem, key: pair?.keyPem },
        { ...MASTER_REQUEST, url },
      );
    };
    const rejected = await Promise.all([ask(), ask(other)]);
    const texts = [];
    for (const write of [CONTROLLERS_PAUSE.put({}), CONTROLLERS_PAUSE.delete()]) {
      await commit(kv, [write]);
      texts.push((await ask(ca)).text);
    }
    await server.close();
    assert.deepEqual(texts, ['{"isPaused":true}', '{"isPaused":false}']);
    assert.deepEqual(
      rejected.map(({ status }) => status),
      [401, 401],
    );
  });

  it("extends a pre-shared token's life only for a restore, or on request", async () => {
    const registration = {
      token: { id: 'feed0000', secret: '1'.repeat(32), proofKey: 'key' },
      sealKey: authorities['seal.key'],
    };
    for (const [change, expected] of [
      [{ expiresMs: 1 }, 1],
      [{ expiresMs: 2 }, 1],
      [{ expiresMs: 3, renews: true }, 3],
      [{ expiresMs: NEVER_MS }, NEVER_MS],
      [{ expiresMs: 4 }, NEVER_MS],
    ] as const) {
      await registerToken(kv, { ...registration, ...change });
      assert.equal((await readToken(kv, 'feed0000'))?.expiresMs, expected);
    }
    assert.deepEqual(await findUnlimitedTokens(kv, {}), []);
    await commit(kv, [TOKENS.put({ id: 'feed0000', secretHash: '', expiresMs: NEVER_MS }, 'feed0000')]);
    assert.deepEqual(await findUnlimitedTokens(kv, {}), ['feed0000']);
    await deleteToken(kv, 'feed0000');
  });

  /** Returns the grant or the error message, and whether the server received a token. */
  async function attempt(how: Attempt): Promise<readonly [outcome: JoinGrant | string, wasSent: boolean]> {
    const { serving = servingAs('kube-apiserver', ca), caPem = ca.certificatePem, skewMs = 0 } = how;
    const host = { ...nodeHost, kv, peerUrl: firstPeer, readSettings: () => ({ shared, encrypts: false }), logger };
    const routes = joinRoutes({
      ...host,
      authorities: { ...authorities, 'ca.crt': caPem },
      clock: { ...nodeClock, wallMs: () => Date.now() + skewMs },
    });
    let wasSent = false;
    const server = await serveApi({
      clock: nodeClock,
      handler: async (request) => {
        wasSent ||= request.headers.authorization !== undefined;
        return how.respond?.(request.url) ?? routes(request, how.audit) ?? textReply(404, '');
      },
      host: '127.0.0.1',
      port: 0,
      tls: { cert: serving.certificatePem, key: serving.keyPem },
      logger,
      stop: () => undefined,
    });
    const target = {
      urls: [secondClient.replace('http', 'https'), `https://127.0.0.1:${server.port}`],
      host: nodeHost,
      reachMs: 0,
      token: await (how.token ?? newToken)(),
      onWaiting: () => undefined,
    };
    const joiner = {
      names: ['second'],
      peerUrl: secondPeer,
      shared: {},
      encrypts: false,
      ...(how.program ?? JOINING_PROGRAM),
      ...how.joiner,
    };
    const outcome = await findCluster(target)
      .then((found) => requestGrant(target, { caPem: found.caPem, joiner }))
      .catch((error: Error) => error.message);
    await server.close();
    return [outcome, wasSent];
  }

  it('a valid token obtains them', async () => {
    assert.deepEqual(await attempt({}), [{ authorities, endpoints: [firstClient], shared }, true]);
  });

  /** Imitates a master with this version in its greeting, and this status for `PAUSE_PATH`. */
  const greeting = (version: string | undefined, pauseStatus: number) => (path: string) => {
    const text = JSON.stringify({ caPem: ca.certificatePem, nowMs: Date.now(), version });
    return { [GREETING_PATH]: textReply(200, text), [PAUSE_PATH]: textReply(pauseStatus, '') }[path];
  };
  const { version: _, ...ofPrevious } = JOINING_PROGRAM;
  const tooOld = (subject: string): RegExp =>
    new RegExp(
      `${subject} has a release of Keelson before ${PREVIOUS_RELEASE}; install ${PREVIOUS_RELEASE} there first`,
    );

  it('masters of 0.7.0, which name no version, join and are joined', async () => {
    const [outcome] = await attempt({ program: ofPrevious, respond: greeting(undefined, 200) });
    assert.deepEqual(outcome, { authorities, endpoints: [firstClient], shared });
  });

  it('an update rejects an installed release or a running master that is too old', async (t) => {
    const tls = servingAs('kube-apiserver', ca);
    const serve = async (respond: (path: string) => Reply | undefined): Promise<string> => {
      const server = await serveApi({
        clock: nodeClock,
        handler: async ({ url }) => respond(url) ?? textReply(404, ''),
        host: '127.0.0.1',
        port: 0,
        tls: { cert: tls.certificatePem, key: tls.keyPem },
        logger,
        stop: () => undefined,
      });
      t.after(() => server.close());
      return `https://127.0.0.1:${server.port}`;
    };
    const check = async (version: string, ...apiUrls: readonly string[]): Promise<void> => {
      await writeFile(join(folder, 'package.json'), JSON.stringify({ version }));
      await assertSupportedReleases({ home: folder, apiUrls });
    };
    const down = secondClient.replace('http', 'https');
    const responses = [greeting(VERSION, 404), greeting(undefined, 200), greeting(undefined, 503), () => undefined];
    const harmless = [down, ...(await Promise.all(responses.map(serve)))];
    await check(PREVIOUS_RELEASE, ...harmless);
    await assert.rejects(check('0.6.0', ...harmless), tooOld('this machine'));
    const old = await serve(greeting(undefined, 403));
    await assert.rejects(check(VERSION, ...harmless, old), tooOld(`the master ${old}`));
  });

  const other = createCa('keelson-ca', Date.now());
  const impostor = servingAs('kube-apiserver', other);
  const deleted = async (): Promise<JoinToken> => {
    const token = await newToken();
    await deleteToken(kv, token.id);
    return token;
  };
  const ofReplacedCa = async (): Promise<JoinToken> => ({
    ...(await createToken(kv, nodeHost, { caPem: other.certificatePem, ttlMs: 3_600_000 })),
    caHash: (await newToken()).caHash,
  });
  const preshared = (sealKey: string) => async (): Promise<JoinToken> => {
    const token = { id: '0a1b2c3d', secret: '1'.repeat(32), proofKey: 'key' };
    assert.equal(await registerToken(kv, { token, sealKey, expiresMs: Date.now() + 3_600_000 }), 'added');
    return { ...token, caHash: caHashOf(ca.certificatePem) };
  };
  const failingAudit = new AuditLog(
    {
      rules: () => ({ level: 'Metadata', omitStages: [], omitManagedFields: false }),
      openSink: () => ({ record: async () => false, close: async () => undefined }),
    },
    { metrics: new Registry(), logger },
  );
  const rows: readonly (readonly [what: string, how: Attempt, message: RegExp, isSent: boolean])[] = [
    [
      'another cluster',
      { serving: impostor, caPem: other.certificatePem },
      /does not match the token.*setup join-commands.* or keelson token create/,
      false,
    ],
    ['a server that only has the CA certificate', { serving: impostor }, /cannot join https.*certificate/, false],
    [
      'a server that adds its own CA',
      { serving: impostor, caPem: other.certificatePem + ca.certificatePem },
      /cannot join https.*certificate/,
      false,
    ],
    ["a kubelet's certificate", { serving: servingAs('system:node:a', ca) }, /not that of a master/, false],
    ['a skewed clock', { skewMs: 600_000 }, /clock of this machine is \d+ s behind/, false],
    [
      'a wrong secret',
      { token: async () => ({ ...(await newToken()), secret: '0'.repeat(32) }) },
      /wrong or was deleted/,
      true,
    ],
    ['a deleted token', { token: deleted }, /wrong or was deleted/, true],
    ['a token of a replaced CA', { token: ofReplacedCa }, /older than the cluster's CA/, true],
    ['a pre-shared token of replaced keys', { token: preshared('0'.repeat(64)) }, /older than the cluster's CA/, true],
    [
      "a running master's replacement",
      { token: preshared(authorities['seal.key']), joiner: { peerUrl: firstPeer } },
      /belongs to the master first/,
      true,
    ],
    [
      'an expired token',
      { token: () => newToken(-1) },
      /the token expired at .*setup join-commands.* or keelson token create/,
      true,
    ],
    [
      "a node's token",
      { token: async () => ({ ...(await newToken()), id: 'abcdef', secret: '0123456789abcdef' }) },
      /a join token is required/,
      true,
    ],
    ['a join that a strict audit log cannot record', { audit: failingAudit }, /failed to store audit event/, true],
    ['a name in use', { joiner: { names: ['first'] } }, /another master is named first/, true],
    ['an address in use', { joiner: { peerUrl: firstPeer } }, /belongs to the master first/, true],
    [
      'another service range',
      { joiner: { shared: { 'service-cluster-ip-range': '10.1.0.0/16' } } },
      /10\.96\.0\.0\/16 in the cluster/,
      true,
    ],
    ['encryption on one master', { joiner: { encrypts: true } }, /runs without --encryption-provider-config/, true],
    [
      'a cluster on loopback',
      { joiner: { peerUrl: 'https://192.0.2.1:2380' } },
      /only one is a loopback address/,
      true,
    ],
    ['a cluster of 0.6.0', { respond: greeting(undefined, 403) }, tooOld('the master https://.*'), false],
    [
      'a cluster that names an old version',
      { respond: greeting('0.6.0', 200) },
      tooOld('the master https://.*'),
      false,
    ],
    ['a master of 0.3.0', { program: { takesSettings: true } }, tooOld('this machine'), true],
    ['a master that names an old version', { joiner: { version: '0.6.0' } }, tooOld('this machine'), true],
    [
      "a master without the cluster's release",
      { joiner: { releases: ['1.34'] } },
      /cluster serves Kubernetes 1\.3/,
      true,
    ],
    ['a malformed request', { joiner: { peerUrl: 'nonsense' } }, /malformed/, true],
  ];
  for (const [what, how, message, isSent] of rows) {
    it(`${what} is rejected${isSent ? '' : ' before the token is sent'}`, async () => {
      const [outcome, wasSent] = await attempt(how);
      assert.match(String(outcome), message);
      assert.equal(wasSent, isSent);
    });
  }

  it('a token is read with white space around it, and a wrong one is not repeated', async () => {
    const token = await newToken();
    assert.deepEqual(requireToken(` ${tokenText(token)}\r\n`, '--token'), token);
    assert.throws(() => requireToken('abcdef.0123456789abcdef', '--token'), /--token is a node's bootstrap token; run/);
    assert.throws(
      () => requireToken(tokenText(token).slice(0, -1), '--token'),
      /--token is incomplete or not a join token; run/,
    );
  });
});

it('API servers that did not join each other both report their different keys', async () => {
  const reported = new Set<string>();
  const stops = ['a', 'b'].map((server) =>
    compareCredentials(kv, {
      storePrefix: '/registry',
      own: () => ({ server, clientCas: [server], tokenKeys: [server] }),
      logger: { warn: () => void reported.add(server), debug: () => undefined },
      everyMs: 50,
    }),
  );
  try {
    await eventually('two warnings', () => reported.size === 2, { timeoutMs: 60_000 });
  } finally {
    for (const stop of stops) stop();
  }
});

describe('adding the member', () => {
  const connect = (...endpoints: readonly string[]): KvClient => connectKvClient({ endpoints });
  let state: MasterRecord['state'] = 'joining';

  /** Joins the second member. With `crashAfter`, nothing that it does after that step has any effect. */
  function joinSecond(crashAfter?: string): Promise<RunningMember> {
    let isDead = false;
    const step = async <T>(name: string, work: () => Promise<T>): Promise<T> => {
      if (isDead) throw new Error('crashed');
      const result = await work();
      isDead = name === crashAfter;
      if (isDead) throw new Error('crashed');
      return result;
    };
    const cluster = new Proxy(kv, {
      get:
        (target, name: string) =>
        (...args: unknown[]) =>
          step(name, async () => Reflect.apply(Reflect.get(target, name), target, args)),
    });
    const ports = { 'listen-client-urls': secondClient, 'listen-peer-urls': secondPeer };
    return joinStore({
      cluster,
      clock: nodeClock,
      connect,
      names: ['first', 'second'],
      peerUrl: secondPeer,
      mayVote: state === 'promoting',
      record: (change) =>
        step(change.state ?? 'name', async () => {
          state = change.state ?? state;
        }),
      start: async (initial) => {
        if (initial !== undefined) await rm(join(folder, 'second'), { recursive: true, force: true });
        return startMember('second', {
          ...ports,
          'initial-cluster-state': 'existing',
          ...(initial && { 'initial-cluster': initial }),
        });
      },
      print: () => undefined,
    });
  }

  const members = async (): Promise<readonly string[]> =>
    (await kv.memberList({ linearizable: false })).members
      .map(({ name, isLearner }) => (isLearner ? 'learner' : name))
      .sort();
  const joinKeys = async (): Promise<readonly ReturnType<typeof decodeKeyValue>[]> =>
    (await kv.range(rangeOf('/keelson/masters/join/', '/keelson/masters/join0'))).kvs.map(decodeKeyValue);

  it('a master removes the learner of a join that stopped, once its lock has expired', async () => {
    await assert.rejects(joinSecond('memberAdd'), /crashed/);
    assert.deepEqual(await members(), ['first', 'learner']);
    for (const { lease } of await joinKeys()) if (lease !== 0n) await kv.leaseRevoke({ ID: lease });
    assert.equal(await settleAbandonedJoin(kv, firstPeer, nodeClock), secondPeer);
    assert.deepEqual(await members(), ['first']);
    assert.deepEqual(await joinKeys(), []);
  });

  it('a join ends if its learner is removed and does not hear of it', { timeout: 60_000 }, async () => {
    const start = async () => {
      const list = await kv.memberList({ linearizable: true });
      for (const { ID, isLearner } of list.members) if (isLearner) await kv.memberRemove({ ID });
      return { kv, ended: new Promise<never>(() => undefined), close: async () => undefined };
    };
    const joiner = { cluster: kv, clock: nodeClock, connect, names: ['third'], peerUrl: 'http://127.0.0.1:1', start };
    const joining = joinStore({ ...joiner, mayVote: false, record: async () => undefined, print: () => undefined });
    await assert.rejects(joining, /was removed, or out of contact/);
    for (const { lease } of await joinKeys()) await kv.leaseRevoke({ ID: lease });
  });

  it('a join that crashes after each step in turn completes, and the member can be removed', async () => {
    for (const step of ['txn', 'name', 'memberAdd', 'promoting', 'memberPromote'])
      await assert.rejects(joinSecond(step), /crashed/, step);
    const second = await joinSecond();
    try {
      assert.equal(state, 'member');
      assert.deepEqual(await members(), ['first', 'second']);
      assert.deepEqual(await joinKeys(), []);
      const remove = (which: string, isDryRun = false): Promise<void> =>
        removeMember({ endpoints: [firstClient], clock: nodeClock, connect, which, isDryRun, print: () => undefined });
      await assert.rejects(remove('third'), /there is no member third/);
      await remove('second', true);
      assert.deepEqual(await members(), ['first', 'second']);
      await remove('second');
      assert.deepEqual(await members(), ['first']);
      await assert.rejects(remove('first'), /the only voter/);
    } finally {
      await second.close();
    }
  });
});

it("nodes get kubeadm's control plane endpoint, if there is one", () => {
  const own = 'https://m1:7443';
  const hosts = { lb: 'lb:7443', 'lb:443': 'lb:443', 'fd00::1': '[fd00::1]:7443', '[fd00::1]:80': '[fd00::1]:80' };
  for (const [endpoint, host] of Object.entries(hosts))
    assert.equal(controlPlaneUrl(`controlPlaneEndpoint: "${endpoint}"`, own), `https://${host}`);
  for (const text of ['', '{', 'a: b', 'controlPlaneEndpoint: ""']) assert.equal(controlPlaneUrl(text, own), own);
});
