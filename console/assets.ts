import { readdir, readFile } from 'node:fs/promises';
import { extname } from 'node:path';

export interface Asset {
  readonly type: string;
  readonly bytes: Buffer;
}

/** The one script from outside the page's folder. */
const SHARED = '/base/object-filter.js';
const SCRIPT = 'text/javascript; charset=utf-8';
const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': SCRIPT,
  '.svg': 'image/svg+xml',
};

/** Returns the page's files by URL path. Scripts come from the build output, other files from the source tree. */
export async function readAssets(): Promise<ReadonlyMap<string, Asset>> {
  const folders = [new URL('./page/', import.meta.url), new URL('../../console/page/', import.meta.url)];
  const assets = new Map<string, Asset>();
  for (const folder of folders) {
    for (const name of await readdir(folder)) {
      const type = TYPES[extname(name)];
      if (type !== undefined)
        assets.set(name === 'index.html' ? '/' : `/${name}`, { type, bytes: await readFile(new URL(name, folder)) });
    }
  }
  const shared = await readFile(new URL(`..${SHARED}`, import.meta.url));
  return assets.set(SHARED, { type: SCRIPT, bytes: shared });
}
