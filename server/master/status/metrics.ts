import { X509Certificate } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { sendOnce } from '../../../kube-client/connections.ts';
import type { MetricSample } from '../../../member/observer.ts';
import { adminAccess } from '../state/admin-api.ts';
import type { MasterPaths } from '../state/directory.ts';
import { readRotation } from '../state/keys/rotation.ts';
import { STATUS_LIMITS } from './limits.ts';

/** Returns a master's own samples for its member's /metrics. It needs no quorum, and omits what it cannot read. */
export async function collectMasterMetrics(
  kv: KvClient,
  { paths, apiUrl }: { readonly paths: MasterPaths; readonly apiUrl: string },
): Promise<readonly MetricSample[]> {
  const [certificates, step, list, isReady] = await Promise.all([
    collectCertificates(paths).catch(() => []),
    readRotationStep(kv).catch(() => undefined),
    kv.memberList({ linearizable: false }).catch(() => undefined),
    probeOwnApiServer(paths, apiUrl).catch(() => false),
  ]);
  return [
    ...certificates,
    ...gauge('ca_rotation_step', 'The step of an unfinished rotation of the CAs, or 0.', step),
    ...gauge(
      'learners',
      'Number of learners, including stopped ones.',
      list?.members.filter(({ isLearner }) => isLearner).length,
    ),
    ...gauge('apiserver_ready', "Whether the master's API server is ready.", Number(isReady)),
  ];
}

/** Returns the step, from 1, of an unfinished rotation of the CAs, or 0. Errors: StoreError. */
export async function readRotationStep(kv: KvClient): Promise<number> {
  const { rotation } = await readRotation(kv, { serializable: true });
  return rotation === undefined || rotation.isComplete === true ? 0 : rotation.stage + 1;
}

async function collectCertificates({ pki }: MasterPaths): Promise<readonly MetricSample[]> {
  const samples: MetricSample[] = [];
  // The chain exists only for clients of the previous CA.
  for (const file of (await readdir(pki)).filter((name) => name.endsWith('.crt') && name !== 'ca-chain.crt')) {
    const seconds = await readFile(join(pki, file))
      .then((pem) => Date.parse(new X509Certificate(pem).validTo) / 1000)
      .catch(() => 0);
    const help = 'When a certificate in pki/ expires; 0 if it is unreadable.';
    samples.push(...gauge('certificate_expiry_timestamp_seconds', help, seconds, { file }));
  }
  return samples;
}

async function probeOwnApiServer(paths: MasterPaths, apiUrl: string): Promise<boolean> {
  const request = { url: `${apiUrl}/readyz`, timeoutMs: STATUS_LIMITS.scrapeProbeMs };
  return (await sendOnce(adminAccess(paths), request)).status === 200;
}

const gauge = (name: string, help: string, value: number | undefined, labels = {}): readonly MetricSample[] =>
  value === undefined ? [] : [{ type: 'gauge', name: `keelson_master_${name}`, help, value, labels }];
