import assert from 'node:assert/strict';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { parse } from 'yaml';
import { chaosInit } from '../../fault-search/init/init.ts';
import { linkPrograms, skip } from './doc-steps.ts';

const PROGRAM = [process.execPath, join(import.meta.dirname, 'chaos-init-operator.js')];

const manifests = (fields: string): string => `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: shops.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { kind: Shop, plural: shops }
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              loginSecret: { type: string }
              replicas: { type: integer }
              ${fields.trim().replace(/\n */g, `\n${' '.repeat(14)}`)}
`;
const SAMPLE = `
apiVersion: example.com/v1
kind: Shop
metadata: { name: corner }
spec: { loginSecret: login, replicas: 1 }
`;

interface Project {
  readonly fields?: string;
  readonly args?: readonly string[];
  readonly flags?: Readonly<Record<string, string>>;
  readonly files?: Readonly<Record<string, string>>;
}

/** The tests share this process, and thus its optimized code. chaos-deploy.test.ts runs the command itself. */
describe('keelson chaos init', { skip, concurrency: 2 }, async () => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-init-'));
  after(() => rm(folder, { recursive: true, force: true }));
  process.env['PATH'] = `${await linkPrograms(folder)}:${process.env['PATH']}`;

  async function init(name: string, { fields = '', args = [], flags = {}, files = { 'shop.yaml': SAMPLE } }: Project) {
    const cwd = join(folder, name);
    await cp('examples/operator/client.mjs', join(cwd, 'client.mjs'));
    await writeFile(join(cwd, 'crd.yaml'), manifests(fields));
    for (const [path, text] of Object.entries(files)) await writeFile(join(cwd, path), text);
    const given = new Map(Object.entries({ 'pod-wait': '3s', timeout: '15m', ...flags }));
    const stdout = `${await chaosInit(cwd, { program: [...PROGRAM, ...args], flags: given })}\n`;
    return { stdout, file: parse(await readFile(join(cwd, 'keelson-chaos.yaml'), 'utf8')) };
  }

  it('keeps the switches that have an effect once the Pods are ready, and drops those that fail', async () => {
    const fields = `
      reclaim: { type: string, enum: [Retain, Delete], default: Retain }
      crashes: { type: boolean, default: false }
      web: { type: object, properties: { cache: { type: boolean, default: false } } }
      beta: { type: boolean, default: false, x-kubernetes-validations: [{ rule: "!self", message: not yet }] }`;
    const { stdout, file } = await init('waits', { fields });
    assert.deepEqual(stdout.split('\n').slice(1, 7), [
      '  Create the Shop with spec.reclaim=Delete, delete it, and create it again',
      '  Delete the Pod default/shop',
      '  Scale spec.replicas up and down',
      '  Toggle spec.web.cache',
      'Tried 6 variations with the program.',
      'Dropped 2, with the fields within them:',
    ]);
    assert.match(stdout, /spec.crashes \(exited\).*\n.*spec.beta \(rejected\).*not yet/);
    assert.match(file.setup[0], /^kubectl create secret generic login -n default /);
    assert.deepEqual([file.unready, file.workload.length], [[], 10]);
    assert.match(stdout, /does not undo them:\n {2}Delete the ConfigMap default\/data\n/);
  });

  it('does not credit a sample with the work for a sample of another kind', async () => {
    const files = {
      'rule-crd.yaml': manifests('')
        .replaceAll('shops', 'rules')
        .replace('Shop', 'Rule')
        .replace(/.*replicas.*/, ''),
      'rule.yaml': SAMPLE.replace('Shop', 'Rule').replace(/spec: .*/, ''),
      // A sample for another platform is the last choice.
      'openshift-shop.yaml': SAMPLE,
    };
    const { stdout } = await init('ignores', { files, flags: { setup: 'kubectl create secret generic login' } });
    assert.match(stdout, /and openshift-shop.yaml:\n {2}Create the Shop.*\n {2}Scale spec.replicas/s);
  });

  it('takes another sample if the Pods of the first do not start, and says why', async () => {
    const files = {
      'shop.yaml': SAMPLE.replace('replicas: 1', 'replicas: 1, cpu: "9000"'),
      'openshift-shop.yaml': SAMPLE,
    };
    const flags = { setup: 'kubectl create secret generic login' };
    const { stdout } = await init('pending', { fields: 'cpu: { type: string }', files, flags });
    assert.match(stdout, /and openshift-shop.yaml:\n/);
    assert.match(stdout, /\n {2}shop.yaml: Pods do not start: Pod default\/shop: .*Insufficient cpu/);
  });

  it('keeps the Pods unready if the operator fails once they are ready', async () => {
    const { stdout, file } = await init('dials', { args: ['--dials'] });
    assert.deepEqual(file.unready, ['*']);
    assert.match(stdout, /Scale spec.replicas up and down\nTried 1 variation with the program.\nLeft out/);
  });
});
