import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import { Accounts } from '../../apiserver/accounts/accounts.ts';
import { LogFile } from '../../apiserver/audit/log-file.ts';
import { HealthIndicators } from '../../apiserver/endpoints/health-indicators.ts';
import { Prng } from '../../base/prng.ts';
import { mergeUsage } from '../../kube-client/usage/merge.ts';
import { describeServers } from '../../kube-client/usage/text.ts';
import { sumWorkers } from '../../kube-client/usage/workers.ts';
import { AuditFiles, remoteLines } from '../../server/master-process/workers/audit-files.ts';
import { chooseMoved, chooseWorker, countSurplus, countWorkers } from '../../server/master-process/workers/balance.ts';
import { mergeRuleOf } from '../../server/master-process/workers/merge-rules.ts';
import { MergedMetrics } from '../../server/master-process/workers/merged-metrics.ts';
import { combineStates, UNREPORTED } from '../../server/master-process/workers/shared-state.ts';
import { mergeHealth } from '../../server/master-process/workers/summary.ts';
import { collectProcessMetrics } from '../../server/process/process-metrics.ts';
import { ManualClock } from '../apiserver/kit/manual-clock.ts';
import { temporaryFolder } from '../kit/cluster.ts';

const times = <T>(length: number, create: (index: number) => T): T[] => Array.from({ length }, (_, i) => create(i));
const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

it('chooses the number of workers by the scarcer of cores and memory', () => {
  for (const [setting, cores, gib, expected] of [
    ['auto', 1, 1, 1],
    ['auto', 2, 64, 1],
    ['auto', 64, 3.8, 1],
    ['auto', 4, 7.6, 2],
    ['auto', 8, 15.4, 4],
    ['auto', 96, 512, 4],
    ['6', 1, 1, 6],
  ] as const)
    assert.equal(countWorkers(setting, { cores, memoryBytes: gib * 2 ** 30, quotaBytes: 0 }), expected);
  assert.equal(countWorkers('auto', { cores: 8, memoryBytes: 31 * 2 ** 30, quotaBytes: 8 * 2 ** 30 }), 3);
});

/** Each client is the share of a thread that it needs. Returns the workers' clients once none moves any more. */
function settle(clients: readonly number[], count: number): readonly (readonly number[])[] {
  const workers = times(count, (index) => ({
    clients: index === 0 ? [...clients] : [],
    busyShare: 0,
    get connections(): number {
      return this.clients.length;
    },
  }));
  for (let round = 0, calm = 0; calm < 10; round++, calm++) {
    assert.ok(round < 200, `${clients.length} clients keep moving among ${count} workers`);
    for (const worker of workers) worker.busyShare = (worker.busyShare + Math.min(1, sum(worker.clients))) / 2;
    const moved = workers
      .map((worker) => ({ worker, leaving: chooseMoved(worker.clients, countSurplus(worker, workers), Number) }))
      .flatMap(({ worker: { clients: own }, leaving }) => leaving.flatMap((one) => own.splice(own.indexOf(one), 1)));
    for (const client of moved) chooseWorker(workers)?.clients.push(client);
    if (moved.length > 0) calm = 0;
  }
  return workers.map((worker) => worker.clients);
}

it('spreads the clients of one worker, separates the heavy ones, and then moves nobody', () => {
  for (let seed = 0; seed < 60; seed++) {
    const random = new Prng(seed);
    const count = random.between(2, 8);
    const light = times(random.between(0, 1_000), () => random.between(0, 5) / 10_000);
    const sizes = settle(light, count).map(({ length }) => length);
    assert.ok(Math.max(...sizes) <= 1.25 * Math.min(...sizes) + 2, `seed ${seed}: ${sizes}`);
    const heavy = times(random.between(1, count - 1), () => random.between(75, 100) / 100);
    for (const clients of settle([...light, ...heavy], count))
      assert.ok(clients.filter((share) => share > 0.5).length <= 1, `seed ${seed}`);
  }
});

function createSource() {
  const registry = new Registry();
  const about = { help: 'Two\n\nlines.', registers: [registry] };
  new Gauge({ ...about, name: 'apiserver_storage_objects' }).set(7);
  new Gauge({ ...about, name: 'apiserver_longrunning_requests' }).set(2);
  new Gauge({ ...about, name: 'without_samples', labelNames: ['a'] });
  const counter = new Counter({ ...about, name: 'calls_total', labelNames: ['user'] }).labels('a "b"\n\n} 1');
  const histogram = new Histogram({ ...about, name: 'seconds', buckets: [1] });
  const count = (calls: number): void => {
    counter.inc(calls);
    times(calls, () => histogram.observe(2));
  };
  return { registry, count };
}

it('keeps merged counters exact while workers restart or do not respond', async () => {
  const [random, merged, sources] = [new Prng(1), new MergedMetrics(), times(3, createSource)];
  let total = 0;
  for (let scrape = 0; scrape < 100; scrape++) {
    const texts = new Map<object, string | undefined>();
    for (const [i, old] of sources.entries()) {
      const fate = scrape === 0 ? 'runs' : random.pick(['runs', 'hangs', 'restarts']);
      const source = (sources[i] = fate === 'restarts' ? createSource() : old);
      const calls = fate === 'hangs' ? 0 : random.between(0, 9);
      source.count(calls);
      total += calls;
      texts.set(source, fate === 'hangs' ? undefined : await source.registry.metrics());
    }
    const single = createSource();
    single.count(total);
    assert.equal(merged.merge(texts), (await single.registry.metrics()).replace('requests 2', 'requests 6'));
  }
});

it("counts a user's time and memory on all workers", () => {
  const workers = times(3, () => new Accounts(new ManualClock(0), { workers: 3 }));
  const use = (accounts: Accounts, name: string) => {
    const account = accounts.accountOf({ name, uid: '', groups: [], extra: {} });
    account.flow('requests').charge(100, 0);
    account.heldBytes = 5;
    return () => [Math.round(account.flow('requests').time.at(0)), account.total('heldBytes')];
  };
  const spread = workers.map((accounts) => use(accounts, 'spread'));
  const single = workers.map((accounts, i) => use(accounts, `single-${i}`));
  for (const accounts of [...workers, ...workers]) {
    const others = workers.filter((other) => other !== accounts);
    accounts.useElsewhere(
      combineStates(others.map((other) => ({ ...UNREPORTED, accounts: other.heaviest() }))).accounts,
    );
  }
  for (const read of spread) assert.deepEqual(read(), [300, 15]);
  for (const read of single) assert.deepEqual(read(), [100, 5]);
  for (const accounts of workers) accounts.useElsewhere(new Map());
  for (const read of spread) assert.deepEqual(read(), [100, 5]);
});

it('writes each audit line once while the log rotates, and workers change or fail to change its settings', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const files = new AuditFiles((settings) => LogFile.open(settings, assert.fail));
  const open = (worker: number, name: string): Promise<void> =>
    files.open(worker, {
      path: join(folder.path, name),
      maxBytes: 200,
      maxBackups: 0,
      maxAgeMs: 0,
      isCompressed: false,
    });
  const expected: string[] = [];
  const write = async (worker: number): Promise<void> => {
    const [random, lines] = [new Prng(worker), remoteLines((batch) => files.append(worker, batch))];
    for (let i = 0; i < 40; i++) {
      if (i % 7 === 0) await open(worker, random.pick(['a.log', 'b.log']));
      if (i === 20) await assert.rejects(open(worker, '.'));
      const batch = times(3, (n) => `${worker}-${i}-${n}`);
      expected.push(...batch);
      await Promise.all(batch.map((line) => lines.append(Buffer.from(`${line}\n`))));
    }
    await assert.rejects(lines.append(Buffer.alloc(201)), /exceeds maximum file size/);
  };
  await Promise.all(times(3, write));
  await files.close();
  const texts = readdirSync(folder.path).map((name) => readFileSync(join(folder.path, name), 'utf8'));
  assert.ok(texts.every(({ length }) => length <= 200));
  assert.deepEqual(texts.join('').trim().split('\n').sort(), expected.sort());
});

it('reports a missing worker and the failing reconciler of any worker, and stays ready', () => {
  const workerWith = (failures: number, error?: string) => ({
    isProven: true,
    health: { type: 'health', reconcilers: [{ name: 'revocations', failures, error }] } as const,
  });
  const running = [workerWith(1), workerWith(5, 'refused')];
  const reconcilers = [{ name: 'revocations', failures: 6, error: 'refused' }];
  const whole = { type: 'health', problem: undefined, lacksWorker: false, reconcilers };
  assert.deepEqual(mergeHealth(running, 2), whole);
  const starting = {};
  for (const workers of [running, [starting, ...running]])
    assert.deepEqual(mergeHealth(workers, 3), { ...whole, lacksWorker: true });
  assert.equal(mergeHealth([starting], 3).problem, 'no worker has started');
});

it('has a rule for merging every metric of an API server', async () => {
  const registry = new Registry();
  collectProcessMetrics(registry);
  const [, page = ''] = readFileSync('docs/reference/metrics.md', 'utf8').split('## API servers and controllers');
  const documented = [...page.matchAll(/^\| `(\w+)` \| (\w+) \|/gm)];
  assert.ok(documented.length > 50);
  for (const [, name = '', type = ''] of [
    ...documented,
    ...(await registry.metrics()).matchAll(/^# TYPE (\S+) (\S+)/gm),
  ])
    assert.ok(mergeRuleOf(name, type), `${name} needs a row in merge-rules.ts`);
});

it('shows the same health indicators as one process that has run all checks', async () => {
  const random = new Prng(1);
  const merged = new MergedMetrics();
  const single = new HealthIndicators();
  const processes = times(3, () => new HealthIndicators());
  for (let run = 0; run < 60; run++) {
    const result = { name: 'etcd', type: random.pick(['livez', 'readyz']), isHealthy: random.chance(0.5) };
    for (const each of [single, random.pick(processes)]) each.observe(result);
    const texts = new Map<object, string>();
    for (const each of processes) texts.set(each, await each.registry.metrics());
    assert.deepEqual(merged.merge(texts).split('\n').sort(), (await single.registry.metrics()).split('\n').sort());
  }
});

it('shows one saturated process among idle ones', () => {
  const idle = {
    server: '',
    windowSeconds: 30,
    busySeconds: 0,
    shortages: [],
    users: [],
    namespaces: [],
    resources: [],
    callers: [],
  };
  const report = sumWorkers('', [idle, { ...idle, busySeconds: 30 }, idle, idle]);
  assert.equal(
    describeServers(mergeUsage([{ ...report, name: 'm1' }], [])),
    'API servers: m1 (25.0% busy, busiest process 100.0%).',
  );
});
