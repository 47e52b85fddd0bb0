// Runs test files inside a process that node:test has started.
import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { cpus } from 'node:os';
import { basename, dirname } from 'node:path';
import process from 'node:process';
import { describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { PLACEHOLDER } from './test-named.mjs';

const FILE_TIMEOUT_MS = 300_000;
const EXIT_TIMEOUT_MS = 60_000;
/** This many acceptance files run whatever the load is. */
const ALWAYS_RUNNING = 2;
const IDLE_WINDOW_MS = 5000;
/** The idle share of a core from which a further file starts. */
const IDLE_CORES = 0.5;
const POLL_MS = 100;

/** `entry` is the program of this process. @typedef {{ entry: string, timesPath: string, isByName: boolean }} Settings */

/**
 * Runs each file as a suite with the file's name, so that the modules under test are loaded and optimized only once. A
 * file is loaded when the one before it has ended.
 * @param {string[]} files paths below dist/test @param {Settings} settings
 */
export async function runGroup(files, { timesPath, isByName }) {
  for (const file of files) {
    const recordTime = startTiming(file, timesPath);
    await describe(`test/${file.replace(/js$/, 'ts')}`, { timeout: FILE_TIMEOUT_MS }, async () => {
      // Node 22 and newer drop a suite that has no matching test yet, without waiting for the import.
      if (isByName) test.skip(PLACEHOLDER);
      await import(pathToFileURL(`dist/test/${file}`).href);
    });
    recordTime();
  }
  setTimeout(() => {
    process.stderr.write(`keelson: a test left running: ${process.getActiveResourcesInfo()}; find it with --isolate\n`);
    process.exit(1);
  }, EXIT_TIMEOUT_MS).unref();
}

/** Runs an acceptance file when the machine has capacity for it. @param {string} file @param {Settings} settings */
export async function runFile(file, { entry, timesPath }) {
  process.on('exit', () => rmSync(entry, { force: true }));
  await waitForTurn(entry);
  process.on('exit', startTiming(file, timesPath));
  await import(pathToFileURL(`dist/test/${file}`).href);
}

/**
 * Resolves when few earlier files are still running, or when they have left half a core idle for a while. Each process
 * removes its program when it exits.
 * @param {string} entry
 */
async function waitForTurn(entry) {
  const isEarlier = (/** @type {string} */ name) => name.endsWith('.mjs') && name < basename(entry);
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0);
  for (;;) {
    const [startMs, idleBeforeMs] = [performance.now(), idleMs()];
    while (performance.now() - startMs < IDLE_WINDOW_MS) {
      if (readdirSync(dirname(entry)).filter(isEarlier).length < ALWAYS_RUNNING) return;
      await delay(POLL_MS);
    }
    if (idleMs() - idleBeforeMs >= IDLE_CORES * (performance.now() - startMs)) return;
  }
}

/** Returns a function that appends the file's row for `--times`. @param {string} file @param {string} timesPath */
function startTiming(file, timesPath) {
  const [started, used] = [process.uptime(), cpuSeconds()];
  return () => {
    const columns = [process.uptime() - started, cpuSeconds() - used].map((seconds) => seconds.toFixed(1).padStart(8));
    appendFileSync(timesPath, `${columns.join('')}  ${file.replace(/js$/, 'ts')}\n`);
  };
}

/** Returns the CPU time of this process and, on Linux, of its children that have exited. */
function cpuSeconds() {
  const { user, system } = process.cpuUsage();
  const stat = existsSync('/proc/self/stat') ? readFileSync('/proc/self/stat', 'latin1') : '';
  // The fields cutime and cstime, in hundredths of a second.
  const [childUser = 0, childSystem = 0] = stat.replace(/.*\) /s, '').split(' ').slice(13, 15).map(Number);
  return (user + system) / 1e6 + (childUser + childSystem) / 100;
}
