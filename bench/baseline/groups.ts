import assert from 'node:assert/strict';
import { join } from 'node:path';
import { KEELSON, temporaryFolder } from '../../test/kit/cluster.ts';
import { installClients } from '../clients.ts';
import * as cluster from '../cluster/measure.ts';
import { SCHEDULING } from '../cluster/scheduling.ts';
import { clustersOf } from '../cluster/sides.ts';
import { FRESH_SECONDS } from '../compare.ts';
import { TOOL_VARIABLE } from '../etcd-tool.ts';
import { GROWTH_PARTS, measureGrowth } from '../growth/growth.ts';
import * as kube from '../kube/measure.ts';
import { Side as ApiSide } from '../kube/servers.ts';
import { API_WORKLOADS } from '../kube/workloads.ts';
import type { LoadResult } from '../load.ts';
import { loadName, measured, type SizedLoad } from '../measure.ts';
import { sidesAgainst, withSides } from '../servers.ts';
import { WORKLOADS } from '../workloads.ts';
import type { Options } from './options.ts';
import { type Figures, P99, type Pairs, RATE } from './pairs.ts';

interface Group {
  readonly names: readonly string[];
  /** Runs one pass of the loads in `options.names`, which all belong to this group. */
  readonly run: (options: Options, pairs: Pairs) => Promise<void>;
}

const namesOf = (loads: readonly { readonly name: string }[]): readonly string[] => loads.map(({ name }) => name);
const STORE_LOADS = WORKLOADS.filter(({ needsTool }) => needsTool !== true || TOOL_VARIABLE in process.env);
const STORES = sidesAgainst('etcd');
const MEMBERS = 3;

/** The loads of the store, the API server and the start of a cluster. */
export const GROUPS: Readonly<Record<string, Group>> = {
  store: { names: namesOf(STORE_LOADS.filter(({ isFresh }) => isFresh !== true)), run: warmStores },
  fresh: { names: namesOf(STORE_LOADS.filter(({ isFresh }) => isFresh === true)), run: freshStores },
  growth: { names: GROWTH_PARTS, run: growingStores },
  kube: { names: ['kube-start', ...namesOf(API_WORKLOADS)], run: apiServers },
  cluster: { names: ['cluster-start', 'cluster-instant-pods', 'cluster-scheduling'], run: clusters },
};

function warmStores({ names, baseline, seconds, warmUpSeconds }: Options, pairs: Pairs): Promise<void> {
  return withSides({ sides: STORES, members: MEMBERS, baseline }, async (sides) => {
    for (const load of sizedLoads(names)) {
      for (const side of sides) await measured(side, load, warmUpSeconds);
      await pairs.take(loadName(load), sides, async (side) => rateOf(await measured(side, load, seconds)));
    }
  });
}

async function freshStores({ names, baseline }: Options, pairs: Pairs): Promise<void> {
  for (const load of sizedLoads(names))
    await pairs.take(loadName(load), STORES, (name) =>
      withSides({ sides: [name], members: MEMBERS, baseline }, async ([side]) => {
        assert(side !== undefined);
        return rateOf(await measured(side, load, FRESH_SECONDS));
      }),
    );
}

function growingStores({ names, baseline, keys, rounds }: Options, pairs: Pairs): Promise<void> {
  return measureGrowth((use) => withSides({ sides: STORES, members: 1, baseline }, use), {
    parts: names,
    keys,
    rounds,
    log: () => undefined,
    onRows: (rows) => {
      for (const { name, keys: size, unit, keelson: ours, etcd: theirs } of rows)
        if (unit !== 'x') pairs.add(`${name} (${size.toLocaleString('en')})`, unit, { ours, theirs });
    },
  });
}

async function apiServers({ names, baseline, seconds, warmUpSeconds }: Options, pairs: Pairs): Promise<void> {
  const folder = await temporaryFolder();
  const sides: ApiSide[] = [];
  try {
    for (const [i, program] of [KEELSON, baseline].entries())
      sides.push(await ApiSide.start('keelson', join(folder.path, String(i)), { members: 1, program }));
    // The first start creates the certificates, the default objects and the code cache.
    for (const side of sides) await kube.measureStart(side);
    if (names.includes('kube-start'))
      await pairs.take('kube-start', sides, async (side) => {
        const { idleBytes, ...start } = await kube.measureStart(side);
        return startOf({ ...start, residentBytes: idleBytes });
      });
    const scale = { ...kube.DEFAULT_SCALE, seconds };
    for (const load of API_WORKLOADS.filter(({ name }) => names.includes(name))) {
      for (const side of sides) await kube.prepare(side, load, { ...scale, seconds: warmUpSeconds });
      await pairs.take(load.name, sides, async (side) => {
        const run = await kube.measure(side, load, scale);
        return { ...rateOf(run), 'CPU µs each': (1e6 * (run.apiCpuSeconds + run.storeCpuSeconds)) / run.operations };
      });
    }
  } finally {
    await Promise.all(sides.map((side) => side.stop()));
    await folder.remove();
  }
}

async function clusters({ names, baseline }: Options, pairs: Pairs): Promise<void> {
  installClients();
  for (const { name } of clustersOf()) {
    const sides = [...clustersOf(), ...clustersOf(baseline)].filter((side) => side.name === name);
    for (const side of sides) await cluster.writeCodeCaches(side);
    if (names.includes('cluster-start'))
      await pairs.take(`cluster-start ${name}`, sides, async (side) => {
        const run = await cluster.measure(side);
        return { ...startOf(run), 'ms until 3/3 ready': run.deployMs ?? 0 };
      });
    if (names.includes('cluster-instant-pods'))
      await pairs.take(`cluster-instant-pods ${name}`, sides, async (side) => ({
        'ms until 3/3 ready': (await cluster.measure(side, 'instant')).deployMs ?? 0,
      }));
    for (const load of names.includes('cluster-scheduling') && name !== 'up' ? SCHEDULING : [])
      await pairs.take(`cluster-scheduling ${name} ${load.name}`, sides, async (side) => ({
        [RATE]: (await cluster.schedule(side, load, cluster.DEFAULT_SCALE)).podsPerSecond,
      }));
  }
}

/** The largest size comes first, because it warms a member up soonest. */
const sizedLoads = (names: readonly string[]): readonly SizedLoad[] =>
  STORE_LOADS.filter(({ name }) => names.includes(name)).flatMap((workload) =>
    workload.sizes.toReversed().map((size) => ({ workload, size })),
  );

function rateOf({ perSecond, p99Ms, errors }: LoadResult): Figures {
  if (errors > 0) throw new Error(`${errors} requests failed, so the rates are not comparable`);
  return { [RATE]: perSecond, [P99]: p99Ms };
}

const startOf = (run: Readonly<Record<'readyMs' | 'cpuSeconds' | 'residentBytes', number>>): Figures => ({
  'ms until ready': run.readyMs,
  'CPU seconds': run.cpuSeconds,
  MB: run.residentBytes / 1e6,
});
