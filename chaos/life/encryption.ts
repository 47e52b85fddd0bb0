/** The manual's procedures that change the key of the Secrets. */

import type { Provider } from '../../apiserver/store/encryption/config.ts';
import { EXIT } from '../../config/usage-error.ts';
import { adminAccess } from '../../server/master/state/admin-api.ts';
import { readIntactCopy } from '../../server/master/state/settings/copy.ts';
import { PROVIDER_CONFIG } from '../../server/master/state/settings/secret-keys.ts';
import { SECRETS_PATH } from './clients.ts';
import { apiUrlOf, type Box } from './lab.ts';
import type { Life } from './life.ts';

/**
 * Rotates the cluster's own key. Without one, it turns the encryption on, or changes the key in the operator's file.
 * Reports whether a rotation was completed.
 */
export async function rotateSecrets(life: Life, run: Life['run']): Promise<boolean> {
  const { code } = await run(['secrets rotate']);
  if (code !== EXIT.usage) return code === 0;
  const on = life.prng.pick(life.hosts);
  if (providersOf(on) === undefined && life.prng.chance(0.3)) {
    await run(['config set', 'secrets-encryption=true']);
    return false;
  }
  const name = `key-${life.nextNumber()}`;
  return changeProvider(life, { aesgcm: { keys: [{ name, secret: btoa(name.padEnd(32)) }] } }, { on, run });
}

/** Returns the providers in the cluster's file of keys, if it has one. */
export function providersOf({ paths }: Box): readonly Provider[] | undefined {
  const file = readIntactCopy(paths)?.settings?.values[PROVIDER_CONFIG];
  return typeof file === 'object' ? JSON.parse(file[0]?.content ?? '').resources[0].providers : undefined;
}

/** Makes a provider the only one in the manual's steps, of which `run` runs the last. Reports whether all succeeded. */
export async function changeProvider(
  life: Life,
  added: Provider,
  { on, run }: { readonly on: Box; readonly run: Life['run'] },
): Promise<boolean> {
  const old = providersOf(on) ?? [{ identity: {} }];
  const name = `keys-${life.nextNumber()}`;
  const set = async (providers: readonly object[], through = life.run): Promise<boolean> => {
    const resources = [{ resources: ['secrets'], providers }];
    const config = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources };
    const path = await on.writeFile(name, JSON.stringify(config));
    return (await through(['config set', `${PROVIDER_CONFIG}=${path}`], { on })).code === 0;
  };
  if (!(await set([...old, added])) || !(await set([added, ...old]))) return false;
  // After a failure, Keelson must reject the last step.
  await life.unlessAbandoned(rewriteSecrets(life, on).catch(() => undefined));
  return set([added], run);
}

/** Writes all Secrets again through a box's API server. */
export async function rewriteSecrets({ lab }: Life, box: Box): Promise<void> {
  const [access, url, timeoutMs] = [adminAccess(box.paths), apiUrlOf(box) + SECRETS_PATH, 5000];
  for (const body of JSON.parse((await lab.send(access, { url, timeoutMs })).text).items)
    await lab.send(access, { url: `${url}/${body.metadata.name}`, method: 'PUT', body, timeoutMs });
}
