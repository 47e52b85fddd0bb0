import { Agent } from 'node:https';
import { join } from 'node:path';
import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import { sendTo } from '../../apiserver/kit/server.ts';
import { temporaryFolder } from '../../kit/cluster.ts';
import { familyOf, gaugeOptions, liveMemory } from '../../kit/gauge.ts';
import { Machine } from '../../kit/masters.ts';
import { PREFIX, playRound, type Send } from './round.ts';

const PARTS = ['member', 'API server', 'controllers'];
const ROUNDS_AT_ONCE = 8;
/** The growth that is tolerated: once, for compiled code and histories that still fill, and for each round. */
const ALLOWED = {
  heap: { once: 8e6, perRound: 2_000 },
  large: { once: 1e6, perRound: 0 },
  buffers: { once: 16e6, perRound: 40_000 },
  rows: { once: 500, perRound: 0 },
} as const;

interface Measure {
  readonly name: string;
  readonly kind: keyof typeof ALLOWED;
  readonly value: number;
}

/**
 * Plays rounds on a new master, and returns what grew during the second half of them, and the rows of metrics that name
 * a deleted object.
 */
export async function soak(rounds: number, log: (line: string) => void): Promise<readonly string[]> {
  const folder = await temporaryFolder();
  const flags = ['--init', '--simulated-nodes=3', '--event-ttl=10s', '--etcd-compaction-interval=5s'];
  const master = await Machine.onLoopback(join(folder.path, 'data'), {
    env: { NODE_OPTIONS: gaugeOptions(folder.path) },
  });
  try {
    const { pid } = master.launch(['server', ...flags]);
    await master.untilReady();
    const agent = new Agent({ ...master.credentials(), keepAlive: true });
    const send: Send = (method, path, body) => sendTo(master.url, agent, { method, path, body, headers: undefined });
    const rows = async (): Promise<readonly string[]> => String((await send('GET', '/metrics')).body).split('\n');
    const half = Math.ceil(rounds / 2);
    const playHalf = async (first: number): Promise<readonly Measure[]> => {
      const numbers = Array.from({ length: half }, (_, i) => first + i);
      await forEachBounded(numbers, ROUNDS_AT_ONCE, (round) => playRound(send, round));
      const measures: Measure[] = [{ name: 'metrics', kind: 'rows', value: (await rows()).length }];
      for (const [i, part] of familyOf(pid).entries()) {
        const memory = await liveMemory(folder.path, part);
        for (const kind of ['heap', 'large', 'buffers'] as const)
          measures.push({ name: PARTS[i] ?? '', kind, value: memory[kind] });
      }
      return measures;
    };
    const [before, after] = [await playHalf(0), await playHalf(half)];
    const grown = after.flatMap(({ name, kind, value }, i) => {
      const growth = value - (before[i]?.value ?? 0);
      const line = `${name} ${kind}: ${value}, a change of ${growth} in ${half} rounds`;
      log(line);
      return growth > ALLOWED[kind].once + half * ALLOWED[kind].perRound ? [line] : [];
    });
    return [...grown, ...(await rows()).filter((row) => row.includes(PREFIX)).slice(0, 10)];
  } finally {
    await master.server?.stop();
    await folder.remove();
  }
}
