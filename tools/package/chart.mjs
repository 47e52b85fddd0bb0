import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { root, version } from './common.mjs';
import { appendToTar } from './tar.mjs';

/** The folders of the Helm charts in `packaging`, and their names. */
const CHARTS = { chart: 'keelson', 'recorder-chart': 'keelson-recorder' };

/** Packs the charts without Helm, and returns the files' names. @param {{ scratch: string, output: string }} folders */
export function writeCharts({ scratch, output }) {
  return Promise.all(
    Object.entries(CHARTS).map(async ([folder, chart]) => {
      const [archive, name] = [join(scratch, `${folder}.tar`), `${chart}-chart-${version}.tgz`];
      const options = [`--transform=s/^${folder}/${chart}/`, '--mode=u=rwX,go=rX'];
      await appendToTar(archive, [...options, '-C', join(root, 'packaging'), folder]);
      writeFileSync(join(output, name), gzipSync(readFileSync(archive)));
      return name;
    }),
  );
}
