import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FLOW_SCHEMAS, PRIORITY_LEVELS } from '../../apiserver/api/flowcontrol/mandatory.ts';
import { Fairness } from '../../apiserver/filters/fairness/fairness.ts';
import type { SeatSource } from '../../apiserver/filters/fairness/seat-claims.ts';
import { InFlight } from '../../apiserver/filters/in-flight.ts';
import { parseRequest } from '../../apiserver/filters/request-info.ts';
import { Cancellation } from '../../base/cancel.ts';
import { Prng } from '../../base/prng.ts';
import { SimClock } from '../../chaos/sim/clock.ts';
import { SeatLedger } from '../../server/master-process/workers/seat-ledger.ts';

const SEED = Number(process.env['KEELSON_SEED'] ?? 1);
const { info } = parseRequest('POST', '/api/v1/namespaces/a/configmaps', new URLSearchParams());
const objectOf = <Spec>([name, spec]: readonly [string, Spec]) => ({
  apiVersion: '',
  kind: '',
  metadata: { name },
  spec,
  status: {},
});
const times = <T>(length: number, create: (index: number) => T): T[] => Array.from({ length }, (_, i) => create(i));

/** The seats of a master in simulated time. Users whose names begin with `sa` are service accounts. */
class Master {
  readonly clock = new SimClock();
  readonly prng = new Prng(SEED);
  readonly ledger = new SeatLedger();
  readonly sources: readonly (SeatSource | undefined)[];
  readonly served = new Map<string, number>();
  readonly #processes: readonly Fairness[];
  running = 0;
  mostRunning = 0;
  rejected = 0;
  claims = 0;
  delayMs = 5;

  constructor(count: number, seats = 600, levels: typeof PRIORITY_LEVELS = PRIORITY_LEVELS) {
    this.sources = times(count, () => (count > 1 ? this.#createSource(count) : undefined));
    this.#processes = this.sources.map((source) => new Fairness({ seats, clock: this.clock, source }));
    for (const each of this.#processes) each.configure([...FLOW_SCHEMAS].map(objectOf), [...levels].map(objectOf));
  }

  async send(name: string, connection: number, { tookMs = 30_000, isHeartbeat = false } = {}): Promise<void> {
    const groups = ['system:authenticated', ...(name.startsWith('sa') ? ['system:serviceaccounts'] : [])];
    const ticket = await this.#processes[connection % this.#processes.length]?.enter({
      info,
      user: { name, uid: '', groups, extra: {} },
      objects: 1,
      timeoutMs: 60_000,
      signal: new Cancellation(),
      charge: { isHeartbeat, isCrowdedOut: () => false },
    });
    if (ticket?.type !== 'served') return void this.rejected++;
    this.mostRunning = Math.max(this.mostRunning, ++this.running);
    await this.clock.sleep(tookMs);
    this.running--;
    this.served.set(name, (this.served.get(name) ?? 0) + 1);
    ticket.leave();
  }

  #createSource(count: number): SeatSource {
    const travel = (): Promise<void> => this.clock.sleep(this.delayMs * (0.1 + this.prng.unit()));
    const source: SeatSource = {
      count,
      claimSeats: (claim) => {
        this.claims++;
        return travel()
          .then(() => this.ledger.grant(source, claim))
          .finally(travel);
      },
    };
    return source;
  }
}

/** The seats that service accounts get of 600 with one process. */
const SEATS = 366;

for (const count of [1, 2, 4])
  describe(`the seats of ${count} processes`, () => {
    // Each process may always run one request of a level that borrows without a limit.
    const assertNear = (seats: number, expected: number): void =>
      assert.ok(seats >= expected && seats < expected + count, `${seats} seats instead of ${expected}`);

    for (const connections of [1, 3, 8])
      it(`serve a user with ${connections} connections, and its Leases pass its other requests`, async () => {
        const master = new Master(count);
        times(600, (i) => master.send('sa', i % connections));
        await master.clock.run(1_000);
        assertNear(master.running, SEATS);
        assert.equal(master.mostRunning, master.running);
        times(100, () => master.send('sa', 0, { tookMs: 10, isHeartbeat: true }));
        await master.clock.run(20);
        assert.deepEqual([master.served.get('sa'), master.rejected], [100, 0]);
      });

    for (const other of ['sa-other', 'person'])
      it(`are divided between a user with many connections and ${other} as in one process`, async () => {
        const shares: number[] = [];
        for (const master of [new Master(1, 100), new Master(count, 100)]) {
          const keepSending = async (name: string, connection: number): Promise<never> => {
            for (;;) await master.send(name, connection, { tookMs: master.prng.between(200, 400) });
          };
          times(200, (i) => keepSending('sa', i));
          times(100, () => keepSending(other, 0));
          await master.clock.run(2_000);
          master.served.clear();
          await master.clock.run(4_000);
          shares.push(master.served.get(other) ?? 0);
        }
        const [alone = 0, shared = 0] = shares;
        assert.ok(Math.abs(shared / alone - 1) < 0.2, String(shares));
      });

    it('are never exceeded by bursts that move between connections, and cost nothing afterwards', async () => {
      const master = new Master(count);
      const { prng, clock } = master;
      for (let burst = 0; burst < 15; burst++) {
        const connection = prng.between(0, 3);
        times(prng.between(100, 400), () => master.send(`sa${burst}`, connection, { tookMs: prng.between(1, 900) }));
        await clock.run(prng.between(0, 500));
      }
      await clock.run(10_000);
      assertNear(master.mostRunning, SEATS);
      master.claims = 0;
      await clock.run(10_000);
      assert.deepEqual([master.running, master.claims], [0, 0]);
    });

    /** Returns a master on which service accounts have three seats, and borrow none. */
    const limited = (type: 'Reject' | 'Queue'): Master => {
      const queuing = { queues: 64, handSize: 6, queueLengthLimit: 50 };
      const limitResponse = type === 'Queue' ? { type, queuing } : { type };
      const spec = { nominalConcurrencyShares: 1, lendablePercent: 0, borrowingLimitPercent: 0, limitResponse };
      return new Master(
        count,
        400,
        new Map([...PRIORITY_LEVELS, ['workload-low', { type: 'Limited', limited: spec }]]),
      );
    };

    it('of a level with a borrowing limit are exact, however its requests move between connections', async () => {
      const master = limited('Reject');
      for (let burst = 0; burst < 20; burst++) {
        const [first, connections] = [master.prng.between(0, 3), master.prng.between(1, 4)];
        times(24, (i) => master.send('sa', first + (i % connections), { tookMs: 1_000 }));
        await master.clock.run(900);
        assert.equal(master.running, 3);
        await master.clock.runUntil(() => master.running === 0, 1_000);
        await master.clock.run(3 * master.delayMs);
      }
      assert.equal(master.mostRunning, 3);
    });

    it('serve every connection, also if a level has fewer than there are processes', async () => {
      const master = limited('Queue');
      const keepSending = async (connection: number): Promise<never> => {
        for (;;) await master.send(`sa${connection}`, connection, { tookMs: master.prng.between(50, 150) });
      };
      times(16, (i) => keepSending(i % 4));
      await master.clock.run(10_000);
      assert.deepEqual([master.mostRunning, master.rejected], [3, 0]);
      const served = times(4, (i) => master.served.get(`sa${i}`) ?? 0);
      assert.ok(Math.min(...served) > 40, String(served));
    });

    it('of a small level serve one request after the other on any connections', async () => {
      const master = limited('Reject');
      master.delayMs = 0.2;
      const sendAll = async (): Promise<void> => {
        for (let i = 0; i < 100; i++) await master.send('sa', i, { tookMs: 1 });
      };
      void sendAll();
      await master.clock.run(5_000);
      assert.deepEqual([master.served.get('sa'), master.rejected], [100, 0]);
    });

    it('of a small level do not starve a light user who shares a process with a heavy one', async () => {
      const master = limited('Queue');
      let longestMs = 0;
      const keepSending = async (name: string, connection: number): Promise<never> => {
        for (;;) {
          const sinceMs = master.clock.nowMs();
          await master.send(name, connection, { tookMs: 200 });
          if (name === 'sa-light') longestMs = Math.max(longestMs, master.clock.nowMs() - sinceMs);
        }
      };
      times(20, () => keepSending('sa-heavy', 0));
      times(4, (i) => keepSending('sa-light', i));
      await master.clock.run(20_000);
      assert.ok(longestMs < 5_000, `${longestMs} ms`);
      assert.ok((master.served.get('sa-heavy') ?? 0) > 100, "the heavy user's share");
    });

    it('are also shared without priority and fairness', async () => {
      for (const connections of [1, count]) {
        const { sources, clock } = new Master(count);
        const limits = sources.map((source) => new InFlight({ shared: source && { source, clock } }));
        times(300, (i) => limits[i % connections]?.enter({ info, charge: undefined }));
        await clock.run(100);
        assertNear(
          limits.reduce((sum, { writes }) => sum + writes, 0),
          200,
        );
      }
    });
  });

it('the seats of a process that has exited go to the others', async () => {
  const master = new Master(2);
  const { ledger, clock, sources } = master;
  const limits = { nominal: 600, least: 0, most: 600 };
  ledger.grant(
    {},
    { total: 600, levels: new Map([['workload-low', { limits, held: 0, needed: 600, wanted: 600, flows: [] }]]) },
  );
  times(100, () => master.send('sa', 0));
  await clock.run(100);
  assert.equal(master.running, 1);
  ledger.keepOnly(sources.filter((source) => source !== undefined));
  await clock.run(100);
  assert.equal(master.running, 100);
});

it('requests progress while the dispatcher grants no seats', async () => {
  const master = new Master(2);
  master.delayMs = 600_000;
  times(10, () => master.send('sa', 0, { tookMs: 10 }));
  await master.clock.run(1_200);
  assert.equal(master.served.get('sa'), 10);
});
