import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type RevertOptions, revert } from '../../../cli/past/revert.ts';
import { type Ref, Site } from './generated/site.ts';

let site: Site;
before(async () => {
  site = await Site.start(0);
});
after(() => site.stop());

const settle = async (): Promise<string> => (await site.settle(2_000)).revision;
const run = (words: readonly string[], options: RevertOptions) =>
  revert(
    words,
    { kubeconfig: site.cluster.kubeconfig, ...options },
    { show: () => undefined, confirm: async () => true },
  );

test('the published CAs are reverted only by name', async () => {
  const info: Ref = ['ConfigMap', 'kube-public', 'cluster-info'];
  const refs: readonly Ref[] = [info, ['ConfigMap', 'kube-system', 'extension-apiserver-authentication']];
  await site.create(info);
  for (const ref of refs) await site.patch(ref, { data: { ca: 'retired' } });
  const to = await settle();
  for (const ref of refs) await site.patch(ref, { data: { ca: 'new' } });
  assert.match((await run([], { to, allNamespaces: true })).text, /keep +configmaps\/cluster-info.*only by name/s);
  for (const ref of refs) assert.equal((await site.get(ref)).data.ca, 'new');
  await run(['cm/cluster-info'], { to, namespace: 'kube-public' });
  assert.equal((await site.get(info)).data.ca, 'retired');
});
