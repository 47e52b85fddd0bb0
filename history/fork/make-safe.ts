import { gunzipSync, gzipSync } from 'node:zlib';
import type { Node } from '../../apiserver/api/core/node.ts';
import type { Secret } from '../../apiserver/api/core/secret.ts';
import { LOCAL_PORT } from '../../apiserver/api/simulation.ts';
import { at, type Json, type KubeObject, textAt } from '../../apiserver/scheme/json.ts';
import { isCopy, isHelmRecord, isSecret } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { isSilent } from '../../workloads/nodes/fork.ts';
import { POWER } from '../../workloads/nodes/simulation.ts';
import { FORK_LIMITS } from './limits.ts';

/** The built-in kinds that are not copied. The leases of the source's programs would pause the fork's controllers. */
export const DROPPED_KINDS: readonly string[] = ['Event', 'Lease', 'LeaseCandidate'];

/** Changes a built-in object into its copy in a fork. Returns false if the fork must not have it. It is idempotent. */
export function makeSafe(object: KubeObject, { keepsSecrets }: { readonly keepsSecrets: boolean }): boolean {
  const { kind, metadata = {} } = object;
  // Only the fork's user opens a way out.
  if (kind === 'Service') delete metadata.annotations?.[LOCAL_PORT];
  if (kind === 'Node' && isSilent(object as Node)) metadata.annotations = { ...metadata.annotations, [POWER]: 'off' };
  if (!isSecret(object as StoredObject)) return true;
  const secret = object as Secret;
  const hasMasterKeys = metadata.namespace === 'kube-system' && metadata.name === 'kubeadm-certs';
  if (hasMasterKeys || secret.type === 'bootstrap.kubernetes.io/token') return false;
  const isToken = secret.type === 'kubernetes.io/service-account-token';
  if (keepsSecrets && !isToken) return true;
  for (const [name, text] of Object.entries(metadata.annotations ?? {}))
    if (isCopy(name, text)) delete metadata.annotations?.[name];
  const encoding = kind === 'Secret' ? 'base64' : 'utf8';
  const replaced = (key: string, value: string): string =>
    Buffer.from(replace(object as StoredObject, key, Buffer.from(value, encoding).toString())).toString(encoding);
  // The fork's controller issues a token of its own.
  if (isToken) delete secret.data;
  else if (secret.data !== undefined)
    secret.data = Object.fromEntries(
      Object.entries(secret.data).map(([key, value]) => [key, value && replaced(key, value)]),
    );
  return true;
}

/** Returns a value that is valid for the Secret's type. */
function replace(object: StoredObject, key: string, value: string): string {
  if (key === '.dockerconfigjson') return '{"auths":{}}';
  if (key === '.dockercfg') return '{}';
  return (isHelmRecord(object) && key === 'release' && reduceRelease(value)) || 'replaced';
}

/**
 * Returns what `helm upgrade` needs of a release: neither its values nor its chart, hooks, notes or Secrets. Helm adopts
 * a Secret that its manifest lacks. Returns undefined for a value that is not a release.
 */
function reduceRelease(value: string): string | undefined {
  try {
    const packed = Buffer.from(value, 'base64');
    const release = JSON.parse(
      gunzipSync(packed, { maxOutputLength: FORK_LIMITS.helmReleaseBytes }).toString(),
    ) as Json;
    const pick = (from: Json | undefined, names: readonly string[]): object =>
      Object.fromEntries(names.map((name) => [name, at(from, name)]));
    const documents = textAt(release, 'manifest').split(/^(?=---)/m);
    const reduced = {
      ...pick(release, ['name', 'namespace', 'version', 'apply_method']),
      info: pick(at(release, 'info'), ['first_deployed', 'last_deployed', 'deleted', 'status']),
      chart: pick(at(release, 'chart'), ['metadata']),
      manifest: documents.filter((text) => !/\bkind["']?\s*:\s*["']?Secret/.test(text)).join(''),
    };
    return gzipSync(JSON.stringify(reduced)).toString('base64');
  } catch {
    return undefined;
  }
}
