import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Authority } from './authority.ts';
import { type Running, start } from './process.ts';

export const S3_SECRET = 'a-secret-that-no-log-may-show';

export interface Minio {
  readonly server: Running;
  /** The variables with which Keelson reaches it. */
  readonly env: Readonly<Record<string, string>>;
}

/** Starts minio with TLS from a CA of its own, and the bucket `backups`. It serves requests a little later. */
export async function startMinio(
  folder: string,
  { address, port, spawn = start }: { readonly address: string; readonly port: number; readonly spawn?: typeof start },
): Promise<Minio> {
  const program = process.env['KEELSON_TEST_MINIO'];
  if (program === undefined)
    throw new Error('KEELSON_TEST_MINIO is not set: run these tests with `npm run acceptance`');
  const authority = await Authority.create(folder, 'ca');
  const identity = await authority.issue('minio', { commonName: 'minio', names: [`IP:${address}`] });
  const [certs, data] = [join(folder, 'certs'), join(folder, 's3')];
  await mkdir(certs);
  await mkdir(join(data, 'backups'), { recursive: true });
  await copyFile(identity.cert, join(certs, 'public.crt'));
  await copyFile(identity.key, join(certs, 'private.key'));
  const own = { HOME: folder, MINIO_BROWSER: 'off', MINIO_UPDATE: 'off', MINIO_CI_CD: 'on' };
  const server = spawn(program, ['server', '--quiet', '--address', `${address}:${port}`, '--certs-dir', certs, data], {
    env: { ...own, MINIO_ROOT_USER: 'keelson', MINIO_ROOT_PASSWORD: S3_SECRET },
  });
  const env = {
    HOME: folder,
    AWS_ENDPOINT_URL_S3: `https://${address}:${port}`,
    AWS_CA_BUNDLE: authority.ca,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: 'keelson',
    AWS_SECRET_ACCESS_KEY: S3_SECRET,
    AWS_SESSION_TOKEN: '',
  };
  return { server, env };
}
