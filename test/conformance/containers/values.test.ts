import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { VERSION } from '../../../base/version.ts';
import { parseGoFlags } from '../../../config/member/go-flags.ts';
import { loadMemberSettings } from '../../../config/member/sources.ts';
import { MEMBER_SETTINGS } from '../../../config/table/member.ts';
import { hasNewRequest } from '../../../server/declared/rollout.ts';
import { clientAt } from '../../kit/cluster.ts';
import { output, type RunResult, run } from '../../kit/process.ts';

/** Real Helm renders the chart without a cluster, as Argo CD does. */

/** Saves the time that Helm needs to generate keys. */
const EXISTING = '--set=tls.client.existingSecret=server,tls.peer.existingSecret=peer';

function template(values: string, flags: readonly string[] = [EXISTING]): Promise<RunResult> {
  return run(clientAt('helm/bin/helm'), ['template', 'a', 'packaging/chart', '--values=-', ...flags], {
    input: values,
  });
}

async function render(values: string, flags?: readonly string[]) {
  const objects = parseAllDocuments(await output(template(values, flags))).map((document) => document.toJS());
  return (kind: string) => objects.filter((object) => object?.kind === kind);
}

const REJECTED: readonly (readonly [values: string, message: RegExp])[] = [
  ['replica: 5', /'replica' not allowed/],
  ['replicas: "5"', /replicas.*got string, want integer/],
  ['replicas: -1', /replicas.*minimum/],
  ['backup: {URL: "s3://a"}', /'URL' not allowed/],
  ['resources: {limits: {memroy: 1Gi}}', /memroy/],
  ['tls: {peer: {enabled: false}}', /'enabled' not allowed/],
  ['backup: {url: "file:///tmp"}', /backup\/url/],
  ['backup: {url: "s3://a", existingClaim: b}', /only one of/],
  ['backup: {url: "s3://a"}', /a new archive needs a key/],
  ['backup: {existingClaim: a}', /a new archive needs a key/],
  ['backup: {url: "s3://a", keySecret: b, encryption: false}', /needs backup.encryption=true/],
  ['restore: {to: latest}', /need backup.url/],
  ['{backup: {url: "s3://a"}, restore: {to: 10m ago}}', /restore\/to/],
  ['compaction: {mode: revision}', /must be a number/],
  ['settings: {data-dir: /tmp}', /settings.data-dir: the chart manages/],
  ['settings: {initial-cluster: "a=http://a:2380"}', /settings.initial-cluster: the chart manages/],
  ['settings: {force-new-cluster: true}', /can lose acknowledged writes/],
  ['extraEnv: [{name: ETCD_NAME, value: a}]', /ETCD_NAME in settings/],
  ['tls: {client: {enabled: false}}', /need tls.client.enabled/],
];

for (const [values, message] of REJECTED)
  test(`rejects ${values}`, async () => assert.match((await template(values)).stderr, message));

test('rejects one Secret for clients and peers', async () => {
  const { stderr } = await template('tls: {client: {existingSecret: a}, peer: {existingSecret: a}}', []);
  assert.match(stderr, /tls.peer needs a CA of its own/);
});

test('an archive without a key is declined by a value', async () => {
  const find = await render('backup: {url: "s3://a", encryption: false}');
  assert.ok(find('StatefulSet')[0].spec.template.spec.containers[0].args.includes('--backup-encryption=false'));
  assert.equal(parse(find('ConfigMap')[0].data['backup.yaml'])['backup-encryption'], 'false');
});

test('large numbers stay integers, and a member knows all flags', async () => {
  const find = await render(`
    backup: {url: "s3://a/b?region=c", keySecret: key}
    restore: {to: 1000000123456, fromTimeline: 2}
    recoverAt: 2000000001
    compaction: {mode: revision, retention: 10000000}
    settings: {quota-backend-bytes: 4294967296, pre-vote: false}
    tls: {client: {requireCertificate: true}}
    ipv6: true`);
  const declaration = parse(find('ConfigMap')[0].data['declaration.yaml']);
  assert.deepEqual([declaration['restore-to'], declaration['restore-from-timeline']], ['1000000123456', '2']);
  assert.equal(declaration['recover-at'], '2000000001');
  const [{ args, image }] = find('StatefulSet')[0].spec.template.spec.containers;
  const named = args.map((flag: string) => flag.replaceAll('$(POD_NAME)', 'a-keelson-0'));
  const { settings } = loadMemberSettings(parseGoFlags(MEMBER_SETTINGS, named).given, {});
  assert.equal(settings.get('quota-backend-bytes'), 4_294_967_296);
  assert.equal(settings.get('auto-compaction-retention'), '10000000');
  assert.equal(settings.get('pre-vote'), false);
  const file = Object.entries(parse(find('ConfigMap')[0].data['backup.yaml']));
  assert.deepEqual(
    file.map(([name, value]) => `--${name}=${value}`),
    named.filter((flag: string) => /^--backup-(?!settings-file)/.test(flag)),
  );
  assert.equal(image, `localhost/keelson:${VERSION}`);
});

test('neither replicas nor a restore changes the Pods, and 0 replicas have no Job', async () => {
  const backup = 'backup: {url: "s3://a", keySecret: key}';
  const [three, none] = await Promise.all([render(backup), render(`{${backup}, replicas: 0, restore: {to: latest}}`)]);
  assert.deepEqual(none('StatefulSet')[0].spec.template, three('StatefulSet')[0].spec.template);
  assert.deepEqual([three('Job').length, none('Job').length], [3, 0]);
});

test('the Jobs ask every Pod that may exist, and an override permits only its own number of replicas', async () => {
  const jobsOf = async (values: string): Promise<Record<string, unknown>> =>
    Object.fromEntries(
      (await render(values))('Job').map(({ metadata, spec }) => {
        const { args }: { args: readonly string[] } = spec.template.spec.containers[0];
        const asked = args.find((arg) => arg.startsWith('--from='))?.split(',').length;
        return [metadata.name.replace('a-keelson-', ''), [asked, args.includes('--force')]];
      }),
    );
  assert.deepEqual(await jobsOf('{replicas: 1, forceReplicas: 2}'), {
    'pre-shrink': [9, false],
    'pre-rollback': [9, false],
    'post-shrink': [1, false],
  });
  assert.deepEqual(await jobsOf('{replicas: 2, forceReplicas: 2}'), {
    'pre-shrink': [9, true],
    'pre-rollback': [9, false],
    'post-shrink': [2, true],
  });
});

test('the Jobs before an upgrade and a rollback check it exactly if the rolling update has a new template', async () => {
  const idsOf = async (values: string) => {
    const find = await render(values);
    const flags = find('Job').flatMap(({ metadata, spec }) =>
      spec.template.spec.containers[0].args
        .filter((arg: string) => arg.startsWith('--new-template='))
        .map((arg: string) => `${metadata.annotations['helm.sh/hook']} ${arg}`),
    );
    const id: string = find('ConfigMap')[0].data.template;
    assert.deepEqual(
      flags.sort(),
      id === '' ? [] : ['pre-rollback', 'pre-upgrade'].map((hook) => `${hook} --new-template=${id}`),
    );
    return id;
  };
  const backup = 'backup: {url: "s3://a", keySecret: key}';
  const id = await idsOf(backup);
  assert.equal(await idsOf(`{${backup}, replicas: 5, recoverAt: 7, restore: {to: 3}, jobs: null}`), id);
  assert.notEqual(await idsOf('backup: {url: "s3://b", keySecret: key}'), id);
  assert.equal(await idsOf(`{${backup}, updateStrategy: OnDelete}`), '');
});

test('a restore or recovery weakens that check only in the upgrade that requests it', async () => {
  const [none, first, second] = await Promise.all(
    ['{}', 'recoverAt: 7', 'recoverAt: 8'].map((values) => render(values)),
  );
  const isWeakened = (from: typeof none, to: typeof none): boolean => {
    const args: readonly string[] = to?.('Job').flatMap(({ spec }) => spec.template.spec.containers[0].args) ?? [];
    const requests = args.find((arg) => arg.startsWith('--new-requests='))?.replace('--new-requests=', '');
    return hasNewRequest(requests ?? '', from?.('ConfigMap')[0].data['declaration.yaml']);
  };
  assert.deepEqual(
    [isWeakened(none, first), isWeakened(first, first), isWeakened(first, second), isWeakened(first, none)],
    [true, false, true, false],
  );
});

test("only the Job of Argo CD's first sync starts without the Secret, and Jobs can opt out of a sidecar", async () => {
  const find = await render('{podAnnotations: {inject: "on", a: b}, jobs: {podAnnotations: {inject: "off"}}}');
  const optional = find('Job').filter(({ spec }) => spec.template.spec.volumes[0].secret.optional);
  assert.deepEqual(
    optional.map(({ metadata }) => metadata.annotations['helm.sh/hook']),
    ['pre-upgrade'],
  );
  assert.deepEqual(
    ['StatefulSet', 'Job'].flatMap(find).map(({ spec }) => spec.template.metadata.annotations),
    ['on', 'off', 'off', 'off'].map((inject) => ({ inject, a: 'b' })),
  );
});

test("the Services, the budget and the PodMonitor select the members' Pods, and not the Jobs'", async () => {
  const find = await render('{metrics: {podMonitor: {enabled: true}}, podLabels: {app.kubernetes.io/component: a}}');
  const selectors = ['Service', 'PodDisruptionBudget', 'PodMonitor']
    .flatMap(find)
    .map(({ spec }) => Object.entries(spec.selector.matchLabels ?? spec.selector));
  const matches = ['StatefulSet', 'Job'].flatMap(find).map(({ spec }) => {
    const { labels } = spec.template.metadata;
    return selectors.filter((selector) => selector.every(([key, value]) => labels[key] === value)).length;
  });
  assert.deepEqual(matches, [4, 0, 0, 0]);
});

test('generated Secrets cannot be replaced by a later rendering, and outlive the release', async () => {
  const secrets = (await render('{}', []))('Secret');
  assert.deepEqual(
    secrets.map(({ metadata, immutable }) => [
      metadata.name,
      immutable,
      metadata.annotations['helm.sh/resource-policy'],
    ]),
    ['client', 'peer', 'root', 'server'].map((suffix) => [`a-keelson-${suffix}`, true, 'keep']),
  );
});
