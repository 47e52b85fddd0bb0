import type { Node } from '../../../apiserver/api/core/node.ts';
import { objectFromStore } from '../../../apiserver/registry/stored-form.ts';
import { checkObject } from '../../../apiserver/store-check/check-object.ts';
import { checkStore } from '../../../apiserver/store-check/check-store.ts';
import { StoreError } from '../../../base/store-error.ts';
import { readTransformers } from '../../../config/apiserver/encryption-options.ts';
import { readFeatures } from '../../../config/apiserver/kube-gates.ts';
import { storePrefix } from '../../../config/apiserver/store-options.ts';
import { Settings } from '../../../config/settings.ts';
import { connectKvClient, type KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { checkEtcd } from '../../../takeover/control.ts';
import { using } from '../../host/wait.ts';
import { Findings } from '../../kubeadm/findings.ts';
import { ADOPT_LIMITS } from '../../kubeadm/limits.ts';
import { isReplaced, isSetAside } from '../../kubeadm/manifests.ts';
import { MissingFeatureUsers } from '../../kubeadm/missing-features.ts';
import { valuesIn } from '../../kubeadm/stored-values.ts';
import { reasonOf } from '../../process/connection.ts';
import { readProgress } from '../state/adoption.ts';
import { checkAddress } from './address.ts';
import { probeEtcdLimits } from './etcd-limits.ts';
import { etcdAccess, type Kubeadm, readKubeadm } from './kubeadm.ts';
import { checkKubelet, checkVersion } from './release.ts';

/** The result of a check. */
export interface Check {
  readonly kubeadm: Kubeadm;
  readonly findings: Findings;
  /** The number of stored objects that were checked. */
  readonly objects: number;
}

/**
 * Checks a kubeadm master and its store, and changes nothing. `given` has the user's settings for the master. Errors: as
 * `readKubeadm`.
 */
export async function checkAdoption(directory: string, given: Settings = Settings.of('master')): Promise<Check> {
  const findings = new Findings(given.get('accept-differences'));
  const kubeadm = readKubeadm(directory, findings, given.given('emulated-version'));
  if (isReplaced(directory)) {
    findings.block(directory, 'this master is adopted already; keelson server needs the --data-dir that it had then');
    return { kubeadm, findings, objects: 0 };
  }
  if (isSetAside(directory, 'kube-apiserver'))
    findings.note(directory, "Keelson has replaced this master's kube-apiserver already, so the two are not compared");
  checkVersion(kubeadm, findings);
  await checkAddress(kubeadm, given, findings);
  const etcd = findings.attempt('etcd', () => etcdAccess({ directory }));
  if (etcd === undefined) return { kubeadm, findings, objects: 0 };
  const { settings, etcdPeer } = kubeadm;
  const limits = etcdPeer === undefined ? await probeEtcdLimits(etcd, { given, settings, findings }) : {};
  const check = { kubeadm: { ...kubeadm, settings: { ...settings, ...limits } }, findings };
  return { ...check, objects: await checkData(etcd, check) };
}

async function checkData(etcd: KvClientOptions, check: Omit<Check, 'objects'>): Promise<number> {
  const { kubeadm, findings } = check;
  try {
    return await using(connectKvClient(etcd), async (kv) => {
      const { step, reports } = await readProgress(kv);
      if (step?.stage === 'abandoned' && reports.length > 0)
        findings.block(
          'etcd',
          `an earlier adoption is not over; run keelson adopt --abandon on ${reports.map(({ name }) => name).join(', ')}`,
        );
      if (step?.stage === 'following')
        findings.note(
          'settings',
          `those of ${step.founder} apply, including its release; keelson server --adopt compares again with them`,
        );
      for (const problem of await checkEtcd(etcd)) findings.block('etcd', problem);
      const others =
        kubeadm.etcdPeer === undefined ? 'it ends up read-only for all its clients' : 'it stops at the end';
      findings.note('etcd', `${others}; the masters serve its data on port ${ADOPT_LIMITS.clientPort}`);
      return checkObjects(kv, check);
    });
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    findings.block(
      'etcd',
      `cannot read ${etcd.endpoints.join()}: ${await reasonOf(error, etcd, etcd.endpoints[0] ?? '')}`,
      { isTransient: true, cause: error },
    );
    return 0;
  }
}

async function checkObjects(
  kv: KvClient,
  { kubeadm: { settings, release, kept }, findings }: Omit<Check, 'objects'>,
): Promise<number> {
  const options = findings.attempt('objects', () => ({
    prefix: storePrefix(settings['etcd-prefix'] ?? '/registry'),
    features: readFeatures(Settings.of('master', settings)),
    transformerOf: readTransformers(settings['encryption-provider-config'] ?? ''),
  }));
  if (options === undefined) return 0;
  const users = new MissingFeatureUsers(kept);
  const result = await checkStore(valuesIn(kv), options, (versions, value) => {
    const [stored] = versions;
    const read = () => objectFromStore(stored, stored, value, 0);
    users.add(stored, read);
    if (stored.storagePath === 'minions') checkKubelet(read() as unknown as Node, release, findings);
    return checkObject(versions, value);
  });
  users.writeTo(findings);
  for (const { key, problem, reason, fields = [] } of result.findings) {
    const message = [problem, reason, ...fields].join(': ');
    if (['unreadable', 'unknown-fields', 'uncompilable'].includes(problem)) findings.block(key, message);
    else findings.note(key, message);
  }
  return result.objects;
}
