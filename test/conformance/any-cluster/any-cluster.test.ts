import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Prng } from '../../../base/prng.ts';
import { withReader } from '../../../cli/past/archive.ts';
import { undelete } from '../../../cli/past/commands.ts';
import { type RevertOptions, revert } from '../../../cli/past/revert.ts';
import { startCluster } from '../../../embed/index.ts';
import { RequestSession } from '../../../history/by-request/session.ts';
import type { UndeleteReport } from '../../../history/reports.ts';
import { type ApiRequest, KubeClient } from '../../../kube-client/client.ts';
import { loadKubeconfig } from '../../../kube-client/kubeconfig.ts';
import type { Body } from '../../history/kit.ts';
import { client, Kubectl } from '../../kit/cluster.ts';
import { IS_RELEASE_RUN } from '../../kit/variants.ts';
import { eventually } from '../../kit/wait.ts';
import { KUBE_APISERVER } from '../kube-apiserver/kit.ts';
import {
  addCronJob,
  apply,
  assertReturns,
  change,
  createApplication,
  database,
  deleteNamespace,
  get,
  ordersCrd,
  settledStateOf,
  stateOf,
  untilGone,
  volumeOf,
} from './application.ts';
import { type Site, startSite, WAIT } from './site.ts';

const CHART = 'test/conformance/any-cluster/chart';
const SILENT = { show: () => undefined, confirm: async () => assert.fail('it has asked') };
const SEEDS = Array.from({ length: IS_RELEASE_RUN ? 24 : 4 }, (_, i) => i);

/** Loses the response to its first accepted write, as a command that is killed. It sends no other. */
class Dying extends KubeClient {
  isDead = false;
  #turn: Promise<unknown> = Promise.resolve();

  override sendForText(request: ApiRequest): ReturnType<KubeClient['sendForText']> {
    if (request.method === undefined || /dryRun|accessreviews/.test(request.path)) return super.sendForText(request);
    const sending = this.#turn.then(async () => {
      const response = await super.sendForText(request);
      this.isDead = response.status < 300;
      return this.isDead ? Promise.reject(new Error('killed')) : response;
    });
    this.#turn = sending;
    return sending;
  }
}

describe('undelete and revert in a recorded kube-apiserver', { skip: KUBE_APISERVER === undefined }, () => {
  const cleanups: (() => unknown)[] = [];
  let site: Site;

  async function undeleted(name: string, more = {}): Promise<string> {
    const { text, isComplete } = await undelete(name ? [name] : [], { ...site.options, ...more }, SILENT);
    assert.ok(isComplete, text);
    return text;
  }
  async function reverted(words: readonly string[], more: RevertOptions) {
    const { text, isComplete } = await revert(words, { ...site.options, ...more }, SILENT);
    assert.ok(isComplete, text);
    return text;
  }
  /** Returns a revision at which the archive has all that has been written. */
  async function mark(namespace: string): Promise<string> {
    const { body } = await site.api.call('POST', '/api/v1/namespaces/default/configmaps', {
      metadata: { generateName: `${namespace}-` },
    });
    const named = { group: '', resource: 'configmaps', namespace: 'default', name: body.metadata?.name ?? '' };
    const reading = { operation: 'history', named, parameters: new URLSearchParams() } as const;
    const read = () =>
      withReader(site.options.archive, {}, async (reader) => reader.read(reading).then(() => reader.last.to));
    return String(await eventually('the archive is current', read, { ...WAIT, everyMs: 1500, maxEveryMs: 1500 }));
  }

  before(async () => {
    site = await startSite(cleanups);
    await apply(site, 'default', [ordersCrd()]);
    await site.kubectl.ok(['wait', '--for=condition=Established', 'crd/orders.acme.io']);
  });
  after(async () => {
    for (const cleanup of cleanups.reverse()) await cleanup();
  });

  describe('in separate namespaces', { concurrency: 4 }, () => {
    it('brings a namespace back, after which Helm upgrades and a rollout is undone', async () => {
      await createApplication(site, 'shop');
      await site.helm('install', 'cart', CHART, '-n', 'shop');
      const state = await settledStateOf(site, 'shop');
      await deleteNamespace(site, 'shop');
      const command = ['undelete', 'namespace/shop', `--kubeconfig=${site.options.kubeconfig}`];
      const asked = await site.keelson(...command);
      assert.match(
        asked.stdout,
        /to restore +shop +jobs.batch\/migrate.*new UIDs.*Cluster: https:\S+ which is the rec/s,
      );
      assert.deepEqual([asked.code, (await get(site, '/api/v1/namespaces/shop')).code], [2, 404], asked.stderr);
      const { code, stdout, stderr } = await site.keelson(...command, '--yes');
      assert.equal(code, 0, stdout + stderr);
      assert.match(stdout, /restored +shop +secrets\/robot-token +it gets a new token/);
      assert.doesNotMatch(stdout, /admission changes|swordfish/);
      await assertReturns(site, 'shop', state);
      assert.deepEqual((await get(site, '/api/v1/namespaces/shop/pods?labelSelector=job-name%3Dmigrate')).items, []);
      assert.match(await undeleted('namespace/shop'), /Restored 0 objects/);

      const to = await mark('shop');
      await site.helm('upgrade', 'cart', CHART, '-n', 'shop', '--set=size=2');
      // This is how a revert leaves an object if it is killed before its second request.
      await site.kubectl.ok([
        'patch',
        '-n',
        'shop',
        'cm/cart',
        '--field-manager=keelson-revert',
        '-p',
        '{"data":{"size":"1"}}',
      ]);
      await reverted([], { to, namespace: 'shop', release: 'cart', deleteCreated: true });
      await site.helm('upgrade', 'cart', CHART, '-n', 'shop', '--set=size=3');
      await reverted([], { to, namespace: 'shop', release: 'cart', deleteCreated: true });
      assert.equal((await get(site, '/api/v1/namespaces/shop/configmaps/cart')).data.size, '1');
      await site.helm('upgrade', 'cart', CHART, '-n', 'shop', '--set=size=4');
      await site.kubectl.ok(['rollout', 'undo', 'deployment/web', '-n', 'shop']);
      const { spec } = await get(site, '/apis/apps/v1/namespaces/shop/deployments/web');
      assert.notEqual(spec.template.spec.containers[0].image, 'example/web:2');
    });

    it('finishes although the command is killed at every write', async () => {
      await createApplication(site, 'killed');
      await addCronJob(site, 'killed');
      const state = await settledStateOf(site, 'killed');
      await deleteNamespace(site, 'killed');
      const { apiServers, identity } = loadKubeconfig(site.options);
      await mark('killed');
      await withReader(site.options.archive, {}, async (reader) => {
        for (let kills = 0; ; kills++) {
          assert.ok(kills < 100, 'every run must make progress');
          const api = new Dying(apiServers, identity);
          const asking = new RequestSession(reader, api).ask('undelete', { resource: 'namespaces', name: 'killed' });
          const report = await asking
            .catch((error: unknown) => assert.ok(api.isDead, error as Error))
            .finally(() => api.close());
          if (report === undefined) continue;
          const { objects, blocked } = report as UndeleteReport;
          assert.deepEqual([blocked, objects.filter(({ outcome }) => outcome === 'failed')], [false, []]);
          return assert.ok(kills > 20, `${kills} kills`);
        }
      });
      await assertReturns(site, 'killed', state);
      assert.deepEqual((await get(site, '/api/v1/namespaces/killed/pods?labelSelector=job-name%3Dmigrate')).items, []);
    });

    for (const seed of SEEDS) {
      it(`reverses a generated mistake, seed ${seed}`, async () => {
        const random = new Prng(seed);
        const namespace = `seed-${seed}`;
        await createApplication(site, namespace, random);
        const state = await settledStateOf(site, namespace);
        const to = await mark(namespace);
        const remove = (...words: readonly string[]) => site.kubectl.ok(['delete', '-n', namespace, ...words]);
        const mistakes = [
          async () => {
            await remove('deployments,services,statefulsets,jobs,orders', '--all', '--cascade=foreground');
            await undeleted(`namespace/${namespace}`, { at: to });
          },
          async () => {
            await remove('deployment/web');
            await undeleted('deployment/web', { namespace });
            await assertReturns(site, namespace, state);
            await remove('deployment/web', '--cascade=foreground');
            await site.kubectl.ok(['patch', '-n', namespace, 'cm/settings', '-p', '{"data":{"colour":"blue"}}']);
            await site.kubectl.ok(['create', '-n', namespace, 'configmap', 'stray']);
            await reverted([], { to, namespace, deleteCreated: true });
          },
          async () => {
            await deleteNamespace(site, namespace);
            await undeleted(`namespace/${namespace}`);
            await change(site, `/api/v1/namespaces/${namespace}/configmaps/settings`, (map) => delete map.data);
            assert.match(await reverted([], { to, namespace }), /Reverted 1 object .* --until /s);
          },
          async () => {
            // kubectl can wait forever for an object that a controller creates again at once.
            await remove('configmap/kube-root-ca.crt', '--wait=false');
            const others = '--field-selector=metadata.name!=kube-root-ca.crt';
            await remove('services,configmaps,statefulsets', others, '--cascade=foreground');
            await undeleted('', { namespace, since: to });
          },
        ];
        await mistakes[seed % mistakes.length]?.();
        await assertReturns(site, namespace, state);
      });
    }

    it('creates an empty claim only with consent, and takes another port if the old one is taken', async () => {
      await site.api.call('POST', '/api/v1/namespaces', { metadata: { name: 'lost' } });
      const spec = { type: 'LoadBalancer', externalTrafficPolicy: 'Local', ports: [{ port: 80 }] };
      const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'front' }, spec };
      await apply(site, 'lost', [volumeOf('lost', 'Delete'), database(), service]);
      const claim = '/api/v1/namespaces/lost/persistentvolumeclaims/data-db-0';
      await eventually('the claim is bound', async () => (await get(site, claim)).status?.phase === 'Bound', WAIT);
      const old = await get(site, '/api/v1/namespaces/lost/services/front');
      await deleteNamespace(site, 'lost');
      await site.api.call('DELETE', '/api/v1/persistentvolumes/disk-lost');
      await untilGone(site, '/api/v1/persistentvolumes/disk-lost');
      await apply(site, 'default', [{ ...service, spec: old.spec }]);
      const first = await undelete(['namespace/lost'], site.options, SILENT);
      assert.match(first.text, /skipped +lost +statefulsets.apps\/db +its claim "data-db-0" does not return/);
      assert.match(
        first.text,
        /restored +lost +services\/front .* cluster IP \S+ is not available.* health check port.* node port/,
      );
      assert.deepEqual([first.isComplete, (await get(site, claim)).code], [false, 404]);
      assert.match(await undeleted('namespace/lost', { allowEmptyClaims: true }), /data-db-0 .* so it is empty/);
      assert.equal((await get(site, claim)).spec.volumeName, undefined);
    });

    it('writes nothing without every permission, and deletes nothing that was not recorded', async () => {
      await createApplication(site, 'team');
      await site.kubectl.ok(['create', 'rolebinding', 'own', '-n', 'team', '--clusterrole=admin', '--user=developer']);
      await site.api.call('POST', '/api/v1/namespaces', { metadata: { name: 'private' } });
      await site.api.call('POST', '/api/v1/namespaces/private/configmaps', { metadata: { name: 'diary' } });
      await settledStateOf(site, 'team');
      const to = await mark('team');
      await site.kubectl.ok(['delete', '-n', 'team', 'role/reader', 'configmap/settings']);
      const developer = { kubeconfig: site.developer, namespace: 'team' };
      await assert.rejects(undeleted('', { ...developer, since: to }), /you may not escalate roles\S+ in team$/);
      assert.equal((await get(site, '/api/v1/namespaces/team/configmaps/settings')).code, 404);
      await undeleted('configmap/settings', developer);
      assert.match(await reverted([], { to, namespace: 'private', deleteCreated: true }), /Nothing to revert/);
    });
  });

  it('brings back the last state of a namespace that was changed and deleted while nothing recorded it', async () => {
    let state: unknown;
    await site.unrecorded(async () => {
      await change(site, '/api/v1/namespaces/seed-0/configmaps/settings', (map) => delete map.data);
      await site.api.call('POST', '/api/v1/namespaces/seed-0/secrets', { metadata: { name: 'new' } });
      state = await stateOf(site, 'seed-0');
      await deleteNamespace(site, 'seed-0');
    });
    await mark('seed-0');
    assert.match(await undeleted('namespace/seed-0'), /recorded after an interruption/);
    await assertReturns(site, 'seed-0', state);
  });

  it('restores a dependent that is collected while the plan is shown', async () => {
    const path = '/api/v1/namespaces/shop/secrets/receipt';
    const order = '/apis/acme.io/v1/namespaces/shop/orders/first';
    await change(site, order, ({ metadata }) => Object.assign(metadata, { finalizers: ['acme.io/hold'] }));
    await site.api.call('DELETE', order);
    // The Secret outlives its owner, and the archive has that after the start of the deletion.
    await mark('shop');
    await change(site, path, ({ metadata }) => delete metadata.ownerReferences);
    await change(site, order, ({ metadata }) => delete metadata.finalizers);
    const dialog = { ...SILENT, confirm: () => site.api.call('DELETE', path).then(() => true) };
    const { text } = await undelete(['order/first'], { ...site.options, namespace: 'shop', yes: false }, dialog);
    const { uid } = (await get(site, order)).metadata;
    assert.equal((await get(site, path)).metadata.ownerReferences?.[0].uid, uid, text);
  });

  it('waits for a webhook that is down', async () => {
    const path = '/api/v1/namespaces/shop/configmaps/settings';
    await site.api.call('DELETE', path);
    const hooks = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
    const rules = [{ apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'], operations: ['CREATE'] }];
    const clientConfig = { service: { namespace: 'shop', name: 'absent' } };
    const hook = { name: 'a.acme.io', sideEffects: 'None', admissionReviewVersions: ['v1'], rules, clientConfig };
    await mark('shop');
    await site.api.call('POST', hooks, { metadata: { name: 'down' }, webhooks: [hook] });
    const probe = () =>
      site.api.call('POST', '/api/v1/namespaces/shop/configmaps?dryRun=All', { metadata: { name: 'p' } });
    await eventually('the webhook is called', async () => (await probe()).status === 500, WAIT);
    const { apiServers, identity } = loadKubeconfig(site.options);
    const api = new KubeClient(apiServers, identity);
    const onWait = (): void => void site.api.call('DELETE', `${hooks}/down`);
    const named = { resource: 'configmaps', namespace: 'shop', name: 'settings' };
    const report = await withReader(site.options.archive, {}, (reader) =>
      new RequestSession(reader, api, { onWait }).ask('undelete', named),
    ).finally(() => api.close());
    assert.equal((report as Body).objects[0].outcome, 'restored');
    assert.equal((await get(site, `${hooks}/down`)).code, 404);
  });

  it('restores a namespace and then everything into another cluster, but only on request', async () => {
    const other = await startCluster({ nodes: 0 });
    cleanups.push(() => other.stop());
    const there = { kubeconfig: other.kubeconfig };
    const kubectl = new Kubectl(client('KUBECTL'), other.kubeconfig, site.at('other-cache'));
    await assert.rejects(undeleted('namespace/killed', there), /is not the one that the archive has recorded/);
    const first = await undeleted('namespace/killed', { ...there, otherCluster: true });
    assert.match(first, /is NOT the recorded one.*restored +- +customresourcedefinitions\S+\/orders.acme.io/s);
    const facts = '--output=jsonpath={.items[*].status.externalID} {.items[*].status.phase}';
    assert.equal(await kubectl.ok(['get', 'orders,pvc', '--all-namespaces', facts]), 'rds-123 Bound');
    const all = await undeleted('', { ...there, otherCluster: true, all: true });
    assert.match(
      all,
      /restored +shop +deployments.apps\/web.*restored +default +services\/front|restored +default +services\/front.*restored +shop +deployments.apps\/web/s,
    );
    assert.doesNotMatch(
      all,
      /restored +(?:kube-system|killed|\S+ +(?:clusterrole|flowschema|apiservice|services\/kubernetes))/,
    );
    const { code, stdout, stderr } = await site.keelson('backup', 'drill');
    assert.deepEqual(
      [code, /local cluster got \d\d+ objects.*The restore works/s.test(stdout)],
      [0, true],
      stdout + stderr,
    );
  });
});
