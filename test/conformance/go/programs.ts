import assert from 'node:assert/strict';
import { join } from 'node:path';
import { BUILD_TIMEOUT_MS } from '../../kit/build-cache.ts';
import { output, run } from '../../kit/process.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const built = new Map<string, Promise<string>>();

/** Builds the Go program in a folder beside this file, and returns its path. */
export function goProgram(name: string): Promise<string> {
  const program = built.get(name) ?? build(name, ['build']);
  built.set(name, program);
  return program;
}

/** Builds the test binary of a folder beside this file, and returns its path. */
export const goTests = (name: string): Promise<string> => build(name, ['test', '-c', '-vet=off']);

/** Returns the responses of a program that uses `jsonlines.Serve`, in the order of the requests. */
export async function askGo<Response>(name: string, requests: readonly unknown[]): Promise<Response[]> {
  const input = requests.map((request) => `${JSON.stringify(request)}\n`).join('');
  const text = await output(run(await goProgram(name), [], { input, timeoutMs: BUILD_TIMEOUT_MS }));
  const lines = text.split('\n').slice(0, -1);
  assert.equal(lines.length, requests.length);
  return lines.map((line) => JSON.parse(line));
}

async function build(name: string, command: readonly string[]): Promise<string> {
  const path = join(ROOT, '.cache/go', name);
  const script = join(ROOT, 'test/conformance/go/go.sh');
  // Builds take turns, because each would otherwise compile the shared libraries.
  const args = [script, 'bash', script, ...command, '-o', path, `./${name}`];
  await output(run('flock', args, { timeoutMs: BUILD_TIMEOUT_MS }));
  return path;
}
