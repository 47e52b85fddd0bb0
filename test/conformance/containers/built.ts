import { join } from 'node:path';
import { VERSION } from '../../../base/version.ts';
import { LATEST_RELEASE } from '../../kit/releases.ts';
import { buildPreviousPackages } from '../old-version.ts';
import { buildPackages } from '../packages.ts';

export const IMAGE = `localhost/keelson:${VERSION}`;

/** The paths of an image's archive and of a packed chart. */
export interface Built {
  readonly image: string;
  readonly chart: string;
}

/** Returns the image and the chart of this checkout. */
export const buildImageAndChart = async (): Promise<Built> => pathsIn(await buildPackages(), VERSION);

/** Returns those of the previous release. */
export const buildPrevious = async (): Promise<Built> => pathsIn(await buildPreviousPackages(), LATEST_RELEASE);

const pathsIn = (folder: string, version: string): Built => ({
  image: join(folder, `keelson-${version}-linux-${process.arch}.oci.tar`),
  chart: join(folder, `keelson-chart-${version}.tgz`),
});
