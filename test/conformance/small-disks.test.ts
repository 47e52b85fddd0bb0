import assert from 'node:assert/strict';
import { createCipheriv } from 'node:crypto';
import { test } from 'node:test';
import { Prng } from '../../base/prng.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { layOutMembers, type MemberLayout, memberFlags } from '../kit/etcd.ts';
import { type Running, start } from '../kit/process.ts';
import { SmallDisk } from '../kit/small-disk.ts';
import { variants } from '../kit/variants.ts';
import { eventually, poll, until } from '../kit/wait.ts';

const MIB = 2 ** 20;
/** Too small for a second copy of the data beside the log. */
const DISK_BYTES = 260 * MIB;
const KEYS = 600;
const VALUE_BYTES = 200_000;
const WAIT = { timeoutMs: 120_000, everyMs: 200 };
const ALL = { key: btoa('k'), range_end: btoa('l') };

interface Response {
  readonly header?: { readonly revision: string };
  readonly kvs?: readonly { readonly key: string; readonly value?: string }[];
  readonly hash?: number;
}

const keyOf = (n: number): string => btoa(`k${String(n).padStart(4, '0')}`);

/** Returns a value that does not compress, and that follows from its number. */
function noiseOf(n: number): string {
  const key = Buffer.from(String(n).padStart(16));
  return createCipheriv('aes-128-ctr', key, key).update(Buffer.alloc(VALUE_BYTES)).toString('base64');
}

/** Three members on RocksDB, each on a disk of its own, and the values that they have acknowledged. */
class Site {
  readonly model = new Map<string, number>();
  readonly #layouts: readonly MemberLayout[];
  readonly #processes: Running[] = [];
  readonly #down = new Set<number>();
  #writes = 0;

  constructor(layouts: readonly MemberLayout[]) {
    this.#layouts = layouts;
    for (const i of layouts.keys()) this.start(i);
  }

  start(i: number): void {
    const flags = memberFlags(this.#layouts[i] as MemberLayout, this.#layouts);
    this.#processes[i] = start(process.execPath, [KEELSON, 'member', ...flags]);
    this.#down.delete(i);
  }

  async kill(i: number): Promise<void> {
    this.#assertRunning();
    this.#down.add(i);
    await this.#processes[i]?.stop('SIGKILL');
  }

  stop(): Promise<unknown> {
    return Promise.all(this.#processes.map((each) => each.stop('SIGKILL')));
  }

  logOf(i: number): string {
    return this.#processes[i]?.errors() ?? '';
  }

  /** Repeats a call until it succeeds. Fails at once if a member has exited by itself. */
  async call(path: string, body: object, member?: number): Promise<Response> {
    const attempt = async (): Promise<Response | undefined> => {
      this.#assertRunning();
      const { clientUrl } = this.#layouts[member ?? (this.#down.has(0) ? 1 : 0)] as MemberLayout;
      const request = { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(20_000) };
      const response = await fetch(`${clientUrl}/v3/${path}`, request).catch(() => undefined);
      const found = (await response?.json().catch(() => undefined)) as Response & { readonly message?: string };
      return found?.header || found?.message?.includes('has been compacted') ? found : undefined;
    };
    return (await poll(attempt, WAIT)) ?? assert.fail(`${path} fails:\n${this.logOf(member ?? 0).slice(-3000)}`);
  }

  async put(n: number): Promise<void> {
    const write = ++this.#writes;
    await this.call('kv/put', { key: keyOf(n), value: noiseOf(write) });
    this.model.set(keyOf(n), write);
  }

  async delete(from: number, to: number): Promise<void> {
    await this.call('kv/deleterange', { key: keyOf(from), range_end: keyOf(to) });
    for (let n = from; n < to; n++) this.model.delete(keyOf(n));
  }

  async compact(physical: boolean): Promise<void> {
    const { header } = await this.call('kv/put', { key: btoa('marker') });
    await this.call('kv/compaction', { revision: header?.revision, physical });
  }

  #assertRunning(): void {
    for (const [i, { child }] of this.#processes.entries())
      if (!this.#down.has(i)) assert.equal(child.exitCode ?? child.signalCode, null, this.logOf(i).slice(-3000));
  }
}

/** Replaces and deletes about a third of the keys, and compacts. */
async function churn(site: Site, prng: Prng): Promise<void> {
  const from = prng.between(0, KEYS);
  await site.delete(from, from + prng.between(50, 150));
  for (let i = 0; i < 100; i++) await site.put(prng.between(0, KEYS - 1));
  await site.compact(prng.chance(0.3));
}

async function killDuringSweep(site: Site, prng: Prng, member: number): Promise<void> {
  await churn(site, prng);
  for (let i = prng.between(0, 10); i > 0; i--) await site.put(prng.between(0, KEYS - 1));
  await site.kill(member);
  site.start(member);
}

/** Makes a member need a snapshot, which does not fit beside its data. */
async function transfer(site: Site, prng: Prng, member: number): Promise<void> {
  for (let n = 0; n < KEYS; n++) if (!site.model.has(keyOf(n))) await site.put(n);
  await site.kill(member);
  // The leader keeps no more log for it than the size of the store.
  await site.delete(0, KEYS);
  await site.compact(true);
  for (let n = 0; n < KEYS; n++) await site.put(n);
  site.start(member);
  await until(() => site.logOf(member).includes('discarded its data'), { about: () => site.logOf(member) });
  await site.kill(member);
  site.start(member);
  await churn(site, prng);
}

for (const seed of variants([Number(process.env['KEELSON_SEED'] ?? 1), 2, 3, 4]))
  test(`seed ${seed}: on small disks, writes, compactions, transfers and kills lose nothing and stop no member`, async (t) => {
    const prng = new Prng(seed);
    const folder = await temporaryFolder();
    const disks = await SmallDisk.makeAll(folder.path, 3);
    for (const disk of disks) await disk.fill(DISK_BYTES);
    const layouts = await layOutMembers(folder.path, 3);
    const site = new Site(layouts.map((layout, i) => ({ ...layout, dataDir: `${disks[i]?.path}/data` })));
    t.after(async () => {
      await site.stop();
      for (const disk of disks) await disk.unmount();
      await folder.remove();
    });
    for (let i = 0; i < KEYS; i++) await site.put((i * 7) % KEYS);
    for (const fault of variants([killDuringSweep, transfer, killDuringSweep, killDuringSweep], 2)) {
      const member = prng.between(0, 2);
      await fault(site, prng, member);
      await site.call('kv/range', { key: keyOf(0), count_only: true }, member);
    }
    await site.compact(false);
    for (const [member, disk] of disks.entries()) {
      const { kvs = [] } = await site.call('kv/range', { ...ALL, keys_only: true }, member);
      assert.deepEqual(kvs.map(({ key }) => key).sort(), [...site.model.keys()].sort());
      for (const [key, write] of [...site.model].filter((_, i) => i % 3 === member))
        assert.ok((await site.call('kv/range', { key }, member)).kvs?.[0]?.value === noiseOf(write), atob(key));
      const leastBytes = DISK_BYTES - 1.5 * site.model.size * VALUE_BYTES - 100 * MIB; // the rest is for the log
      await eventually('free space', async () => (await disk.freeBytes()) > leastBytes, WAIT);
    }
  });
