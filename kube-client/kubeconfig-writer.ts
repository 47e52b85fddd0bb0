import { readFile } from 'node:fs/promises';
import type { KeyPair } from '../pki/certificate.ts';
import { writePrivate } from '../pki/store.ts';
import { keptKubeconfig } from './kubeconfig-kept.ts';

/** Returns a self-contained kubeconfig with one cluster and one user. Without `caPem`, it uses plain http. */
export function kubeconfig(
  server: string,
  caPem: string | undefined,
  client: KeyPair | undefined,
  userName = 'kubernetes-admin',
): string {
  const name = /^[a-z]+(?:-[a-z]+)+$/.test(userName) ? userName : JSON.stringify(userName);
  const base64 = (text: string): string => Buffer.from(text, 'utf8').toString('base64');
  const ca = caPem === undefined ? '' : `\n      certificate-authority-data: ${base64(caPem)}`;
  const user =
    client === undefined
      ? ' {}'
      : `
      client-certificate-data: ${base64(client.certificatePem)}
      client-key-data: ${base64(client.keyPem)}`;
  // Use a template, because the YAML library takes longer to load than the server takes to start.
  return `apiVersion: v1
kind: Config
clusters:
  - name: keelson
    cluster:
      server: ${server}${ca}
users:
  - name: ${name}
    user:${user}
contexts:
  - name: keelson
    context:
      cluster: keelson
      user: ${name}
current-context: keelson
`;
}

/**
 * Writes a kubeconfig with mode 0600. In an existing file, only the cluster and its user are replaced, and a file that
 * is still valid is left alone.
 */
export async function writeKubeconfig(
  path: string,
  server: string,
  caPem: string | undefined,
  client: KeyPair | undefined,
): Promise<void> {
  const fresh = kubeconfig(server, caPem, client);
  const old = await readFile(path, 'utf8').catch(() => undefined);
  const text = old === undefined ? fresh : keptKubeconfig(old, fresh);
  if (text !== old) await writePrivate(path, text);
}
