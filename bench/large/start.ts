import { markdown } from '../report.ts';
import { Data, withClients } from './data.ts';
import type { Size } from './rates.ts';
import { MEMBER, secondsSince, withStage } from './stage.ts';

const UPDATES_FOR_EACH_CLIENT = 500;

/** Fills one member, and in each round kills it right after updates. Returns a table. */
export function measureStart({ megabytes, limitMib, rounds, log }: Size): Promise<string> {
  return withStage({ members: 1 }, limitMib, async (stage) => {
    const data = new Data(megabytes);
    const urls = stage.layouts.map(({ clientUrl }) => clientUrl);
    await stage.start(0, MEMBER);
    const fillMs = performance.now();
    await data.fill(urls);
    const rows = [['filling the store', `${secondsSince(fillMs).toFixed(0)} s`]];
    for (let round = 1; round <= rounds; round++) {
      await withClients(urls, async (connection) => {
        for (let i = 0; i < UPDATES_FOR_EACH_CLIENT; i++) await data.put(connection, data.anyKey());
      });
      const startMs = performance.now();
      await stage.start(0, MEMBER);
      await withClients(urls, (connection) => data.get(connection, data.anyKey()));
      rows.push([`from kill ${round} until it serves reads`, `${secondsSince(startMs).toFixed(1)} s`]);
      log(String(rows.at(-1)));
    }
    rows.push(['peak memory', `${((stage.groups[0]?.peakBytes ?? 0) / 2 ** 20).toFixed(0)} MiB`]);
    return markdown(['step', 'result'], rows);
  });
}
