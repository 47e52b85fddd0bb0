import { Socket } from 'node:net';
import { join } from 'node:path';
import { QuorumPeriod, SUCCESSION_LIMITS } from '../../base/quorum-period.ts';
import type { ApiServerSettings } from '../../config/apiserver/settings.ts';
import { readPem } from '../../config/files.ts';
import { EXIT } from '../../config/usage-error.ts';
import { checkKeyPair } from '../../pki/pem.ts';
import { checkReloads } from '../apiserver/encryption.ts';
import { runApiServer } from '../apiserver/run.ts';
import { generationHeaders } from '../balance/headers.ts';
import type { Components } from '../components.ts';
import { servingHost } from '../host/serving.ts';
import type { Assignment } from '../master/run/runtime.ts';
import { type ServingProcess, serveAssignment } from '../master/run/serve-api.ts';
import { pathsOf } from '../master/state/directory.ts';
import { FIRST } from '../master/state/generation/generation.ts';
import { createLogger, type Logger } from '../process/log.ts';
import { MemoryMonitor } from '../process/memory-monitor.ts';
import { FIRST_PIPE } from '../process/part-process.ts';
import { reread } from '../process/reread.ts';
import { followMember, report, runAssigned } from './assigned.ts';
import { SilentMasters } from './silent-masters.ts';
import { connectStore } from './store-link/client.ts';
import { WorkerLink } from './workers/worker-link.ts';

/** Runs a master's API server, or one of its workers, and resolves when it has drained after SIGTERM. */
export const main = (): Promise<void> => runAssigned('apiserver', serve);

async function serve(assignment: Assignment, components: Components): Promise<void> {
  const { root, record, log, member } = assignment;
  const logger = createLogger(log, {
    server: record.address,
    ...(assignment.worker && { worker: String(assignment.worker.index) }),
  });
  // Only a new process gets a new link.
  const kv = connectStore(new Socket({ fd: FIRST_PIPE }).once('close', () => process.exit(EXIT.failure)));
  const silentMasters = new SilentMasters(kv, member);
  const memory = new MemoryMonitor();
  const worker = assignment.worker && new WorkerLink(assignment.worker, memory);
  let encryptionDigest: string | undefined;
  const period = new QuorumPeriod(SUCCESSION_LIMITS.interruptionMs);
  followMember((state) => {
    [encryptionDigest, memory.memberBytes] = [state.encryptionDigest, state.memberBytes];
    silentMasters.update(state.silent);
    if (state.quorum !== undefined) period.adopt(state.quorum, performance.now());
  });
  const start: ServingProcess['start'] = (settings, options) => {
    const kubelets = followKubeletCertificate(settings.kubelets, { pki: pathsOf(root).pki, logger });
    const encryption = settings.encryption && checkReloads(settings.encryption, () => encryptionDigest);
    return runApiServer({ ...settings, ...(encryption && { encryption }), kubelets }, kv, logger, {
      ...options,
      memory,
      worker,
      silentServers: silentMasters.servers,
      readinessHeaders: () => ({
        ...silentMasters.headers,
        ...generationHeaders(record.lineage?.generation ?? FIRST, {
          quorum: period.agesAt(performance.now()),
          wallMs: Date.now(),
        }),
      }),
    });
  };
  await serveAssignment(assignment, { host: servingHost, kv, logger, components, report, start, enforcement: worker });
}

/**
 * Returns the settings for calls to kubelets, and updates the certificate in them when its files change. The API server
 * reads the returned object for each connection.
 */
function followKubeletCertificate(
  given: ApiServerSettings['kubelets'],
  { pki, logger }: { readonly pki: string; readonly logger: Logger },
): ApiServerSettings['kubelets'] {
  if (given.cert !== undefined) return given;
  const read = (): { readonly cert: string; readonly key: string } => {
    const file = (name: string): string => readPem(join(pki, name), '--data-dir');
    const cert = file('kubelet-client.crt');
    const key = file('kubelet-client.key');
    checkKeyPair({ certificatePem: cert, keyPem: key }, 'kubelet-client.crt and kubelet-client.key');
    return { cert, key };
  };
  const kubelets = { ...given, ...read() };
  reread(read, (changed) => Object.assign(kubelets, changed), { logger, what: 'certificates for kubelets' });
  return kubelets;
}
