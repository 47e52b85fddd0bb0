import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { GateState } from '../../../../apiserver/scheme/gates.ts';
import { BUILD_TIMEOUT_MS } from '../../../kit/build-cache.ts';
import { output, run } from '../../../kit/process.ts';

/** One object in both encodings. */
export interface Sample {
  /** The `apiVersion` and `kind`, separated by a space. */
  readonly type: string;
  readonly origin: string;
  readonly json: Buffer;
  readonly protobuf: Buffer;
}

/** Returns the folder of a module, in the version of go.mod. */
export async function moduleFolder(name: string): Promise<string> {
  const go = join(import.meta.dirname, '../../../../../test/conformance/go/go.sh');
  const args = [go, 'mod', 'download', '-json', name];
  return JSON.parse(await output(run('bash', args, { timeoutMs: BUILD_TIMEOUT_MS }))).Dir;
}

/** Returns the samples in k8s.io/api of a release, or of HEAD. Each kind has one, with every field set. */
export function fixturesOf(module: string, origin: string): readonly Sample[] {
  const folder = join(module, 'testdata', origin);
  return readdirSync(folder)
    .filter((name) => name.endsWith('.json') && !name.includes('after_roundtrip'))
    .map((name) => {
      const json = readFileSync(join(folder, name));
      // Only a WatchEvent does not name its type.
      const { apiVersion = 'v1', kind = 'WatchEvent' } = JSON.parse(json.toString());
      return {
        type: `${apiVersion} ${kind}`,
        origin,
        json,
        protobuf: readFileSync(join(folder, name.replace(/json$/, 'pb'))),
      };
    });
}

/** Returns the last state of each gate that a file of a module defines. */
export async function gatesIn(module: string, file: string): Promise<readonly (readonly [string, GateState])[]> {
  const source = readFileSync(join(await moduleFolder(module), file), 'utf8');
  return [...source.matchAll(/^\t(\w+): \{\n(?:\t\t.*\n)*\t\t\{Version(.*?)\}/gm)].map(([, name = '', last = '']) => {
    const isOn = last.includes(' Default: true');
    if (last.includes('LockToDefault: true')) return [name, isOn ? 'T' : 'F'];
    return [name, isOn ? '+' : '-'];
  });
}
