import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Shortage, UsageReport, UsageRow } from '../../base/usage-report.ts';
import { formatUsage } from '../../cli/top/text.ts';
import type { ApiAnswer } from '../../kube-client/client.ts';
import { NoResponse } from '../../kube-client/connections.ts';
import { mergeUsage } from '../../kube-client/usage/merge.ts';
import { UsageReader } from '../../kube-client/usage/reader.ts';

const row = (name: string, n: number): UsageRow => ({
  name,
  cpuSeconds: n,
  requests: 2 * n,
  rejected: 3 * n,
  writes: 4 * n,
  watches: n,
  memoryBytes: 10 * n,
  storedBytes: 100 * n,
  addedBytes: 0,
});
const report = (name: string, more: Partial<UsageReport> = {}): UsageReport & { readonly name: string } => ({
  name,
  server: `id-${name}`,
  windowSeconds: 32,
  busySeconds: 8,
  shortages: [],
  users: [],
  namespaces: [],
  resources: [],
  callers: [],
  ...more,
});
const shortage = (resource: Shortage['resource'], usedShare: number, authors: object): Shortage => ({
  resource,
  usedShare,
  rejects: 'heaviest',
  authors: Object.entries(authors).map(([name, sizeBytes]) => ({ name, sizeBytes })),
});

test("rates of different windows, memory and a user's bytes add up, but not the size of the same objects", () => {
  const tables = (n: number) => ({
    users: [{ ...row('a', n), storedBytes: 0, addedBytes: 100 * n }],
    namespaces: [row('a', n)],
    resources: [row('a', n)],
  });
  const { users, namespaces, resources } = mergeUsage(
    [report('m1', tables(8)), report('m2', { ...tables(15), windowSeconds: 60 })],
    [],
  );
  const rates = { cpu: 0.5, requestsPerSecond: 1, rejectedPerSecond: 1.5, writesPerSecond: 2 };
  const sum = { name: 'a', ...rates, watches: 23, memoryBytes: 230 };
  assert.deepEqual(users, [{ ...sum, storedBytes: 2300 }]);
  for (const table of [namespaces, resources]) assert.deepEqual(table, [{ ...sum, storedBytes: 1500 }]);
});

test('Events are counted once, whether or not a server caches them', () => {
  for (const [sizes, total] of [
    [
      [
        [10, 300],
        [10, 300],
      ],
      610,
    ],
    [
      [
        [610, 0],
        [10, 300],
      ],
      610,
    ],
  ] as const) {
    const reports = sizes.map(([storedBytes, addedBytes], i) =>
      report(`m${i}`, { namespaces: [{ ...row('a', 0), storedBytes, addedBytes }] }),
    );
    assert.equal(mergeUsage(reports, []).namespaces[0]?.storedBytes, total);
  }
});

test('the store has one shortage with the authors of all servers, and each memory has its own', () => {
  const memory = shortage('memory', 0.7, {});
  const reports = [
    report('m1', { shortages: [memory, shortage('store', 0.85, { shop: 8, 'user alice': 2, carol: 1 })] }),
    report('m2', { shortages: [memory, shortage('store', 0.86, { shop: 9, bob: 5, 'user alice': 2 })] }),
  ];
  assert.deepEqual(mergeUsage(reports, []).shortages, [
    { ...shortage('store', 0.86, { shop: 9, bob: 5, 'user alice': 4 }), servers: ['m1', 'm2'] },
    { ...memory, servers: ['m1'] },
    { ...memory, servers: ['m2'] },
  ]);
});

const [A, B, C] = ['192.0.2.1', '192.0.2.2', '192.0.2.3'];
const master = (own: string): UsageReport =>
  report(own, {
    masters: [A, B, C].map((ip, i) => ({ name: `m${i + 1}`, url: `https://${ip}:1`, isOwn: own === `m${i + 1}` })),
  });
const [m1, m2, m3, s1, s2] = [master('m1'), master('m2'), master('m3'), report('s1'), report('s2')];

/** What each host answers in turn: a report or a status. Other hosts refuse connections. */
type Hosts = Record<string, readonly (UsageReport | number)[]>;

/** Returns a reader that enters at the first host, without any socket. */
function readerOf(hosts: Hosts): UsageReader {
  let turn = 0;
  const sendTo = async ({ url }: { readonly url: string }): Promise<ApiAnswer | NoResponse> => {
    const answers = hosts[new URL(url).hostname];
    if (answers === undefined) return new NoResponse({ message: 'refused' }, false);
    if (url.includes('endpointslices'))
      return { status: 200, body: { ports: [{ port: 1 }], endpoints: [{ addresses: [A, B] }] } };
    const answer = answers[turn++ % answers.length];
    return typeof answer === 'number' ? { status: answer, body: {} } : { status: 200, body: answer };
  };
  return new UsageReader({ urls: [`https://${Object.keys(hosts)[0]}:1`], sendTo });
}

const summaryOf = (reader: UsageReader): Promise<string> =>
  reader.read().then(
    ({ servers, missing }) =>
      [...servers.map(({ name }) => name), ...missing.map((m) => `${m.name}=${m.state}`)].join(' '),
    (error: { readonly status: number }) => `error ${error.status}`,
  );

const CASES: readonly (readonly [string, Hosts, string])[] = [
  ['one master names the others', { [A]: [m1], [B]: [m2], [C]: [m3] }, 'm1 m2 m3'],
  ['a server behind a balancer counts once', { lb: [m2], [A]: [m1], [B]: [m2], [C]: [m3] }, 'm1 m2 m3'],
  ['only the balancer is reachable', { lb: [m1, m3] }, 'm1 m3 m2=unreachable'],
  ['one master is old, and one is down', { [A]: [m1], [B]: [404] }, 'm1 m2=unsupported m3=unreachable'],
  ['the first master is old', { [A]: [404], [B]: [m2], [C]: [m3] }, 'm2 m3 m1=unsupported'],
  ['a master has the address of another', { [A]: [m1], [B]: [m1], [C]: [500] }, 'm1 m2=unreachable m3=failed'],
  ['separate API servers', { lb: [s1], [A]: [s1], [B]: [s2] }, `https://${A}:1 https://${B}:1`],
  ['separate API servers behind a local balancer', { localhost: [s1, s2] }, 'id-s1 id-s2'],
  ['a page that is no report', { localhost: [200] }, 'error 404'],
  ['no permission', { [A]: [403] }, 'error 403'],
];
for (const [title, hosts, expected] of CASES)
  test(`finding the servers: ${title}`, async () => assert.equal(await summaryOf(readerOf(hosts)), expected));

test('a reader continues when the server that led to the others fails', async () => {
  const hosts: Hosts = { [A]: [m1], [B]: [m2], [C]: [m3] };
  const reader = readerOf(hosts);
  await reader.read();
  delete hosts[A];
  assert.equal(await summaryOf(reader), 'm2 m3 m1=unreachable');
});

test('the text starts with the shortages, fits a screen, and has no control characters', () => {
  const name = `\u001b[2J\u009b\n\u202e${'x'.repeat(200)}-end`;
  const users = [row(name, 99), ...Array.from({ length: 50 }, (_, i) => row(`user-${i}`, i))];
  const shortages = [shortage('memory', 0.7, { [name]: 1 })];
  const usage = mergeUsage(
    [report(name, { users, namespaces: [row('', 1)], shortages })],
    [{ name, state: 'failed', problem: name }],
  );
  const view = { table: undefined, sort: 'cpu', limit: undefined } as const;
  const [all, fitted] = [formatUsage(usage, view), formatUsage(usage, view, { columns: 80, rows: 40 })];
  assert.doesNotMatch([...all, ...fitted].join(''), /\p{C}/u);
  assert.match(
    all.join('\n'),
    /^Shortage: .*\nNot included: .*\nAPI servers: .*\n\n.* USER \(10 of 51\)\n.*-end\n.*-49\n/,
  );
  assert.deepEqual([fitted.length, Math.max(...fitted.map((line) => line.length))], [40, 80]);
  assert.match(fitted.join('\n'), /…x+-end\n.* \(cluster\)\n/s);
});
