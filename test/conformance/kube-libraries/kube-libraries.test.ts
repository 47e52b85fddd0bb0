import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, clientAt, temporaryFolder } from '../../kit/cluster.ts';
import { run } from '../../kit/process.ts';
import { python } from '../../kit/python.ts';
import { ruby } from '../../kit/ruby.ts';

/** The Kubernetes clients of Python (kubernetes), JavaScript (@kubernetes/client-node) and Ruby (kubeclient). */

const SCRIPTS = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'conformance', 'kube-libraries');

const EXPECTED = `namespace: Active
deployment: 2
scaled: 3
pods: Running
again: 409 AlreadyExists
absent: 404 NotFound
pages: 3 c-0 c-1 c-2 c-3 c-4
watch: MODIFIED c-0, DELETED c-1, ADDED c-9
deleted: 404 NotFound
`;

let folder: { readonly path: string; remove(): Promise<void> };
let cluster: Cluster;
before(async () => {
  folder = await temporaryFolder();
  cluster = await Cluster.start(join(folder.path, 'data'), ['--members', '1']);
});
after(async () => {
  await cluster?.stop();
  await folder?.remove();
});

test("Python's client", { timeout: 120_000 }, async () => {
  const { command, env } = python();
  const libraries = `${clientAt('python-kubernetes')}/usr/lib/python3/dist-packages:${env['PYTHONPATH']}`;
  const args = [join(SCRIPTS, 'steps.py'), cluster.endpoints.kubeconfig];
  const { stdout, stderr } = await run(command, args, { env: { ...env, PYTHONPATH: libraries }, timeoutMs: 110_000 });
  // It reports the HTTP reason phrase.
  assert.equal(stdout, EXPECTED.replace('AlreadyExists', 'Conflict').replaceAll('NotFound', 'Not Found'), stderr);
});

test("JavaScript's client", { timeout: 120_000 }, async () => {
  const library = clientAt('npm/node_modules/@kubernetes/client-node/dist/index.js');
  const args = [join(SCRIPTS, 'steps.mjs'), cluster.endpoints.kubeconfig, library];
  const { stdout, stderr } = await run(process.execPath, args, { timeoutMs: 110_000 });
  assert.equal(stdout, EXPECTED, stderr);
});

test("Ruby's client", { timeout: 120_000 }, async () => {
  const { command, args, env } = ruby();
  const script = [...args, join(SCRIPTS, 'steps.rb'), cluster.endpoints.kubeconfig];
  const { stdout, stderr } = await run(command, script, { env, timeoutMs: 110_000 });
  assert.equal(stdout, EXPECTED, stderr);
});
