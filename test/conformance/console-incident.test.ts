import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { readKubeconfig } from '../../cli/flags/kubeconfig.ts';
import { KubeClient, successOf } from '../../kube-client/client.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { Browser, chromium } from '../kit/browser.ts';
import { Cluster, temporaryFolder } from '../kit/cluster.ts';
import { eventually } from '../kit/wait.ts';
import { takePictures, WIDE } from './console-pictures.ts';

const NAMESPACES = '/api/v1/namespaces';
const SHOP = `${NAMESPACES}/shop`;
const POLICIES = '/apis/admissionregistration.k8s.io/v1';
const WAIT = { timeoutMs: 60_000 };

const found = chromium();

describe('the console in an incident', {
  timeout: 600_000,
  skip: found === undefined && 'there is no Chromium that runs',
}, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let cluster: Cluster;
  let browser: Browser;
  let api: KubeClient;

  const create = async (path: string, body: object) =>
    successOf(await api.send({ method: 'POST', path: `${path}?fieldManager=deployer`, body })) as StoredObject;
  const patch = async (path: string, body: object, manager = 'deployer') => {
    const request = { path: `${path}?fieldManager=${manager}`, contentType: 'application/merge-patch+json' };
    return successOf(await api.send({ method: 'PATCH', ...request, body })) as StoredObject;
  };
  const remove = async (path: string): Promise<void> => {
    successOf(await api.send({ method: 'DELETE', path }));
    await eventually(`${path} is gone`, async () => (await api.send({ path })).status === 404, WAIT);
  };
  const read = async (path: string) => (await api.get(path)) as StoredObject;
  /** No scheduler takes this Pod, so only the test writes its status. */
  const createPod = (namespace: string, name: string, metadata = {}) =>
    create(`${NAMESPACES}/${namespace}/pods`, {
      metadata: { name, ...metadata },
      spec: { schedulerName: 'none', containers: [{ name: 'app', image: 'app:1' }] },
    });
  const setWaiting = (path: string, reason: string) =>
    patch(
      `${path}/status`,
      { status: { containerStatuses: [{ name: 'app', image: 'app:1', imageID: '', state: { waiting: { reason } } }] } },
      'kubelet',
    );
  const link = async (): Promise<string> => {
    await cluster.up.waitFor(/Console, for one browser: the link in .+\n/, 60_000);
    return (await readFile(join(cluster.dataDir, 'console-link'), 'utf8')).trim();
  };
  const go = (address: string) =>
    browser.evaluate(`new Promise((resolve) => {
      addEventListener('hashchange', () => resolve(), { once: true });
      location.hash = ${JSON.stringify(address)};
    })`);
  const textOf = (selector: string) => browser.evaluate<string>(`document.querySelector('${selector}').innerText`);
  const dialogs = () => browser.evaluate<number>(`document.querySelectorAll('dialog').length`);
  const enter = async (text: string): Promise<void> => {
    await browser.tabTo(text);
    await browser.press('Enter');
  };
  const chooseFirstVersion = async (): Promise<void> => {
    await browser.waitFor(/created it/);
    await browser.evaluate(`[...document.querySelectorAll('.versions li button')].at(-1).click()`);
  };

  before(async () => {
    if (found === undefined) return;
    folder = await temporaryFolder();
    cluster = await Cluster.start(join(folder.path, 'data'), ['--members=1', '--nodes=0']);
    const { apiServers, identity } = readKubeconfig(cluster.endpoints);
    api = new KubeClient(apiServers, identity, WAIT);
    for (const name of ['shop', 'large']) await create(NAMESPACES, { metadata: { name } });
    await eventually('Pods are admitted', () => api.get(`${NAMESPACES}/large/serviceaccounts/default`), WAIT);
    browser = await Browser.start(found.path, join(folder.path, 'profile'), found.env);
    await browser.look(WIDE);
    await browser.open(await link());
    await browser.waitFor(/kubernetes-admin/);
  });
  afterEach(() => {
    // The browser also logs each request that fails.
    const thrown = browser.problems.splice(0).filter((text) => !text.startsWith('Failed to load resource'));
    assert.deepEqual(thrown, []);
  });
  after(async () => {
    api?.close();
    await browser?.close();
    await cluster?.stop();
    await folder?.remove();
  });

  it('shows what changed, and reverts and undeletes, with only the keyboard', async () => {
    await create(`${SHOP}/configmaps`, { metadata: { name: 'prices' }, data: { tea: '3', milk: '1' } });
    await create(`${SHOP}/configmaps`, { metadata: { name: 'hours' }, data: { open: '9' } });
    await patch(`${SHOP}/configmaps/prices`, { data: { tea: '300' } }, 'price-bot');
    await remove(`${SHOP}/configmaps/hours`);
    await enter('Changes');
    await browser.until(`document.querySelector('option[value=shop]')`);
    await browser.tabTo('Namespace');
    for (const name of ['kube-node-lease', 'kube-public', 'kube-system', 'large', 'shop']) {
      await browser.press('ArrowDown');
      await browser.until(`document.title.startsWith('Changes of ${name}')`);
    }
    await browser.waitFor(
      /hours deleted[\s\S]*prices changed by price-bot\s+data\.tea "3" → "300"[\s\S]*hours created/,
    );
    await enter('Diff');
    await browser.waitFor(/- +open: "9"/);
    await takePictures(browser, 'changes');
    await enter('Revert the change of ConfigMap prices');
    await browser.tabTo('Revert');
    const changed = `[...document.querySelectorAll('dialog :is(.added, .removed)')].map((line) => line.textContent)`;
    assert.deepEqual(await browser.evaluate(changed), ['-   tea: "300"', '+   tea: "3"']);
    await browser.waitFor(/in the namespace shop/, 0);
    await browser.press('Enter');
    await browser.waitFor(/Reverted the change of ConfigMap prices[\s\S]*data\.tea "300" → "3"/);
    await browser.until(`document.activeElement.id === 'main'`);
    await enter('Undelete ConfigMap hours');
    await enter('Undelete');
    await browser.waitFor(/Restored 1 object\./);
    await browser.press('Escape');
    await browser.until(`!document.querySelector('dialog')`);
    assert.deepEqual((await read(`${SHOP}/configmaps/hours`))['data'], { open: '9' });
  });

  it('keeps the period and the filter on a reload', async () => {
    await browser.tabTo('Period');
    await browser.press('ArrowDown');
    await browser.tabTo('Filter');
    await browser.type('prices');
    await browser.press('Enter');
    await browser.reload();
    await browser.waitFor(/prices created/);
    assert.doesNotMatch(await textOf('.changes ol'), /hours/);
    assert.equal(await browser.evaluate(`document.getElementById('minutes').selectedOptions[0].text`), 'The last day');
  });

  it('reverts although the status has changed since the diff, which has only real changes', async () => {
    await createPod('shop', 'till', { labels: { release: 'one' } });
    await patch(`${SHOP}/pods/till`, { metadata: { labels: { release: 'two' } } });
    await go(`${SHOP}/pods/till`);
    await chooseFirstVersion();
    await browser.doubleClick('Revert to this version…');
    await browser.waitFor(/- +release: two\n\+ +release: one/);
    assert.equal(await browser.evaluate(`document.querySelectorAll('dialog :is(.added, .removed)').length`), 2);
    assert.equal(await dialogs(), 1);
    await setWaiting(`${SHOP}/pods/till`, 'ContainerCreating');
    await browser.click('Revert');
    await browser.waitFor(/Reverted Pod till/);
    assert.deepEqual((await read(`${SHOP}/pods/till`)).metadata['labels'], { release: 'one' });
  });

  it('shows a rejected revert in its dialog, and a rejected object in the heading of an undelete', async () => {
    await create(NAMESPACES, { metadata: { name: 'old' } });
    for (const name of ['allowed', 'banned']) await create(`${NAMESPACES}/old/configmaps`, { metadata: { name } });
    await create(`${SHOP}/configmaps`, { metadata: { name: 'banned' }, data: { a: '1' } });
    await patch(`${SHOP}/configmaps/banned`, { data: { a: '2' } });
    await remove(`${NAMESPACES}/old`);
    const rule = { apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'], operations: ['CREATE', 'UPDATE'] };
    const validations = [{ expression: `object.metadata.name != 'banned'`, message: 'this name is banned' }];
    const metadata = { name: 'ban' };
    await create(`${POLICIES}/validatingadmissionpolicies`, {
      metadata,
      spec: { matchConstraints: { resourceRules: [rule] }, validations },
    });
    const binding = { metadata, spec: { policyName: 'ban', validationActions: ['Deny'] } };
    await create(`${POLICIES}/validatingadmissionpolicybindings`, binding);

    await go(`${SHOP}/configmaps/banned`);
    await chooseFirstVersion();
    await browser.click('Revert to this version…');
    await browser.click('Revert');
    await browser.waitFor(/has failed\.\s+.*this name is banned/);
    assert.match(await textOf('dialog[open] h2'), /^The revert of ConfigMap banned .* has failed/);

    await go('objects/old');
    await browser.waitFor(/The namespace old does not exist/);
    await browser.click('Look for it among the deleted objects');
    await browser.waitFor(/Namespace old/);
    await takePictures(browser, 'deleted');
    await browser.click('Undelete Namespace old');
    await browser.click('Undelete');
    await browser.waitFor(
      /Could not restore 1 object; restored \d+ objects\.\s+By kind: .*ConfigMap \d[\s\S]*ConfigMap banned/,
    );
    await takePictures(browser, 'undelete');
    await read(`${NAMESPACES}/old/configmaps/allowed`);
    await remove(`${POLICIES}/validatingadmissionpolicybindings/ban`);
  });

  it("removes a Secret's values and its dialog on Back, with the Secret, and with the session", async () => {
    const path = `${SHOP}/secrets/pin`;
    const hasValues = `/T0xE|TkVX|pin: NEW/.test(document.body.innerHTML)`;
    const reveal = async (): Promise<void> => {
      await go(path);
      await browser.click('Show values');
      await browser.waitFor(/# +pin: NEW[\s\S]*pin: TkVX/);
      await chooseFirstVersion();
      await browser.click('Revert to this version…');
      await browser.waitFor(/pin: TkVX\n\+ +pin: T0xE/);
    };
    const assertRemoved = async () =>
      assert.deepEqual([await browser.evaluate(hasValues), await dialogs()], [false, 0]);
    const createSecret = async (): Promise<void> => {
      await create(`${SHOP}/secrets`, { metadata: { name: 'pin' }, data: { pin: 'T0xE' } });
      await patch(path, { data: { pin: 'TkVX' } });
    };
    await createSecret();
    await reveal();
    await browser.evaluate('history.back()');
    await browser.waitFor(/Deleted objects/);
    await assertRemoved();

    await reveal();
    await remove(path);
    await browser.waitFor(/Secret pin has been deleted/);
    await assertRemoved();
    await browser.click('Its changes');
    await browser.waitFor(/Secret pin deleted[\s\S]*Undelete…[\s\S]*Secret pin changed/);
    await assertRemoved();

    await createSecret();
    await reveal();
    await browser.send('Network.clearBrowserCookies');
    await browser.waitFor(/the session has ended/);
    await assertRemoved();
  });

  it('offers a reader no revert, and names the user of a later sign-in in every tab', async () => {
    await create(`${SHOP}/serviceaccounts`, { metadata: { name: 'reader' } });
    await create('/apis/rbac.authorization.k8s.io/v1/namespaces/shop/rolebindings', {
      metadata: { name: 'reader' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
      subjects: [{ kind: 'ServiceAccount', name: 'reader', namespace: 'shop' }],
    });
    const { status } = await create(`${SHOP}/serviceaccounts/reader/token`, { spec: {} });
    await browser.tabTo('Bearer token of a user of the cluster');
    await browser.type((status as { readonly token: string }).token);
    await browser.press('Enter');
    // The address is still that of the Secret.
    await browser.waitFor(/serviceaccount:shop:reader[\s\S]*cannot get resource "secrets"[\s\S]*could not be read/);
    assert.doesNotMatch(await textOf('main'), /Loading/);
    await go(`${SHOP}/configmaps/prices`);
    await chooseFirstVersion();
    await browser.waitFor(/Changes since/);
    assert.doesNotMatch(await textOf('main'), /Revert/);
    await go('changes/shop');
    await browser.waitFor(/type yours[\s\S]*hours deleted/);
    assert.doesNotMatch(await textOf('main'), /Revert|Undelete|Secret/);

    const next = await link();
    await browser.inOtherTab(async () => {
      await browser.open(next);
      await browser.waitFor(/kubernetes-admin/);
    });
    await browser.waitFor(/kubernetes-admin[\s\S]*Secret pin/);
  });

  it('takes any address, and keeps a failure in view', async () => {
    await go('objects/100%');
    await browser.waitFor(/The namespace 100% does not exist/);
    await go(`${SHOP}/configmaps/never`);
    await browser.waitFor(/never does not exist\.\s+Its changes\s*$/);
    await go(`${SHOP}/configmaps/100%`);
    await browser.waitFor(/this is not the path of an object/);
    await browser.evaluate(`document.body.style.height = '5000px'; scrollTo(0, 3000)`);
    const { top, bottom } = await browser.evaluate<Record<'top' | 'bottom', number>>(
      `document.getElementById('notice').getBoundingClientRect().toJSON()`,
    );
    assert.ok(top > 0 && bottom < WIDE.height, `the notice is from ${top} to ${bottom}`);
    await browser.evaluate(`document.body.style.height = ''`);
  });

  it('says where the deletions end after a compaction', async () => {
    await remove(`${SHOP}/configmaps/hours`);
    const { metadata } = await patch(`${SHOP}/configmaps/prices`, { data: { tea: '4' } });
    assert.equal((await cluster.etcdctl(['compact', metadata.resourceVersion ?? ''])).code, 0);
    await go('deleted/shop');
    await browser.waitFor(
      /No deletion was found\.\s+The history begins at revision \d+; the API server has no archive/,
    );
  });

  it('continues on the same port and in the same session after a restart', async () => {
    const { origin } = new URL(await link());
    await go('objects/shop');
    await browser.waitFor(/Pod till/);
    await cluster.killAllAndRestart();
    assert.equal(new URL(await link()).origin, origin);
    await createPod('shop', 'after-restart');
    await browser.waitFor(/Pod after-restart/);
    assert.equal(await textOf('#notice'), '');
  });

  it('finds any of 10,000 objects and its dependents, and shows the failed one first', async () => {
    const large = `${NAMESPACES}/large`;
    for (let i = 0; i < 25; i++) await createPod('large', `starting-${i}`);
    await createPod('large', 'without-image');
    await setWaiting(`${large}/pods/without-image`, 'ImagePullBackOff');
    let count = 0;
    const fill = async (): Promise<void> => {
      while (count < 10_000) await create(`${large}/configmaps`, { metadata: { name: `item-${count++}` } });
    };
    await Promise.all(Array.from({ length: 16 }, fill));
    const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'item-9999' };
    const { uid } = (await read(`${large}/configmaps/item-9999`)).metadata;
    await create(`${large}/configmaps`, { metadata: { name: 'z-owned', ownerReferences: [{ ...owner, uid }] } });

    await go('objects/large');
    await browser.waitFor(/26 current problems\s+Pod without-image\s+Ready 0\/1\s+Status ImagePullBackOff/);
    await browser.waitFor(/Pod\s*26\s*!\s+Pod without-image[\s\S]*ConfigMap\s*10,001/, 0);
    await takePictures(browser, 'large');
    await enter('Show 16 more');
    assert.match(await textOf('.problems'), /starting-9/);
    await browser.tabTo('Filter');
    await browser.type('item-9999');
    await browser.waitFor(/ConfigMap item-9999[\s\S]*ConfigMap z-owned/);
    await browser.evaluate(`document.getElementById('filter').select()`);
    await browser.type('pods BackOff');
    await browser.waitFor(/1 current problem\s+Pod without-image/);
    await go('changes/large');
    await browser.waitFor(/z-owned created/);
    await browser.click('Show older changes');
    await browser.until(`document.querySelectorAll('.changes li').length === 200`);
    await browser.evaluate(`document.getElementById('filter').focus()`);
    await browser.type('without-image');
    await browser.press('Enter');
    await browser.waitFor(/Pod without-image created/);
  });
});
