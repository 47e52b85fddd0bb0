// Fills the directory of a release's master, and packs it. Arguments: the release's program, and the tar file.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { parse } from 'yaml';
import { WAIT } from '../../kit/masters.ts';
import { output, run, start } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import {
  BACKUP,
  CORE,
  type Credentials,
  type Expected,
  listKeys,
  readCredentials,
  readGeneration,
  readObject,
  runCommand,
  send,
  startMaster,
  statusOf,
  stopMaster,
  WIDGETS,
} from './master.ts';

/** One object for each collection, in YAML. */
const OBJECTS = {
  '/api/v1/namespaces': 'metadata: { name: kept, labels: { team: a } }',
  [`${CORE}/configmaps`]: '{ metadata: { name: plain }, data: { text: grüße }, binaryData: { bytes: AP8= } }',
  [`${CORE}/secrets`]: '{ metadata: { name: old }, stringData: { password: throwaway } }',
  [`${CORE}/serviceaccounts`]: 'metadata: { name: robot }',
  [`${CORE}/services`]: '{ metadata: { name: web }, spec: { type: NodePort, ports: [{ port: 80 }] } }',
  '/apis/apps/v1/namespaces/kept/deployments': `
    metadata: { name: web }
    spec:
      selector: { matchLabels: { app: web } }
      template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: web, image: "web:1" }] } }`,
  '/apis/rbac.authorization.k8s.io/v1/namespaces/kept/rolebindings': `
    metadata: { name: owners }
    roleRef: { kind: ClusterRole, name: cluster-admin }
    subjects: [{ kind: User, name: alice }, { kind: ServiceAccount, name: robot, namespace: kept }]`,
  '/apis/apiextensions.k8s.io/v1/customresourcedefinitions': `
    metadata: { name: widgets.example.com }
    spec:
      group: example.com
      scope: Namespaced
      names: { kind: Widget, plural: widgets }
      versions:
        - name: v1
          served: true
          storage: true
          schema: { openAPIV3Schema: { type: object, properties: { size: { type: integer, default: 3 } } } }`,
  [WIDGETS]: '{ apiVersion: example.com/v1, kind: Widget, metadata: { name: old }, size: 7 }',
};

const [program = '', tar = ''] = process.argv.slice(2);
const keelson = (...args: readonly string[]): Promise<string> => runCommand(program, args);

writeFileSync('backup.key', randomBytes(32).toString('base64'));
const flags = ['--init', '--advertise-address=127.0.0.1', '--apiserver-workers=2'];
const stored = ['--service-cluster-ip-range=10.200.0.0/24', '--secrets-encryption', '--emulated-version=1.37'];

let master = await startMaster(program, [...flags, ...stored, ...BACKUP]);
const objects = await createObjects();
const alice = await issueCertificate('alice');
const settings = { 'enable-admission-plugins': 'AlwaysPullImages' };
for (const [name, value] of Object.entries(settings)) await keelson('config', 'set', `${name}=${value}`);
await loseSecondMaster();
await keelson('cluster', 'recover', '--force', '--pause-controllers');
master = await startMaster(program, flags);
await eventually('the next generation', readGeneration, WAIT);
const revoked = [await issueCertificate('bob')];
await keelson('certs', 'revoke', '--user=bob');
const { status } = await send('POST', `${CORE}/serviceaccounts/robot/token`, { spec: { expirationSeconds: 86_400 } });
const joinCommand = await keelson('token', 'create', '--node', '--server=https://127.0.0.1:6443');
const expected: Expected = {
  writtenMs: Date.now(),
  flags,
  objects,
  keys: await listKeys(),
  users: { admin: readCredentials('admin'), alice, robot: { ca: alice.ca, token: status.token } },
  revoked,
  joinTokenId: /--token (\w+)\./.exec(joinCommand)?.[1] ?? assert.fail(joinCommand),
  kubernetesMinor: (await send('GET', '/version')).minor,
  settings,
  generation: readGeneration(),
  isPaused: true,
};
await stopMaster(master);
writeFileSync('expected.json', JSON.stringify(expected));
// RocksDB's LOG describes the machine.
await output(run('tar', ['-cf', tar, '--sparse', '--sort=name', '--exclude=LOG', '--exclude=LOG.old.*', '.']));

/** Joins a master, stops the first one, and kills the second. */
async function loseSecondMaster(): Promise<void> {
  const second = start(process.execPath, [
    ...[program, 'server', '--name=m2', '--data-dir=/run/second', '--apiserver-workers=1'],
    ...['--join=https://127.0.0.1:6443', '--token-file=master/token'],
    ...['--advertise-address=127.0.0.1', '--secure-port=6444'],
    ...['--listen-client-urls=https://127.0.0.1:2389', '--listen-peer-urls=https://127.0.0.1:2390'],
  ]);
  await second.waitFor(/The master m2 is ready/, WAIT.timeoutMs);
  const knowsSecond = (): boolean => readFileSync('master/master.json', 'utf8').includes(':2389');
  await eventually('the record of the second master', knowsSecond, WAIT);
  await stopMaster(master);
  await second.stop('SIGKILL');
}

async function createObjects(): Promise<Expected['objects']> {
  const created: Record<string, object> = {};
  for (const [collection, text] of Object.entries(OBJECTS)) {
    await eventually(`${collection} is served`, () => send('GET', collection), WAIT);
    const { metadata } = await send('POST', collection, parse(text));
    const path = `${collection}/${metadata.name}`;
    created[path] = await readObject(path);
  }
  await eventually("the Deployment's Pod", async () => (await send('GET', `${CORE}/pods`)).items[0], WAIT);
  return created;
}

async function issueCertificate(name: string): Promise<Credentials> {
  const { user } = parse(await keelson('kubeconfig', `--user=${name}`)).users[0];
  const { ca } = readCredentials('admin');
  const credentials = { ca, cert: atob(user['client-certificate-data']), key: atob(user['client-key-data']) };
  assert.equal(await statusOf(credentials, '/apis'), 200);
  return credentials;
}
