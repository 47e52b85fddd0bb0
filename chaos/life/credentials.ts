/** The manual's procedures that issue and revoke client certificates. */

import { adminAccess } from '../../server/master/state/admin-api.ts';
import type { Box, CommandLine } from './lab.ts';
import type { Credential, Life } from './life.ts';

/** The bound of docs/security/users.md#revoking-a-certificate. */
const ENFORCE_MS = 5000;

/** Returns the certificate of a new administrator, unless the command fails. */
export async function issue(life: Life): Promise<Credential | undefined> {
  const user = `user-${life.nextNumber()}`;
  const { code, output } = await life.run(['kubeconfig', `--user=${user}`, '--group=system:masters']);
  const [cert, key] = ['certificate', 'key'].map((name) =>
    atob(new RegExp(`client-${name}-data: (\\S+)`).exec(output)?.[1] ?? ''),
  );
  return code === 0 ? { user, cert, key } : undefined;
}

/** Records the promise that a credential no longer works. */
export function withdraw(life: Life, credential: Credential): void {
  life.promises = { ...life.promises, withdrawn: [...life.promises.withdrawn, credential] };
}

/** Revokes the certificates of a new user by name, and reports whether that succeeded. */
export async function revokeUser(life: Life, run: Life['run']): Promise<boolean> {
  const credential = await issue(life);
  if (credential === undefined) return false;
  await revoke(life, credential, { run, line: ['certs revoke', `--user=${credential.user}`, '--unlisted'] });
  return life.promises.withdrawn.includes(credential);
}

/** Replaces a master's own certificate, and revokes the old one by a kubeconfig that a tool has reformatted. */
export async function revokeAdmin(life: Life, run: Life['run'], on = life.prng.pick(life.hosts)): Promise<boolean> {
  const { files, pki } = on.paths;
  if (!['ca.crt', 'admin.crt', 'admin.key'].every((name) => files.exists(`${pki}/${name}`))) return false;
  const { cert = '', key } = adminAccess(on.paths);
  const kubeconfig = `users:\n- name: admin\n  user:\n    client-certificate-data: >-\n      ${btoa(cert)}\n`;
  const file = await on.writeFile(`leaked-${life.nextNumber()}`, kubeconfig);
  if ((await life.run(['certs rotate'], { on })).code !== 0) return false;
  const credential = { user: `the admin of ${on.name}`, cert, key };
  const message = await revoke(life, credential, { run, on, line: ['certs revoke', file] });
  if (message.includes('found no client certificate') && !life.hasRotated) life.lab.fail(message);
  return life.promises.withdrawn.includes(credential);
}

async function revoke(
  life: Life,
  credential: Credential,
  { run, line, on }: { readonly run: Life['run']; readonly line: CommandLine; readonly on?: Box },
): Promise<string> {
  const { output, message } = await run(line, { on });
  if (/^revoked /m.test(output)) withdraw(life, credential);
  if (output.includes('All masters enforce')) life.enforced = [...life.enforced, credential];
  else life.enforceByMs = life.lab.clock.nowMs() + ENFORCE_MS;
  if (message.includes('space exceeded')) life.lab.fail(`a full store prevents a revocation: ${message}`);
  return message;
}
