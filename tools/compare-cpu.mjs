// Compares the CPU time per request of built checkouts, on Linux: node tools/compare-cpu.mjs CHECKOUT CHECKOUT...
// Each runs one member. They get the same load in turn, warm and again directly after a full garbage collection.
// Prints medians, and the median ratio to the first checkout within a round with its quartiles.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { connectKvClient } from '../dist/client/grpc-client.js';
import { freePorts } from '../dist/io/node/free-ports.js';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../dist/proto/gen/etcd.js';
import { eventually } from '../dist/test/kit/process.js';

const CLIENTS = 100;
const REQUESTS = 6_000;
const WARM_UP_ROUNDS = 4;
const ROUNDS = 25;
const VALUE = Buffer.alloc(256);
const COLLECT_ON_MESSAGE = "data:text/javascript,process.on('message',()=>{gc();process.send(0)})";

const folder = mkdtempSync(join(tmpdir(), 'keelson-compare-cpu-'));
const members = [];
try {
  for (const checkout of process.argv.slice(2)) members.push(await start(checkout));
  for (const { url } of members)
    await eventually(url, async () => (await fetch(`${url}/health`)).ok || undefined, { timeoutMs: 60_000 });
  for (const member of members) for (let i = 0; i < WARM_UP_ROUNDS; i++) await microsPerRequest(member);
  for (let round = 0; round < ROUNDS; round++) {
    const first = round % members.length;
    for (const member of [...members.slice(first), ...members.slice(0, first)]) {
      member.warm.push(await microsPerRequest(member));
      member.child.send(0);
      await once(member.child, 'message', { signal: AbortSignal.timeout(60_000) });
      member.collected.push(await microsPerRequest(member));
      await microsPerRequest(member);
    }
  }
  for (const member of members)
    process.stdout.write(
      `${member.checkout}: warm ${summary(member, 'warm')}; after a collection ${summary(member, 'collected')}\n`,
    );
} finally {
  for (const { child } of members) child.kill('SIGKILL');
  await Promise.all(members.flatMap(({ kv, exited }) => [kv.close(), exited]));
  rmSync(folder, { recursive: true, force: true });
}

async function start(checkout) {
  const [url, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const args = [
    ...['--expose-gc', '--import', COLLECT_ON_MESSAGE, resolve(checkout, 'dist/cli/main.js'), 'member'],
    ...['--name=m', `--data-dir=${join(folder, String(members.length))}`, '--log-level=error', '--busy-poll=0'],
    ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`, `--initial-cluster=m=${peer}`],
    ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`],
  ];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
  const kv = connectKvClient({ endpoints: [url] });
  return { checkout, url, child, exited: once(child, 'exit'), kv, warm: [], collected: [] };
}

/** Sends puts and linearizable gets in equal numbers. */
async function microsPerRequest({ child, kv }) {
  const before = cpuNanos(child.pid);
  const client = async (_, i) => {
    for (let sent = 0; sent < REQUESTS / CLIENTS; sent += 2) {
      await kv.put({ ...EMPTY_PUT_REQUEST, key: `k${i}`, value: VALUE });
      await kv.range({ ...EMPTY_RANGE_REQUEST, key: `k${i}` });
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  return (cpuNanos(child.pid) - before) / 1000 / REQUESTS;
}

/** Includes all threads: V8 compiles in the background. */
function cpuNanos(pid) {
  const ofThread = (id) => Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'latin1'), 10);
  return readdirSync(`/proc/${pid}/task`).reduce((sum, id) => sum + ofThread(id), 0);
}

function summary(member, phase) {
  const sorted = (values) => values.toSorted((a, b) => a - b);
  const ratios = sorted(member[phase].map((micros, i) => micros / members[0][phase][i])).map((one) => one.toFixed(2));
  const middle = ROUNDS >> 1;
  return `${sorted(member[phase])[middle].toFixed(1)} us, ratio ${ratios[middle]} (${ratios[middle >> 1]} to ${ratios.at(-1 - (middle >> 1))})`;
}
