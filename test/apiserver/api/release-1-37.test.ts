import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { after, before, describe, it } from 'node:test';
import { createGunzip } from 'node:zlib';
import { featuresOf } from '../../../apiserver/scheme/features.ts';
import { eventually } from '../../kit/wait.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { type Answer, type Send, startWholeServer, type WholeServer } from '../kit/server.ts';

const HOME = '/api/v1/namespaces/default';
const SCALERS = '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers';
const MERGE = { 'content-type': 'application/merge-patch+json' };
const until = (check: () => unknown) =>
  eventually(
    'the assertion holds',
    async () => {
      await check();
      return true;
    },
    { timeoutMs: 30_000 },
  );
const containers = [{ name: 'c', image: 'x' }];
const metadata = { name: 'a' };
const tryOut = (send: Send, path: string, object: object): Promise<Answer> =>
  send('POST', `${path}?dryRun=All`, { metadata, ...object });

describe('Kubernetes 1.37', () => {
  const kv = new MemoryKv();
  let older: WholeServer;
  let newer: WholeServer;
  before(async () => {
    older = await startWholeServer({ kv });
    newer = await startWholeServer({ kv, tuning: { features: featuresOf('1.37') } });
  });
  after(() => Promise.all([newer, older].map((server) => server?.close())));

  const scaler = (minReplicas: number) => ({
    spec: {
      minReplicas,
      maxReplicas: 2,
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' },
      metrics: [{ type: 'External', external: { metric: { name: 'q' }, target: { type: 'Value', value: '1' } } }],
    },
  });
  const limited = [{ ...containers[0], resources: { limits: { cpu: '1', memory: '1Gi' } } }];
  const CASES: readonly (readonly [string, (send: Send) => Promise<unknown>, before: unknown, since: unknown])[] = [
    [
      'defaults maxUnavailable',
      async (send) => {
        const labels = { a: 'b' };
        const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } };
        return (await tryOut(send, '/apis/apps/v1/namespaces/default/statefulsets', { spec })).body.spec.updateStrategy
          .rollingUpdate;
      },
      { partition: 0 },
      { partition: 0, maxUnavailable: 1 },
    ],
    [
      'defaults preventPodSchedulingIfMissing',
      async (send) =>
        (await tryOut(send, '/apis/storage.k8s.io/v1/csidrivers', { spec: {} })).body.spec
          .preventPodSchedulingIfMissing,
      undefined,
      false,
    ],
    [
      'shows its defaults in an object of the earlier release',
      async (send) => {
        await older.send('POST', '/apis/storage.k8s.io/v1/csidrivers', { metadata: { name: 'old' }, spec: {} });
        return (await send('GET', '/apis/storage.k8s.io/v1/csidrivers')).body.items[0].spec
          .preventPodSchedulingIfMissing;
      },
      undefined,
      false,
    ],
    [
      'keeps the claims that the status of a Pod omits, unless the list is empty',
      async (send) => {
        const spec = { containers, resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 't' }] };
        const { name } = (await send('POST', `${HOME}/pods`, { metadata: { generateName: 'claims' }, spec })).body
          .metadata;
        const counts = [];
        for (const resourceClaimStatuses of [[{ name: 'gpu', resourceClaimName: 'c' }], null, []]) {
          const { body } = await send(
            'PATCH',
            `${HOME}/pods/${name}/status`,
            { status: { resourceClaimStatuses } },
            MERGE,
          );
          counts.push(body.status.resourceClaimStatuses?.length ?? 0);
        }
        return counts;
      },
      [1, 0, 0],
      [1, 1, 0],
    ],
    ['accepts minReplicas: 0', async (send) => (await tryOut(send, SCALERS, scaler(0))).code, 422, 201],
    [
      "counts an autoscaler's generations",
      async (send) => (await tryOut(send, SCALERS, scaler(1))).body.metadata.generation,
      undefined,
      1,
    ],
    [
      'selects slices by pool',
      async (send) =>
        (await send('GET', '/apis/resource.k8s.io/v1/resourceslices?fieldSelector=spec.pool.name=p')).code,
      400,
      200,
    ],
    [
      'derives Pod-level limits',
      async (send) =>
        (await tryOut(send, `${HOME}/pods`, { spec: { containers: limited, resources: { requests: { cpu: '2' } } } }))
          .body.spec.resources,
      { requests: { cpu: '2' } },
      { limits: { cpu: '2', memory: '1Gi' }, requests: { cpu: '2', memory: '1Gi' } },
    ],
    [
      'knows and drops alpha fields',
      async (send) => {
        const { body, warnings } = await tryOut(send, `${HOME}/pods`, {
          spec: { containers, volumes: [{ name: 'v', emptyDir: { mode: 448 } }] },
        });
        return [body.spec.volumes[0].emptyDir, warnings?.length];
      },
      [{}, 1],
      [{}, 0],
    ],
    [
      'accepts SELinux labels as mount options',
      async (send) =>
        (
          await tryOut(send, `${HOME}/pods`, {
            spec: { containers, securityContext: { seLinuxChangePolicy: 'MountOption' } },
          })
        ).code,
      422,
      201,
    ],
    [
      'keeps runningInUserNamespace',
      async (send) =>
        (await tryOut(send, '/api/v1/nodes', { status: { nodeInfo: { runningInUserNamespace: true } } })).body.status
          .nodeInfo.runningInUserNamespace,
      undefined,
      true,
    ],
    [
      'allows two more sysctls',
      async (send) => {
        const labels = {
          'pod-security.kubernetes.io/enforce': 'baseline',
          'pod-security.kubernetes.io/enforce-version': 'v1.37',
        };
        await send('POST', '/api/v1/namespaces', { metadata: { name: 'safe', labels } });
        const sysctls = ['tcp_slow_start_after_idle', 'tcp_notsent_lowat'].map((name) => ({
          name: `net.ipv4.${name}`,
          value: '0',
        }));
        return (
          await tryOut(send, '/api/v1/namespaces/safe/pods', { spec: { containers, securityContext: { sysctls } } })
        ).code;
      },
      403,
      201,
    ],
    [
      'prints more columns of CRDs',
      async (send) => {
        const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
        return (await send('GET', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', undefined, { accept }))
          .body.columnDefinitions.length;
      },
      2,
      8,
    ],
    [
      'reserves the names of static manifests',
      async (send) =>
        (
          await tryOut(send, '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
            metadata: { name: 'a.static.k8s.io' },
          })
        ).code,
      201,
      422,
    ],
  ];
  for (const [title, observe, before, since] of CASES)
    it(title, async () => assert.deepEqual([await observe(older.send), await observe(newer.send)], [before, since]));

  it('keeps an alpha field that the stored object uses', async () => {
    const volumes = [{ name: 'v', emptyDir: { mode: 448 } }];
    const stored = {
      apiVersion: 'v1',
      kind: 'PodTemplate',
      metadata: { name: 'alpha', namespace: 'default', uid: 'u' },
      template: { metadata: {}, spec: { containers, volumes } },
    };
    kv.put1('/registry/podtemplates/default/alpha', Buffer.from(JSON.stringify(stored)));
    const { body } = await newer.send(
      'PATCH',
      `${HOME}/podtemplates/alpha`,
      { metadata: { labels: { a: 'b' } } },
      MERGE,
    );
    assert.deepEqual(body.template.spec.volumes, volumes);
  });

  it('updates a CSINode with an empty status, and never stores that status', async () => {
    const envelope =
      'k8s\0\x0a\x1c\x0a\x11storage.k8s.io/v1\x12\x07CSINode\x12\x0e\x0a\x08\x0a\x02n1\x2a\x02u1\x12\x00\x1a\x00';
    for (const [{ send }, part] of [
      [older, ''],
      [newer, ''],
      [newer, '/status'],
    ] as const) {
      kv.put1('/registry/csinodes/n1', Buffer.from(envelope, 'latin1'));
      const change = {
        metadata: { labels: { a: 'b' } },
        ...(part !== '' && { status: { storageHealth: [{ name: 'd' }] } }),
      };
      const { code, body } = await send('PATCH', `/apis/storage.k8s.io/v1/csinodes/n1${part}`, change, MERGE);
      assert.deepEqual([code, body.status], [200, undefined]);
    }
  });

  it('exports the gates of the release, with their stages', async () => {
    const gatesOf = async ({ send }: WholeServer): Promise<readonly string[] | null> =>
      (await send('GET', '/metrics', undefined, { accept: 'text/plain' })).body.match(
        /(?<=^kubernetes_feature_enabled)\{name="(ClusterTrustBundle|HPAGeneration|KMSv1|WinDSR|StorageVersionAPI)".*/gm,
      );
    const unchanged = [
      '{name="KMSv1",stage="DEPRECATED"} 0',
      '{name="StorageVersionAPI",stage="ALPHA"} 0',
      '{name="WinDSR",stage=""} 1',
    ];
    assert.deepEqual(await gatesOf(older), ['{name="ClusterTrustBundle",stage="BETA"} 0', ...unchanged]);
    assert.deepEqual(await gatesOf(newer), [
      '{name="ClusterTrustBundle",stage=""} 1',
      '{name="HPAGeneration",stage="BETA"} 1',
      ...unchanged,
    ]);
  });

  it('marks other fields as required in OpenAPI', async () => {
    const requiredIn = async ({ send }: WholeServer): Promise<readonly unknown[]> => {
      const { schemas } = (await send('GET', '/openapi/v3/apis/apps/v1')).body.components;
      return ['Deployment', 'DeploymentCondition'].map((name) => schemas[`io.k8s.api.apps.v1.${name}`].required);
    };
    assert.deepEqual(await requiredIn(older), [undefined, ['type', 'status']]);
    assert.deepEqual(await requiredIn(newer), [['spec'], undefined]);
  });

  it('does not send reviews to webhooks', async () => {
    const path = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
    const rules = [{ operations: ['*'], apiGroups: ['authentication.k8s.io'], apiVersions: ['*'], resources: ['*'] }];
    const matchConditions = [{ name: 'fails', expression: 'object.missing == 1' }];
    const webhook = {
      name: 'a.example.com',
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      clientConfig: { url: older.url },
      rules,
      matchConditions,
    };
    await older.send('POST', path, { metadata, webhooks: [webhook] });
    const review = async ({ send }: WholeServer): Promise<number> =>
      (await send('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token: 'a' } })).code;
    await until(async () => assert.equal(await review(older), 403));
    assert.equal(await review(newer), 201);
    await older.send('DELETE', `${path}/a`);
  });

  it('compresses a watch list, and sends each later event immediately', async () => {
    const path = `${HOME}/configmaps`;
    await newer.send('POST', path, { metadata, data: { a: 'a'.repeat(100_000) } });
    const open = async ({ url, tls }: WholeServer, query: string): Promise<IncomingMessage> => {
      const request = get(`${url}${path}?watch=true&${query}`, {
        ...tls,
        agent: false,
        headers: { 'accept-encoding': 'gzip' },
      });
      return ((await once(request, 'response')) as [IncomingMessage])[0];
    };
    const list = 'sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan';
    for (const response of [await open(older, list), await open(newer, '')])
      assert.equal(response.destroy().headers['content-encoding'], undefined);
    const own = await startWholeServer({ kv, tuning: { features: featuresOf('1.37') } });
    const response = await open(own, list);
    let [text, sentBytes] = ['', 0];
    response.on('data', ({ length }: Buffer) => {
      sentBytes += length;
    });
    const unzipped = response.pipe(createGunzip()).on('data', (piece) => {
      text += piece;
    });
    await until(() => assert.match(text, /initial-events-end/));
    assert.ok(sentBytes < 10_000, `${sentBytes} bytes`);
    await newer.send('PATCH', `${path}/a`, { data: { b: 'b' } }, MERGE);
    await until(() => assert.match(text, /"b":"b"\}\}\}\n/));
    // The decoder verifies the checksum when the server ends the stream.
    const ended = once(unzipped, 'end');
    await own.close();
    await ended;
  });

  it('deletes an unreadable object, and no other, for a user with the verb', async () => {
    const path = `${HOME}/secrets`;
    const unsafe = { ignoreStoreReadErrorWithClusterBreakingPotential: true };
    await newer.send('POST', path, { metadata });
    kv.put1('/registry/secrets/default/garbage', Buffer.from('damaged'));
    kv.put1('/registry/secrets/default/sealed', Buffer.from('k8s:enc:aescbc:v1:lost:0123456789abcdef'));
    for (const [{ send }, name, options, code] of [
      [older, '/garbage', unsafe, 500],
      [newer, '/garbage', {}, 500],
      [newer, '/a', unsafe, 409],
      [newer, '/missing', unsafe, 404],
      [newer, '', unsafe, 422],
      [newer, '/garbage', { ...unsafe, gracePeriodSeconds: 0 }, 422],
      [newer, '/garbage', { ...unsafe, dryRun: ['All'] }, 200],
      [newer, '/garbage', unsafe, 200],
      [newer, '/garbage', unsafe, 404],
    ] as const)
      assert.equal((await send('DELETE', path + name, options)).code, code, `${name} ${JSON.stringify(options)}`);

    const RBAC = '/apis/rbac.authorization.k8s.io/v1/clusterroles';
    const rulesFor = (...verbs: string[]) => ({ rules: [{ apiGroups: [''], resources: ['secrets'], verbs }] });
    await newer.send('POST', RBAC, { metadata, ...rulesFor('delete') });
    await newer.send('POST', RBAC.replace('roles', 'rolebindings'), {
      metadata,
      roleRef: { kind: 'ClusterRole', name: 'a' },
      subjects: [{ kind: 'User', name: 'deputy' }],
    });
    const remove = () => newer.send('DELETE', `${path}/sealed`, unsafe, { 'impersonate-user': 'deputy' });
    await until(async () =>
      assert.match((await remove()).body.message, /not permitted to do "unsafe-delete-ignore-read-errors"/),
    );
    await newer.send('PATCH', `${RBAC}/a`, rulesFor('delete', 'unsafe-delete-ignore-read-errors'), MERGE);
    await until(async () => assert.equal((await remove()).code, 200));
    assert.equal((await newer.send('GET', `${path}/a`)).code, 200);
  });
});
