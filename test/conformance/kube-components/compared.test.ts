import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { Webhook } from '../../apiserver/kit/webhook.ts';
import { Cluster, client, Kubectl, temporaryFolder, useControllersProcess } from '../../kit/cluster.ts';
import type { Running } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { OTHER_WORK, SCENARIOS, type Scenario } from './compared-scenarios.ts';
import { leaderOf, releaseFlag, SKIP, startControllerManager, startScheduler } from './kit.ts';
import { EXPECTED_WRITES, recordWrites, writesOf } from './recorded-writes.ts';

useControllersProcess();

/** A scenario waits for the count of terminating Pods. */
const GATES = '--feature-gates=DeploymentReplicaSetTerminatingReplicas=true';

/**
 * The same workflows on two clusters: one with Keelson's own controllers and scheduler, one with the unmodified
 * kube-controller-manager and kube-scheduler. The final objects, conditions and events must be the same.
 */
describe('workloads with our own controllers and with the real ones', { skip: SKIP, timeout: 400_000 }, () => {
  let folder: { readonly path: string; remove(): Promise<void> };
  const clusters: Cluster[] = [];
  const programs: Running[] = [];
  const recorders: Webhook[] = [];
  const sides: Record<'own' | 'real', Kubectl | undefined> = { own: undefined, real: undefined };

  before(async () => {
    folder = await temporaryFolder();
    for (const side of ['own', 'real'] as const) {
      const cluster = await Cluster.start(join(folder.path, side), [
        '--emulated-version=1.36',
        '--members',
        '1',
        '--nodes',
        '3',
        releaseFlag(),
        GATES,
      ]);
      clusters.push(cluster);
      sides[side] = new Kubectl(
        client('KUBECTL_NEW'),
        cluster.endpoints.kubeconfig,
        join(folder.path, `cache-${side}`),
      );
    }
    const options = { contentType: 'application/vnd.kubernetes.protobuf' } as const;
    const real = clusters[1] as Cluster;
    programs.push(await startControllerManager(real, join(folder.path, 'manager'), { ...options, flags: [GATES] }));
    programs.push(await startScheduler(real, join(folder.path, 'scheduler'), options));
    for (const lease of ['kube-controller-manager', 'kube-scheduler'] as const)
      await leaderOf(sides.real as Kubectl, lease);
    for (const kubectl of [sides.own, sides.real]) recorders.push(await recordWrites(kubectl as Kubectl));
  });
  after(async () => {
    await Promise.all(programs.map((program) => program.stop('SIGKILL')));
    await Promise.all(clusters.map((cluster) => cluster.stop()));
    await Promise.all(recorders.map((recorder) => recorder.close()));
    await folder?.remove();
  });

  for (const scenario of SCENARIOS)
    it(scenario.name, { timeout: 120_000 }, async () => {
      const [readOwn, readReal] = await Promise.all([play(sides.own, scenario), play(sides.real, scenario)]);
      // Events, and statuses that no step waits for, are written a little later.
      let own: readonly string[] = [];
      let real: readonly string[] = [];
      const agree = async (): Promise<boolean> => {
        [own, real] = await Promise.all([readOwn(), readReal()]);
        return isDeepStrictEqual(own, real);
      };
      await eventually('both clusters agree', agree, { timeoutMs: 60_000, everyMs: 500 }).catch((error: unknown) => {
        assert.deepEqual(own, real);
        throw error;
      });
    });

  it('A webhook sees the same users make the writes', async (t) => {
    await Promise.all([play(sides.own, OTHER_WORK), play(sides.real, OTHER_WORK)]);
    const missing = (): string[][] =>
      recorders.map(writesOf).map((seen) => EXPECTED_WRITES.filter((write) => !seen.has(write)));
    const options = { timeoutMs: 30_000, everyMs: 500, about: () => JSON.stringify(missing()) };
    await eventually('both webhooks have seen all writes', () => missing().flat().length === 0, options);
    const [own = [], real = []] = recorders.map((recorder) => [...writesOf(recorder)].sort());
    // Races decide some writes, such as which controller deletes an object first.
    t.diagnostic(`both: ${own.filter((write) => real.includes(write)).length}`);
    t.diagnostic(`only ours: ${own.filter((write) => !real.includes(write))}`);
    t.diagnostic(`only the real ones: ${real.filter((write) => !own.includes(write))}`);
  });
});

/** Runs a scenario and returns a function that reads its state. */
async function play(
  kubectl: Kubectl | undefined,
  { name, steps, kinds }: Scenario,
): Promise<() => Promise<readonly string[]>> {
  if (kubectl === undefined) return assert.fail('no cluster');
  const namespace = name
    .toLowerCase()
    .replace(/[^a-z]+/g, '-')
    .slice(0, 40)
    .replace(/-$/, '');
  await kubectl.ok(['create', 'namespace', namespace]);
  const run = (args: readonly string[], input?: string): Promise<string> =>
    kubectl.ok(['-n', namespace, ...args], input);
  for (const step of steps) {
    if (typeof step === 'string') await run(['apply', '-f', '-'], step);
    else if (!('path' in step)) await run(step);
    else
      await eventually(
        `${step.path} of ${step.of} is ${step.is}`,
        async () => (await run(['get', step.of, '-o', `jsonpath={${step.path}}`])) === step.is,
        { timeoutMs: 60_000, everyMs: 200 },
      );
  }
  return () => stateOf(run, kinds);
}

/** Returns the objects and events of a scenario, without the parts that vary between runs. */
async function stateOf(
  run: (args: readonly string[]) => Promise<string>,
  kinds: readonly string[],
): Promise<readonly string[]> {
  const seen: string[] = [];
  for (const kind of kinds) {
    const { items } = JSON.parse(await run(['get', kind, '-o', 'json'])) as { readonly items: readonly object[] };
    seen.push(...items.map((item) => comparable(JSON.stringify(item, withoutRevisions, 1))).sort());
  }
  const fields = '{.type} {.reason} {.involvedObject.kind}/{.involvedObject.name} {.message}';
  const events = await run(['get', 'events', '-o', `jsonpath={range .items[*]}${fields}{"\\n"}{end}`]);
  // Which of many similar events are combined is random.
  const reported = events.split('\n').filter((line) => !/ FailedScheduling | Pod\/|combined from similar/.test(line));
  // The case of some messages differs between Kubernetes 1.34 and 1.36.
  return [...seen, ...new Set(reported.map((line) => comparable(line).toLowerCase()).sort())];
}

const PER_RUN = ['uid', 'resourceVersion', 'generation', 'observedGeneration', 'annotations', 'creationTimestamp'];
const withoutRevisions = (name: string, value: unknown): unknown => (PER_RUN.includes(name) ? undefined : value);

/** Times, identities and the random parts of names are recognized by their form. */
const comparable = (text: string): string =>
  text
    .replace(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UID')
    .replace(/20\d\d-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replace(/\b198\.1[89]\.\d+\.\d+/g, 'ADDRESS')
    .replace(/\b(node|zone)-\d\b/g, '$1')
    .replace(/("(?:pod-template-hash|controller-revision-hash)": ")[^"]+/g, '$1HASH')
    .replace(/-[bcdfghjklmnpqrstvwxz2456789]{8,10}\b/g, '-HASH')
    .replace(/-[bcdfghjklmnpqrstvwxz2456789]{5}\b/g, '-RANDOM');
