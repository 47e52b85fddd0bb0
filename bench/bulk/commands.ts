import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { client, KEELSON } from '../../test/kit/cluster.ts';
import { output, run as runProgram } from '../../test/kit/process.ts';
import { countText, type Run } from '../headline/results.ts';
import { sidesAgainst, withSides } from '../servers.ts';
import { putAll } from './operations.ts';
import { recordRow, SETTLE_MS, SIZES } from './rows.ts';

/** Measures `keelson snapshot` beside the commands of etcd with the same name. Each side has its own store and file. */
export function measureCommands(run: Run): Promise<void> {
  const dataDir = join(run.folder, 'restored');
  const commands = [
    { name: 'save', peer: 'etcdctl', flags: (url: string) => [`--endpoints=${url}`] },
    { name: 'status', peer: 'etcdutl', flags: () => [] },
    { name: 'restore', peer: 'etcdutl', flags: () => [`--data-dir=${dataDir}`] },
  ];
  return withSides({ sides: sidesAgainst('etcd'), members: 1 }, async (sides) => {
    for (const keys of SIZES.map(run.scaled)) {
      for (const { urls } of sides) await putAll({ url: urls[0] ?? '', keys });
      for (const { name, peer, flags } of commands) {
        const row = { name: `${countText(keys)} keys: snapshot ${name}`, unit: 'ms' } as const;
        await recordRow({ run, sides }, row, async (url, side) => {
          const file = join(run.folder, `${side}.db`);
          const args = ['snapshot', name, file, ...flags(url)];
          await rm(name === 'save' ? file : dataDir, { recursive: true, force: true });
          await pause(SETTLE_MS);
          const startMs = performance.now();
          await output(
            side === 'keelson'
              ? runProgram(process.execPath, [KEELSON, ...args])
              : runProgram(join(dirname(client('ETCD')), peer), args),
          );
          return performance.now() - startMs;
        });
      }
    }
  });
}
