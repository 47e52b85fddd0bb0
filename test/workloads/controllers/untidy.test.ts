/** One case for each class of differences on untidy states. Those of Services are in untidy-endpoints.test.ts. */
import assert from 'node:assert/strict';
import { after, before, describe, it, test } from 'node:test';
import { CONTROLLER_LIMITS } from '../../../apiserver/controller-runner/limits.ts';
import { namespaceDefaults } from '../../../apiserver/controllers/namespace-defaults.ts';
import { cronJobController } from '../../../workloads/controllers/batch/cron-job.ts';
import { jobController } from '../../../workloads/controllers/batch/job.ts';
import { ephemeralVolumeController } from '../../../workloads/controllers/storage/ephemeral.ts';
import {
  claimProtectionController,
  volumeProtectionController,
} from '../../../workloads/controllers/storage/protection.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';
import { readManual } from '../../conformance/doc-steps.ts';
import { COVERED, NOT_COVERED } from '../generated/untidy/coverage.ts';
import { type Body, claim, pod, storageCluster, volume } from '../storage/kit.ts';

const CORE = '/api/v1/namespaces/default';
const labels = { app: 'web' };
const WORKLOAD = { selector: { matchLabels: labels }, template: { metadata: { labels }, ...pod([]) } };

test('every built-in controller has untidy scenarios, or a reason for having none', () => {
  const builtIn = readManual('reference/controllers.md').match(/(?<=^\| `)[a-z-]+(?=` \| `)/gm);
  assert.deepEqual([...Object.keys(COVERED), ...Object.keys(NOT_COVERED)].sort(), builtIn?.sort());
});

test('claims and volumes get their protection back', async (t) => {
  const s = storageCluster(t, () => [claimProtectionController, volumeProtectionController]);
  await s.create('pvc', 'data', claim());
  await s.create('pv', 'data', volume());
  await s.lead();
  for (const kind of ['pvc', 'pv'] as const) {
    await s.change(kind, 'data', ({ metadata }) => delete metadata.finalizers);
    assert.deepEqual((await s.get(kind, 'data')).metadata.finalizers, [`kubernetes.io/${kind}-protection`]);
  }
});

test("an ephemeral volume's claim without an owner can be deleted, and is then replaced", async (t) => {
  const s = storageCluster(t, () => [claimProtectionController, ephemeralVolumeController]);
  await s.create('pvc', 'user-disk', claim());
  const volumes = [{ name: 'disk', ephemeral: { volumeClaimTemplate: claim() } }];
  await s.create('pod', 'user', pod([], { nodeName: 'a', volumes }));
  await s.lead();
  await s.remove('pvc', 'user-disk');
  assert.equal((await s.get('pvc', 'user-disk')).metadata.ownerReferences?.[0].name, 'user');
});

test("a CronJob's orphaned Job forbids another run until it is gone", async (t) => {
  const s = storageCluster(t, () => [cronJobController()]);
  const jobTemplate = { spec: { template: pod([], { restartPolicy: 'Never' }) } };
  await s.create('cronJob', 'cron', { spec: { schedule: '* * * * *', concurrencyPolicy: 'Forbid', jobTemplate } });
  await s.lead();
  await s.advance(120_000);
  const { name } = s.list('job')[0].metadata;
  await s.change('job', name, ({ metadata }) => delete metadata.ownerReferences);
  await s.advance(120_000);
  assert.equal(s.list('job').length, 1);
  await s.remove('job', name);
  await s.change('job', name, ({ metadata }) => delete metadata.finalizers);
  assert.notEqual((await s.get('cronJob', 'cron')).status.active[0].name, name);
});

test('a suspended Job does not fail by the exit code of a Pod that it has stopped', async (t) => {
  const s = storageCluster(t, () => [jobController()]);
  const podFailurePolicy = { rules: [{ action: 'FailJob', onExitCodes: { operator: 'NotIn', values: [42] } }] };
  await s.create('job', 'work', {
    spec: { podFailurePolicy, template: pod([], { nodeName: 'a', restartPolicy: 'Never' }) },
  });
  await s.lead();
  await s.change('job', 'work', ({ spec }) => (spec.suspend = true));
  await s.change('pod', `${s.list('pod')[0].metadata.name}/status`, ({ status }) => {
    status.phase = 'Failed';
    status.containerStatuses = [{ name: 'main', state: { terminated: { exitCode: 143 } } }];
  });
  assert.deepEqual(
    (await s.get('job', 'work')).status.conditions.map(({ type }: Body) => type),
    ['Suspended'],
  );
});

test('the root CA is repaired completely, however often a backup overwrites it', async (t) => {
  const s = storageCluster(t, () => [namespaceDefaults({ onError: assert.fail }, { rootCaPem: 'ours' })]);
  await s.create('namespace', 'default', {});
  await s.lead();
  const changes = [
    ({ data }: Body) => (data.extra = 'text'),
    ({ metadata }: Body) => delete metadata.annotations,
    ...new Array(CONTROLLER_LIMITS.repairTurns + 1).fill(({ data }: Body) => (data['ca.crt'] = 'theirs')),
  ];
  for (const change of changes) {
    await s.change('configMap', 'kube-root-ca.crt', change);
    const { data, metadata } = await s.get('configMap', 'kube-root-ca.crt');
    assert.deepEqual([data, Object.keys(metadata.annotations)], [{ 'ca.crt': 'ours' }, ['kubernetes.io/description']]);
    await s.advance(CONTROLLER_LIMITS.repairTurnMs + 1);
  }
});

describe('with all controllers', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(0);
    await cluster.until(`${CORE}/serviceaccounts/default`, Boolean, 'Pods can be created');
  });
  after(() => cluster.close());

  it('a Secret whose token and account UID were blanked is filled again', async () => {
    const annotations = { 'kubernetes.io/service-account.name': 'default', 'kubernetes.io/service-account.uid': '' };
    const type = 'kubernetes.io/service-account-token';
    await cluster.create(`${CORE}/secrets`, { metadata: { name: 'blank', annotations }, type, data: { token: '' } });
    await cluster.until(`${CORE}/secrets/blank`, (secret) => Boolean(secret?.data.token), 'it has a token');
  });

  it("a budget ignores a Deployment that only has the name of a ReplicaSet's owner", async () => {
    const apps = '/apis/apps/v1/namespaces/default';
    const budgets = '/apis/policy/v1/namespaces/default/poddisruptionbudgets';
    const metadata = { name: 'web' };
    await cluster.create(`${apps}/deployments`, { metadata, spec: { ...WORKLOAD, replicas: 5, paused: true } });
    // The garbage collector cannot look up an owner in a version that is not served.
    const owner = { apiVersion: 'apps/v1beta1', kind: 'Deployment', name: 'web', uid: 'old', controller: true };
    await cluster.create(`${apps}/replicasets`, {
      metadata: { ...metadata, ownerReferences: [owner] },
      spec: WORKLOAD,
    });
    await cluster.create(budgets, { metadata, spec: { maxUnavailable: 1, selector: WORKLOAD.selector } });
    await cluster.until(`${budgets}/web`, ({ status }) => status.expectedPods === 1, 'it expects one Pod');
  });

  it("a Pod's deleted ResourceClaim is created again from its template", async () => {
    const group = '/apis/resource.k8s.io/v1/namespaces/default';
    const spec = { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName: 'gpu' } }] } };
    await cluster.create(`${group}/resourceclaimtemplates`, { metadata: { name: 'gpu' }, spec: { spec } });
    const resourceClaims = [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }];
    await cluster.create(`${CORE}/pods`, { metadata: { name: 'user' }, ...pod([], { resourceClaims }) });
    const claimOf = ({ status }: Body): string | undefined => status.resourceClaimStatuses?.[0].resourceClaimName;
    const first = claimOf(await cluster.until(`${CORE}/pods/user`, (one) => Boolean(claimOf(one)), 'it has a claim'));
    await cluster.remove(`${group}/resourceclaims/${first}`);
    await cluster.until(`${CORE}/pods/user`, (one) => claimOf(one) !== first, 'it has another claim');
  });
});
