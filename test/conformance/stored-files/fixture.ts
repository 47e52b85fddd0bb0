import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { temporaryFolder } from '../../kit/cluster.ts';
import { output, run } from '../../kit/process.ts';
import { LATEST_RELEASE, type Release } from '../../kit/releases.ts';
import { compress, runIsolated } from '../master-directories/fixture.ts';
import { buildRelease, releaseProgram } from '../old-version.ts';
import { writeReplays } from './replays.ts';
import { writeMachineFiles } from './write-machine.ts';

/** The folder of the committed files. */
export const FIXTURES = join(import.meta.dirname, '../../../../test/conformance/stored-files/fixtures');

/** Each writes a release's files into a tar file. */
const WRITERS = {
  members: async (release: Release, tar: string) =>
    runIsolated(join(import.meta.dirname, 'write-members.js'), [await releaseProgram(release), tar]),
  replays: (release: Release, tar: string) =>
    pack(tar, async (folder) => writeReplays(await buildRelease(release), folder)),
  machine: (_: Release, tar: string) => pack(tar, writeMachineFiles),
};

/** A kind of fixture. */
export type Kind = keyof typeof WRITERS;

/** Writes the fixtures that a release lacks, and yields their paths. Only the previous release has a package. */
export async function* writeFixtures(release: Release): AsyncGenerator<string> {
  for (const [kind, write] of Object.entries(WRITERS)) {
    const path = join(FIXTURES, `${kind}-${release}.tar.br`);
    if (existsSync(path) || (kind === 'machine' && release !== LATEST_RELEASE)) continue;
    const folder = await temporaryFolder();
    try {
      const tar = join(folder.path, 'fixture.tar');
      await write(release, tar);
      await writeFile(path, compress(await readFile(tar)));
      yield path;
    } finally {
      await folder.remove();
    }
  }
}

/** Unpacks the fixture with this file name into a folder. */
export async function unpack(name: string, folder: string): Promise<void> {
  const tar = join(folder, 'fixture.tar');
  await writeFile(tar, brotliDecompressSync(await readFile(join(FIXTURES, name))));
  await output(run('tar', ['-C', folder, '-xf', tar]));
}

async function pack(tar: string, fill: (folder: string) => Promise<void>): Promise<void> {
  const folder = `${tar}.d`;
  await mkdir(folder);
  await fill(folder);
  await output(run('tar', ['-C', folder, '-cf', tar, '--sort=name', '.']));
}
