import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Browser, chromium } from '../kit/browser.ts';
import { Cluster, client, Kubectl, temporaryFolder } from '../kit/cluster.ts';
import { eventually } from '../kit/wait.ts';
import { takePictures, WIDE } from './console-pictures.ts';

const found = chromium();

describe('the console in a browser', {
  timeout: 600_000,
  skip: found === undefined && 'there is no Chromium that runs',
}, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let cluster: Cluster;
  let browser: Browser;
  let kubectl: Kubectl;

  const picture = (name: string): Promise<void> => takePictures(browser, name);

  before(async () => {
    if (found === undefined) return;
    folder = await temporaryFolder();
    cluster = await Cluster.start(join(folder.path, 'data'));
    kubectl = new Kubectl(client('KUBECTL'), cluster.endpoints.kubeconfig, folder.path);
    await kubectl.ok(['create', 'namespace', 'n'.repeat(63)]);
    await kubectl.ok(['create', 'deployment', 'web', '--image=nginx', '--replicas=2']);
    await kubectl.ok(['wait', '--for=condition=Available', 'deployment/web', '--timeout=60s']);
    await kubectl.ok(['scale', 'deployment/web', '--replicas=3']);
    browser = await Browser.start(found.path, join(folder.path, 'profile'), found.env);
    await browser.look(WIDE);
    await cluster.up.waitFor(/Console, for one browser: the link in .+\n/, 60_000);
    await browser.open((await readFile(join(folder.path, 'data', 'console-link'), 'utf8')).trim());
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
    await folder?.remove();
  });

  it('shows that writes continue when the leader is killed, and the member returning', async () => {
    await browser.waitFor(/3 of 3 members are reachable; the leader is m\d/);
    const leader = await browser.evaluate<string>(`document.querySelector('tr.leader th').textContent`);
    await browser.waitFor(/Of the last \d+ writes/);
    await browser.waitFor(/Backup\s+No leader reports a backup/, 60_000);
    const term = await browser.evaluate<string>(`/Term (\\d+)/.exec(document.body.innerText)[1]`);
    await browser.evaluate(`{
      const real = fetch;
      window.kills = [];
      window.fetch = (path, options) => (path.endsWith('/kill') && kills.push(path), real(path, options));
    }`);
    await browser.doubleClick(`Kill ${leader}`, () => browser.waitFor(new RegExp(`Killed ${leader}`)));
    assert.deepEqual(await browser.evaluate('kills'), [`/api/members/${leader}/kill`]);
    await picture('members');
    // The member may return before the page notices that it was down; a new term proves that it was.
    await browser.waitFor(
      new RegExp(`3 of 3 members are reachable; the leader is m\\d\\. Term (?!${term}\\b)\\d`),
      60_000,
    );
    await browser.waitFor(/none failed/);
    await browser.until(`!document.body.innerText.includes('Killed')`);
  });

  it('shows who loads all API servers, and sorts by a column', async () => {
    await browser.click('Top');
    await browser.waitFor(/API servers: (?:\S+ \(\S+ busy\)[,.]\s+){3}User[\s\S]*kubernetes-admin/);
    await browser.click('Stored');
    const isSorted = async () =>
      (await browser.evaluate(`document.querySelector('[aria-sort]').textContent`)) === 'Stored';
    await eventually('the tables are sorted', isSorted, { timeoutMs: 60_000 });
    await picture('top');
    await browser.reload();
    await eventually('they are still sorted', isSorted, { timeoutMs: 60_000 });
    await browser.click('Members');
  });

  it('shows an outage while there is no quorum', async () => {
    const frozen = (await cluster.refresh()).members.slice(1);
    for (const { pid } of frozen) process.kill(pid, 'SIGSTOP');
    try {
      await browser.waitFor(
        /No quorum: 1 of 3[\s\S]*is (?:not ready|down)[\s\S]*Writes are (?:stalled|failing)/,
        60_000,
      );
      await picture('outage');
    } finally {
      for (const { pid } of frozen) process.kill(pid, 'SIGCONT');
    }
    await browser.waitFor(/3 of 3 members[\s\S]*(?:is ready[\s\S]*){3}Writes succeed/, 60_000);
  });

  it('shows why an action failed until the next one, while the page stays live', async () => {
    await browser.evaluate(`{
      const real = fetch;
      window.refreshes = 0;
      window.fetch = (path, options) => {
        if (path === '/api/members') window.refreshes++;
        return path.endsWith('/kill') ? Promise.reject(new Error()) : real(path, options);
      };
    }`);
    await browser.click('Kill m1');
    await browser.waitFor(/The console does not answer/);
    const seen = await browser.evaluate<number>('refreshes');
    const goesOn = async () => (await browser.evaluate<number>('refreshes')) > seen + 2;
    await eventually('the page is refreshed', goesOn, { timeoutMs: 60_000 });
    await browser.waitFor(/The console does not answer/, 0);
    await browser.reload();
    await browser.waitFor(/members are reachable/);
  });

  it('navigates by keyboard from a Deployment to its history, and restores a version', async () => {
    // Requests may have failed while the earlier tests stopped servers.
    assert.deepEqual(
      browser.problems.splice(0).filter((text) => !/status of 50[234]/.test(text)),
      [],
    );
    await browser.click('Objects');
    await browser.waitFor(/ReplicaSet web-\w+[\s\S]*Pod web-\w+/);
    await picture('objects');
    await browser.evaluate(`document.querySelector('a[href$="/deployments/web"]').focus()`);
    await browser.press('Enter');
    await browser.waitFor(/spec\.replicas 2 → 3/);
    await browser.click('Its dependents');
    await browser.waitFor(/Deployment web[\s\S]*Pod web-\w+/);
    assert.doesNotMatch(await browser.evaluate('document.body.innerText'), /Service kubernetes/);
    await browser.evaluate('history.back()');
    await browser.waitFor(/spec\.replicas 2 → 3/);
    await browser.evaluate(`[...document.querySelectorAll('.versions li button')].at(-1).focus()`);
    await browser.press('Enter');
    await browser.click('Revert to this version…');
    await browser.waitFor(/replicas: 3\n\+ +replicas: 2/);
    await picture('restore');
    await browser.click('Revert');
    await browser.waitFor(/Reverted Deployment web to version \d+/);
    await browser.waitFor(/spec\.replicas 3 → 2/);
    await picture('history');
    assert.deepEqual(browser.problems, []);
  });

  it('supports screen readers and keyboards', async () => {
    const notice = `getComputedStyle(document.getElementById('notice')).display`;
    await browser.evaluate(`location.hash = '#objects/default'`);
    await browser.waitFor(/Deployment web/);
    assert.equal(await browser.evaluate(notice), 'block', 'a notice is read aloud if its place was there before');
    await browser.evaluate(`document.querySelector('a[href$="/deployments/web"]').click()`);
    await browser.waitFor(/Available: True[\s\S]*ScalingReplicaSet/);
    assert.equal(await browser.evaluate(`document.querySelector('.events').tabIndex`), 0, 'the events can be scrolled');
  });

  it('comes back to the same place with Back and Reload', async () => {
    await browser.evaluate(`location.hash = '#objects/'`);
    await browser.waitFor(/ClusterRoleBinding/);
    await browser.evaluate(
      `[...document.querySelectorAll('summary')].find(({ textContent }) => /^ClusterRole\\d/.test(textContent)).click()`,
    );
    await browser.evaluate(`{
      const filter = document.getElementById('filter');
      filter.value = 'controller';
      filter.dispatchEvent(new Event('input'));
      scrollTo(0, 700);
    }`);
    const expected = [700, 'controller'];
    const where = `window.isOld ? [] : [scrollY, document.getElementById('filter')?.value]`;
    const isBack = async () => isDeepStrictEqual(await browser.evaluate(where), expected);
    await eventually('the list is scrolled', isBack, { timeoutMs: 60_000 });
    await browser.evaluate(`[...document.querySelectorAll('.trees a')].at(-1).click()`);
    await browser.waitFor(/History/);
    assert.equal(await browser.evaluate('scrollY'), 0);
    await browser.evaluate('history.back()');
    await eventually('Back leads there', isBack, { timeoutMs: 60_000 });
    await browser.evaluate('isOld = true; location.reload()');
    await eventually('Reload leads there', isBack, { timeoutMs: 60_000 });
    await browser.evaluate(`{
      const filter = document.getElementById('filter');
      filter.value = '';
      filter.dispatchEvent(new Event('input'));
    }`);
    await browser.waitFor(/ClusterRole system:controller/);
  });

  it('masks a Secret until its values are requested, and lists problems', async () => {
    await kubectl.ok(['create', 'secret', 'generic', 'hidden', '--from-literal=word=abc']);
    await browser.evaluate(`location.hash = '#/api/v1/namespaces/default/secrets/hidden'`);
    await browser.waitFor(/word: •+/);
    await browser.click('Show values');
    await browser.waitFor(/word: YWJj/);
    await browser.click('Hide values');
    await browser.waitFor(/word: •+/);
    await kubectl.ok(['run', 'stuck', '--image=nginx', '--overrides={"spec":{"nodeSelector":{"no":"such"}}}']);
    await browser.evaluate(`location.hash = '#objects/default'`);
    await browser.waitFor(/current problems?[\s\S]*Pod stuck\s+Ready 0\/1\s+Status Pending/);
    await picture('problems');
    await kubectl.ok(['delete', 'pod', 'stuck']);
  });

  it('keeps a deleted object visible, and shows the most recent selection', async () => {
    await kubectl.ok(['create', 'configmap', 'short-lived', '--from-literal=colour=red']);
    await kubectl.ok(['patch', 'configmap', 'short-lived', '-p', '{"data":{"colour":"blue"}}']);
    await browser.evaluate(`location.hash = '#/api/v1/namespaces/default/configmaps/short-lived'`);
    await browser.waitFor(/data\.colour "red" → "blue"/);
    const age = `document.querySelector('.when').textContent`;
    const first = await browser.evaluate<string>(age);
    const isOlder = async () => ((await browser.evaluate<string>(age)) === first ? undefined : true);
    await eventually('the version is older', isOlder, { timeoutMs: 60_000 });
    // The response for the first selection arrives after that for the second.
    await browser.evaluate(`{
      const real = fetch;
      window.late = 0;
      window.fetch = async (path, options) => {
        const answer = await real(path, options);
        if (!path.startsWith('/api/diff')) return answer;
        await new Promise((resolve) => setTimeout(resolve, 500));
        setTimeout(() => window.late++, 100);
        return answer;
      };
      const [now, newest] = document.querySelectorAll('.versions li button');
      newest.click();
      now.click();
    }`);
    const isLate = async () => (await browser.evaluate<number>('late')) > 0;
    await eventually('the late answer has come', isLate, { timeoutMs: 60_000 });
    await browser.waitFor(/Current state\s+apiVersion: v1/, 0);
    await kubectl.ok(['delete', 'configmap', 'short-lived']);
    await browser.waitFor(/ConfigMap short-lived has been deleted[\s\S]*Last state\s+apiVersion: v1/);
  });

  it('waits for an unresponsive cluster, and then shows the page in the address', async () => {
    const source = `{
      const real = fetch;
      let isAway = true;
      window.fetch = async (...request) => {
        if (!isAway) return real(...request);
        isAway = false;
        return new Response('{"message":"no API server answers"}', { status: 502 });
      };
    }`;
    const script = await browser.send<object>('Page.addScriptToEvaluateOnNewDocument', { source });
    await browser.evaluate(`location.hash = '#objects/kube-system'`);
    await browser.evaluate('location.reload()');
    await browser.waitFor(/no API server answers\s+Waiting for the cluster/);
    await browser.send('Page.removeScriptToEvaluateOnNewDocument', script);
    await browser.waitFor(/ServiceAccount/);
    assert.doesNotMatch(await browser.evaluate('document.body.innerText'), /no API server answers/);
  });

  it('takes a user of one namespace there, and to any other by its name', async () => {
    await kubectl.ok(['create', 'namespace', 'team']);
    await kubectl.ok(['create', 'serviceaccount', 'dev', '--namespace=team']);
    await kubectl.ok(['create', 'rolebinding', 'dev', '--clusterrole=view', '--serviceaccount=team:dev', '-n', 'team']);
    const token = await kubectl.ok(['create', 'token', 'dev', '--namespace=team']);
    await browser.click('Sign out');
    await browser.waitFor(/Bearer token/);
    await browser.evaluate(`location.hash = ''; document.getElementById('token').value = '${token.trim()}'`);
    browser.problems.length = 0;
    await browser.click('Sign in');
    await browser.waitFor(/ServiceAccount\s*2/);
    const field = `document.querySelector('input#namespace')`;
    const isThere = async () => (await browser.evaluate(`${field}?.value`)) === 'team';
    await eventually('there is a field', isThere, { timeoutMs: 60_000 });
    await browser.evaluate(`${field}.value = 'default'; ${field}.dispatchEvent(new Event('change'))`);
    await browser.waitFor(/No objects that you may list/);
    assert.deepEqual(browser.problems, []);
  });

  it('explains why a browser is signed out, or is not signed in', async () => {
    await browser.evaluate(`localStorage.setItem('console-key', 'of another session')`);
    await browser.reload();
    await browser.waitFor(/the session has ended\.\s+Sign in/);
    await browser.evaluate(`location.hash = '#sign-in=used'`);
    await browser.waitFor(/this link was used already.*\s+Sign in/);
  });
});
