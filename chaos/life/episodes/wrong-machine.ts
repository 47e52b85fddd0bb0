/** The operator runs the commands of a disaster in the wrong terminal, on a healthy cluster. */

import type { Box, CommandLine } from '../lab.ts';
import { type Life, recordOf, runOrFail } from '../life.ts';
import { START_MS } from '../membership.ts';
import { checkSides, type Episode, watchForStops } from './sides.ts';

export const useWrongMachine: Episode = async (life, controls) => {
  const { lab, prng } = life;
  const assertRan = watchForStops(life, controls);
  const box = prng.pick(life.masters);
  const pki = await box.savePki();
  const file = `${pki}-${life.nextNumber()}.db`;
  await runOrFail(life, box, ['snapshot save', file]);
  const onMasters: readonly CommandLine[] = [
    ['cluster recover'],
    ['cluster recover', '--allow-data-loss'],
    ['cluster resume'],
  ];
  const restores: readonly CommandLine[] = [
    ['snapshot restore', file, `--pki=${pki}`],
    ['backup restore', `--timeline=${life.archived.timeline}`],
  ];
  await expectRejected(life, box, [...onMasters, ...restores, ['cluster rebuild']]);
  // The operator does as the rejections say, and stops the master first.
  await box.powerOff();
  // A cluster that has continued beside a successor may replace that at any time, which must do no harm.
  const mayResume = recordOf(box)?.lineage?.generation?.outlived.length !== 0;
  await expectRejected(life, box, [...onMasters.slice(0, mayResume ? -1 : undefined), ...restores]);
  if (mayResume) await life.run(['cluster resume', '--allow-data-loss'], { on: box });
  const { flags } = box;
  box.flags = { restore: 'latest' };
  await startOnce(life, box);
  box.flags = flags;
  box.start();

  const empty = lab.boxes.at(-1) as Box;
  await empty.powerOff();
  await empty.erase();
  empty.history.isReplaced = true;
  await expectRejected(life, empty, [...onMasters, ['cluster rebuild'], ['cluster remove', box.name]]);
  empty.archiveUrl = life.archiveUrl;
  await expectRejected(life, empty, restores.slice(1));
  empty.flags = { restore: 'latest', 'restore-timeline': String(life.archived.timeline) };
  if (await startOnce(life, empty)) lab.fail(`${empty.name} has restored a cluster that still runs`);
  await checkSides(life, { phase: 'after the wrong commands', running: [life.masters] });
  assertRan(life.masters.filter((other) => other !== box));
};

async function expectRejected(life: Life, on: Box, lines: readonly CommandLine[]): Promise<void> {
  for (const line of lines.filter(() => life.prng.chance(0.7)))
    if ((await life.run(line, { on })).code === 0)
      life.lab.fail(`keelson ${line[0]} succeeds on ${on.name}, although the cluster is healthy`);
}

/** Reports whether the master became ready. */
async function startOnce(life: Life, box: Box): Promise<boolean> {
  box.start();
  await life.until(START_MS, () => box.isReady || box.exit !== undefined);
  const { isReady } = box;
  await box.powerOff();
  return isReady;
}
