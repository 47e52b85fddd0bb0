/** What must hold once the status is clean. It uses only the masters' files, their APIs and commands. */

import { isDeepStrictEqual } from 'node:util';
import type { ConfigMap } from '../../apiserver/api/core/config-map.ts';
import { CLOCK_LIMITS } from '../../backup/limits.ts';
import { messageOf } from '../../base/error-message.ts';
import { pemBlocks } from '../../base/pem.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { sleep } from '../../io/timers.ts';
import { reveal, secretsPrefixOf, transformersOf } from '../../server/master/settings/stored-secrets.ts';
import { adminAccess } from '../../server/master/state/admin-api.ts';
import { readAuthorities } from '../../server/master/state/keys/authorities.ts';
import { readCopy } from '../../server/master/state/settings/copy.ts';
import { releaseIn } from '../../server/master/state/settings/release.ts';
import { PROVIDER_CONFIG } from '../../server/master/state/settings/secret-keys.ts';
import { type ClusterSettings, textIn } from '../../server/master/state/settings/values.ts';
import { readPages } from '../../server/master/state/store.ts';
import type { Informer } from '../kubernetes/informer.ts';
import { checkServes } from './balancers.ts';
import { cacheOf, checkRejected, SECRETS_PATH } from './clients.ts';
import { providersOf } from './encryption.ts';
import { apiUrlOf, type Box } from './lab.ts';
import { type Life, RETENTION, withStore } from './life.ts';
import { checkVolumes } from './volumes.ts';

interface Secret {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
  readonly data: { readonly value: string };
}

/** The time in which masters repair their files, and informers catch up. */
const SETTLE_MS = 20_000;
/** The time in which a leader audits its archive. */
const AUDIT_MS = 70_000;

export async function checkHealthy(life: Life, informers: readonly Informer[]): Promise<void> {
  const pendingMs = life.enforceByMs - life.lab.clock.nowMs();
  if (pendingMs > 0) await sleep(life.lab.clock, pendingMs);
  const boxes = [...life.wanted];
  await checkRejected(life, life.promises.withdrawn, boxes);
  for (const { name, isActive } of boxes) if (!isActive) life.lab.fail(`the status is clean, but ${name} is down`);
  let faults: readonly string[] = [];
  await life.until(SETTLE_MS, async () => {
    const found = await Promise.all(
      boxes.map((box) => checkMaster(life, box, informers).catch((error) => `${box.name}: ${messageOf(error)}`)),
    );
    faults = found.flat();
    return faults.length === 0;
  });
  for (const fault of faults) life.lab.fail(`the status is clean, but ${fault}`);
  if (life.balancer) await checkServes(life, life.balancer, { boxes, phase: 'although the status is clean' });
  await checkVolumes(life, life.prng.pick(boxes));
  await checkArchive(life);
}

/**
 * Replaced masters may upload until they learn of their successor (docs/backup/generations.md). The status must report
 * that after the next audit, and the archive must be sound once the conflict has expired.
 */
async function checkArchive(life: Life): Promise<void> {
  let verified = await life.run(['backup verify']);
  if (verified.code !== 0 && life.hadUninformedMajority && verified.output.includes('two clusters wrote')) {
    const isReported = async (): Promise<boolean> => (await life.status())?.backup?.conflict === true;
    if (!(await life.until(AUDIT_MS, isReported))) life.lab.fail('the status hides a conflict in the archive');
    await sleep(life.lab.clock, CLOCK_LIMITS.overMs + AUDIT_MS);
    verified = await life.run(['backup verify']);
  }
  const { code, output, message } = verified;
  if (code !== 0) life.lab.fail(`the archive does not restore: ${message} ${output}`);
}

async function checkMaster(life: Life, box: Box, informers: readonly Informer[]): Promise<readonly string[]> {
  const { lab, promises } = life;
  const get = async <T>(path: string): Promise<T> => {
    const { status, text } = await lab.send(adminAccess(box.paths), { url: apiUrlOf(box) + path, timeoutMs: 5000 });
    if (status !== 200) throw new Error(`${path} returns ${status}: ${text}`);
    return JSON.parse(text);
  };
  const writes = life.writes.filter(({ name }) => !lab.kms?.givenUp.has(name));
  const { items } = await get<{ items: readonly Secret[] }>(SECRETS_PATH);
  const listed = items.map(({ metadata }) => `${metadata.name}@${metadata.resourceVersion}`).sort();
  const lost = writes.filter(
    ({ name }) => !items.some(({ metadata, data }) => metadata.name === name && data.value === btoa(name)),
  );
  const published = await get<ConfigMap>(
    '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication',
  );
  const [own, first] = [box, ...life.wanted]
    .slice(0, 2)
    .map(({ paths }) => ({ keys: readAuthorities(paths), settings: readCopy(paths)?.settings }));
  const [ca, values] = [own?.keys['ca.crt'] ?? '', own?.settings?.values ?? {}];
  const retention = textIn(values, RETENTION).replace(/h.*/, 'h');
  const isRetentionKept = promises.retentions.includes(retention);
  const providers = providersOf(box) ?? [];
  const faults = {
    [`has lost ${lost.map(({ name, revision }) => `${name}@${revision}`)}`]: lost.length > 0,
    "differs from an informer's cache": informers.some((informer) => cacheOf(informer).join() !== listed.join()),
    'has other keys or settings than the first master': !isDeepStrictEqual(own, first),
    'has Secrets under an old key': await withStore(lab, box, (kv) => hasStaleSecrets(kv, own?.settings)),
    'stores Secrets in plain text after giving up its KMS':
      providers[0]?.identity !== undefined && JSON.stringify(providers).includes('replaces-'),
    'still trusts an old CA': pemBlocks(ca).length > 1,
    'publishes other CAs than it trusts': published.data?.['client-ca-file'] !== ca,
    [`has the retention "${retention}" instead of "${promises.retentions.at(-1)}"`]: !isRetentionKept,
    'serves another release than its settings name':
      `1.${(await get<{ minor: string }>('/version')).minor}` !== releaseIn(values),
  };
  return Object.entries(faults).flatMap(([fault, isFound]) => (isFound ? `${box.name} ${fault}` : []));
}

/** With a file of keys, the operator rewrites the Secrets. */
async function hasStaleSecrets(kv: KvClient, settings: ClusterSettings | undefined): Promise<boolean> {
  if (settings === undefined || PROVIDER_CONFIG in settings.values) return false;
  const transformer = transformersOf(settings)({ group: '', resource: 'secrets' });
  for await (const page of readPages(kv, secretsPrefixOf(settings), { limit: 1000 }))
    if (page.some(({ key, value }) => reveal(transformer, value, key)?.isStale !== false)) return true;
  return false;
}
