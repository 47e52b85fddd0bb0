import { tmpdir } from 'node:os';
import { runLoad } from '../load.ts';
import { withBareMembers } from './bare-members.ts';

/** The highest rate of the generator itself. */
export interface GeneratorCheck {
  readonly connections: number;
  readonly clients: number;
  /** Requests per second against canned responses. */
  readonly perSecond: number;
  /** The fraction of one core that the generator used. */
  readonly coreShare: number;
}

const SIZES = [
  { connections: 1, clients: 1 },
  { connections: 10, clients: 100 },
  { connections: 100, clients: 1000 },
];
const WARM_UP_SECONDS = 1;
const REQUEST = new Uint8Array(280);

/** Drives a server that responds with canned frames, at the sizes of the loads. */
export async function checkGenerator(seconds: number): Promise<readonly GeneratorCheck[]> {
  return withBareMembers({ members: 1, waitsFor: 'nobody', folder: tmpdir() }, async (urls) => {
    const load = { urls, path: '/etcdserverpb.KV/Put', message: () => REQUEST };
    const checks: GeneratorCheck[] = [];
    for (const size of SIZES) {
      await runLoad({ ...load, ...size, seconds: WARM_UP_SECONDS });
      const run = await runLoad({ ...load, ...size, seconds });
      checks.push({ ...size, perSecond: run.perSecond, coreShare: run.generatorCpuSeconds / run.seconds });
    }
    return checks;
  });
}
