import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANONYMOUS } from '../../apiserver/authn/users.ts';
import { Announcer, type Verdict } from '../../apiserver/endpoints/announcer.ts';
import { Cancellation } from '../../base/cancel.ts';
import { Prng } from '../../base/prng.ts';
import { parseAnnouncement } from '../../base/readiness-stream.ts';
import { SimClock } from '../../chaos/sim/clock.ts';
import { untilAborted } from '../../io/timers.ts';
import { generationHeaders } from '../../server/balance/headers.ts';
import type { HealthCall } from '../../server/balance/health-link.ts';
import { Readiness } from '../../server/balance/readiness.ts';
import { type Backend, Servers } from '../../server/balance/servers.ts';
import { FIRST } from '../../server/master/state/generation/generation.ts';

const READY: Verdict = { status: 200, text: '', headers: {} };
const NO_STORE: Verdict = { status: 500, text: '[-]etcd failed', headers: {} };
const HANGS = new Promise<Verdict>(() => undefined);

/** Runs a balancer in simulated time. Hosts in `announcing` have the real announcer, and the others are polled. */
function balance(announcing: string, check: (host: string) => Verdict | Promise<Verdict>) {
  const clock = new SimClock();
  const servers = new Servers(['https://a', 'https://b', 'https://c']);
  const closed = new Set<string>();
  const counts = { requests: 0, lines: 0 };
  const parts = { clock, stopping: new Cancellation(), slice: { read: () => ({}), allows: async () => false } };
  const announcers = new Map([...announcing].map((host) => [host, new Announcer(async () => check(host), parts)]));
  const respond = async ({ host }: Backend, { signal, onLine }: HealthCall): Promise<Verdict> => {
    counts.requests++;
    await clock.sleep(1);
    const reply = announcers.get(host)?.open({ user: ANONYMOUS, charge: undefined });
    if (reply?.type !== 'stream') return check(host);
    const write = (line: unknown): boolean => {
      counts.lines++;
      onLine(String(line));
      return true;
    };
    await reply.run({ write, writeParts: write, closed: signal, drained: async () => {}, destroy: () => {} });
    return READY;
  };
  const request = (backend: Backend, call: HealthCall): Promise<Verdict> =>
    Promise.race([respond(backend, call), untilAborted(call.signal).then(() => Promise.reject(call.signal.reason))]);
  for (const { host, sockets } of servers.all) sockets.add({ destroy: () => closed.add(host) });
  new Readiness(servers, { clock, request }).follow();
  return { clock, servers, closed, counts };
}

const answer = (status: number, member: string, silent?: string): Verdict => ({
  status,
  text: '',
  headers: { 'keelson-member': member, 'keelson-silent': silent },
});

const FAULTS = [
  ['leaves a frozen master', HANGS, answer(200, 'b'), 10_100, true],
  ['leaves a master without its store', NO_STORE, answer(200, 'b'), 4_600, true],
  ['leaves a silent master that another reports', HANGS, answer(200, 'b', 'd,a'), 1_100, true],
  ['leaves a reported master that is not ready', answer(500, 'a'), answer(200, 'b', 'a'), 600, true],
  ['keeps a reported master whose check has just begun', HANGS, answer(200, 'b', 'a'), 490, false],
  ['keeps a reported master that passes its checks', answer(200, 'a'), answer(200, 'b', 'a'), 20_000, false],
  ['keeps a busy master that nobody reports', HANGS, answer(200, 'b'), 6_400, false],
  ['keeps a busy master while another is silent', HANGS, answer(200, 'b', 'd'), 6_400, false],
  ['keeps a master that is shutting down', answer(500, 'a'), answer(200, 'b'), 20_000, false],
  ['ignores the report of a master that is not ready', HANGS, answer(500, 'b', 'a'), 6_400, false],
] as const;

const OUTAGES = [
  ['leaves a server that keeps losing its store', 'a', 3_000, 5_000, ['a']],
  ['keeps a server that rarely loses it', 'a', 3_000, 14_000, []],
  ['keeps all servers during repeated elections', 'abc', 2_200, 5_000, []],
  ['keeps all servers without a quorum', 'abc', 9_000, 12_000, []],
] as const;

for (const announcing of ['abc', 'a', 'bc', ''])
  describe(`a balancer to which the servers "${announcing}" announce`, () => {
    const prng = new Prng(Number(process.env['KEELSON_SEED'] ?? 1));
    const onsets = Array.from({ length: 6 }, () => prng.between(1_000, 7_000));

    for (const [name, ofA, ofB, afterMs, isClosed] of FAULTS)
      test(name, async () => {
        for (const onsetMs of onsets) {
          const faults = new Map<string, Verdict | Promise<Verdict>>();
          const { clock, closed } = balance(announcing, (host) => faults.get(host) ?? answer(200, host));
          await clock.run(onsetMs);
          faults.set('a', ofA).set('b', ofB);
          await clock.run(afterMs);
          assert.deepEqual([...closed], isClosed ? ['a'] : [], `from ${onsetMs} ms`);
        }
      });

    for (const [name, failing, outageMs, periodMs, expected] of OUTAGES)
      test(name, async () => {
        for (const onsetMs of onsets) {
          const { clock, closed } = balance(announcing, async (host): Promise<Verdict> => {
            const leftMs = failing.includes(host) ? outageMs - ((clock.nowMs() + onsetMs) % periodMs) : 0;
            await clock.sleep(Math.min(Math.max(0, leftMs), 2_000) + prng.between(1, 30));
            return leftMs > 2_000 ? NO_STORE : READY;
          });
          await clock.run(30_000);
          assert.deepEqual([...closed], expected, `from ${onsetMs} ms`);
        }
      });
  });

test('an idle balancer costs each server one request, and a line every three seconds', async () => {
  const { clock, counts } = balance('abc', () => READY);
  await clock.run(60_000);
  assert.deepEqual(counts, { requests: 3, lines: 60 });
});

test('a balancer opens few connections to servers that are too busy to answer', async () => {
  const { clock, counts } = balance('abc', () => HANGS);
  await clock.run(60_000);
  assert.equal(counts.requests, 3 * 7);
});

test('a balancer ignores lines that are no announcements', () => {
  for (const line of ['ok', 'null', '{}', '{"status":200,"text":1,"tookMs":0,"steadyMs":0}'])
    assert.equal(parseAnnouncement(line), undefined);
});

test('a balancer uses only the latest generation, also while that is down', async () => {
  const ready = (label?: string): Verdict => ({ ...READY, headers: { 'keelson-generation': label } });
  const denied = { ...READY, status: 401 };
  const down = undefined;
  let results: readonly (Verdict | undefined)[] = [];
  const { clock, servers, closed } = balance('', (host) => results['abc'.indexOf(host)] ?? assert.fail('refused'));
  const rounds: readonly (readonly [typeof results, used: string, closed: string])[] = [
    [[ready(), ready('1-first'), ready('garbled')], 'abc', ''],
    [[ready(), ready('1-first'), ready('2-ab')], 'c', 'ab'],
    [[ready(), ready('1-first'), down], 'c', 'ab'],
    [[ready(), ready('2-ab'), denied], 'bc', 'a'],
    [[ready('2-cd'), ready('2-ab'), down], 'a', 'bc'],
    // After `cluster resume`, the masters of one generation can report different numbers.
    [[ready('2-cd'), ready('3-first'), ready('1-first')], 'bc', 'a'],
    // A new cluster at the same addresses.
    [[ready(), ready(), ready()], 'abc', ''],
  ];
  const hostsOf = (some: readonly Backend[]): string =>
    some
      .map(({ host }) => host)
      .sort()
      .join('');
  for (const [round, used, left] of rounds) {
    results = round;
    await clock.run(1_000);
    closed.clear();
    await clock.run(1_000);
    const withoutClients = servers.all.filter(({ host }) => closed.has(host));
    assert.deepEqual([hostsOf(servers.candidates()), hostsOf(withoutClients)], [used, left]);
    assert.ok(withoutClients.every(({ isReady }) => !isReady));
  }
});

describe('between two generations', () => {
  const BEGAN_MS = 20_000;
  const LATER = { ...FIRST, id: 'abc', number: 2, startedMs: BEGAN_MS };

  /** The masters a and b have the quorum that `old` returns. The master c is recovered at `BEGAN_MS`. */
  function split(old: (nowMs: number) => { readonly sinceMs: number; readonly lastMs?: number } | undefined) {
    const check = (host: string): Verdict | Promise<Verdict> => {
      const wallMs = clock.nowMs();
      const period = host === 'c' ? (wallMs > BEGAN_MS ? { sinceMs: BEGAN_MS } : undefined) : old(wallMs);
      if (period === undefined) return HANGS;
      const { sinceMs, lastMs = wallMs } = period as { sinceMs: number; lastMs?: number };
      const quorum = { ageMs: Math.floor(wallMs - sinceMs), leaderlessMs: Math.floor(wallMs - lastMs) };
      const headers = generationHeaders(host === 'c' ? LATER : FIRST, { quorum, wallMs });
      return { ...(lastMs === wallMs ? READY : NO_STORE), headers };
    };
    // An announcer would keep waiting for a check that has hung.
    const { clock, servers, counts } = balance(old(0) && old(45_000) ? 'ab' : '', check);
    const served = async (untilMs: number): Promise<string> => {
      const hosts = new Set<string>();
      while (clock.nowMs() < untilMs) {
        await clock.run(100);
        for (const { host, isReady } of servers.candidates()) if (isReady) hosts.add(host);
      }
      return [...hosts].sort().join('');
    };
    return { served, counts };
  }

  test('a balancer stays with a majority that ran throughout, also through an election', async () => {
    const isElecting = (nowMs: number): boolean => nowMs > BEGAN_MS - 1000 && nowMs < BEGAN_MS + 12_000;
    const { served, counts } = split((nowMs) => ({
      sinceMs: 0,
      ...(isElecting(nowMs) && { lastMs: BEGAN_MS - 1000 }),
    }));
    assert.equal(await served(BEGAN_MS), 'ab');
    assert.equal(await served(120_000), 'ab');
    const { lines } = counts;
    await served(180_000);
    assert.ok(counts.lines - lines <= 2 * 21, 'the ages cause no announcements');
  });

  test('it leaves old masters that returned later, or that have lost their quorum', async () => {
    const returned = split((nowMs) => (nowMs > 30_000 ? { sinceMs: 30_000 } : undefined));
    await returned.served(35_000);
    assert.equal(await returned.served(400_000), 'c');
    const stopped = split((nowMs) => (nowMs < 40_000 ? { sinceMs: 0 } : undefined));
    assert.equal(await stopped.served(50_000), 'ab');
    await stopped.served(60_000);
    assert.equal(await stopped.served(70_000), 'c');
  });

  test('one that already serves the later generation stays there', async () => {
    const { served } = split((nowMs) => (nowMs < 1000 || nowMs > 50_000 ? { sinceMs: 0 } : undefined));
    await served(40_000);
    assert.equal(await served(100_000), 'c');
  });
});
