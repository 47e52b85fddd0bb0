// Runs several test files in one process, so that they load and optimize the modules under test only once.
import process from 'node:process';
import { describe } from 'node:test';
import { pathToFileURL } from 'node:url';

const FILE_TIMEOUT_MS = 300_000;
const EXIT_TIMEOUT_MS = 60_000;

/**
 * Runs each file as a suite with the file's name. A file is loaded when the one before it has ended.
 * @param {string[]} files paths below dist/test
 */
export async function runGroup(files) {
  for (const file of files)
    await describe(`test/${file.replace(/js$/, 'ts')}`, { timeout: FILE_TIMEOUT_MS }, async () => {
      await import(pathToFileURL(`dist/test/${file}`).href);
    });
  setTimeout(() => {
    process.stderr.write(`keelson: a test left running: ${process.getActiveResourcesInfo()}; find it with --isolate\n`);
    process.exit(1);
  }, EXIT_TIMEOUT_MS).unref();
}
