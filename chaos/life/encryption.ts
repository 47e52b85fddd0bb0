/** The manual's procedures that change the key of the Secrets. */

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
  const file = readIntactCopy(on.paths)?.settings?.values[PROVIDER_CONFIG];
  if (file === undefined && life.prng.chance(0.3)) {
    await run(['config set', 'secrets-encryption=true']);
    return false;
  }
  const old: readonly object[] =
    typeof file === 'object' ? JSON.parse(file[0]?.content ?? '').resources[0].providers : [{ identity: {} }];
  const name = `key-${life.nextNumber()}`;
  const added = { aesgcm: { keys: [{ name, secret: btoa(name.padEnd(32)) }] } };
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

async function rewriteSecrets({ lab }: Life, box: Box): Promise<void> {
  const [access, url, timeoutMs] = [adminAccess(box.paths), apiUrlOf(box) + SECRETS_PATH, 5000];
  for (const body of JSON.parse((await lab.send(access, { url, timeoutMs })).text).items)
    await lab.send(access, { url: `${url}/${body.metadata.name}`, method: 'PUT', body, timeoutMs });
}
