import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startMinio } from '../../kit/minio.ts';
import { output } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { OUTSIDE } from './files.ts';
import type { Rack } from './machine.ts';

/** Starts a server with the bucket `backups`, and returns the machines' variables for it as words `NAME=VALUE`. */
export async function startS3({ folder, outside, shared }: Rack): Promise<string> {
  const { env } = await startMinio(folder, { address: OUTSIDE, port: 9000, spawn: outside.start });
  await writeFile(join(shared, 's3-ca.crt'), await readFile(env['AWS_CA_BUNDLE'] ?? ''));
  const health = ['-fsSk', '--noproxy', '*', `${env['AWS_ENDPOINT_URL_S3']}/minio/health/cluster`];
  await eventually('S3', () => output(outside.run('curl', health)), { timeoutMs: 120_000, everyMs: 500 });
  return Object.entries({ ...env, AWS_CA_BUNDLE: '/srv/s3-ca.crt' })
    .filter(([name, value]) => name.startsWith('AWS_') && value !== '')
    .map((pair) => pair.join('='))
    .join(' ');
}
