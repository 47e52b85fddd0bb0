import { once } from 'node:events';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { VERSION } from '../../base/version.ts';
import type { ApiServerSettings } from '../../config/apiserver/options.ts';
import { readPem } from '../../config/files.ts';
import { EXIT, ExitError } from '../../config/usage-error.ts';
import { checkKeyPair } from '../../pki/pem.ts';
import { checkReloads } from '../apiserver/encryption.ts';
import { runApiServer } from '../apiserver/run.ts';
import { generationHeader } from '../balance/headers.ts';
import { Components } from '../components.ts';
import { servingHost } from '../host/serving.ts';
import type { Assignment, ServerReport } from '../master/run/runtime.ts';
import { type ServingProcess, serveAssignment } from '../master/run/serve-api.ts';
import { pathsOf } from '../master/state/directory.ts';
import { causeOf } from '../process/ending.ts';
import { createLogger, type Logger } from '../process/log.ts';
import { attachToParent, FIRST_PIPE, sendHeartbeats } from '../process/part-process.ts';
import { reread } from '../process/reread.ts';
import type { MemberState } from './apiserver-child.ts';
import { SilentMasters } from './silent-masters.ts';
import { connectStore } from './store-link/client.ts';

/** Runs a master's API server in this process, and resolves when it has drained after SIGTERM. */
export async function main(): Promise<void> {
  attachToParent('apiserver');
  sendHeartbeats();
  const components = new Components();
  let isStopping = false;
  process.once('message', (assignment: Assignment) => {
    serve(assignment, components).catch(
      (error: unknown) => isStopping || report({ type: 'failed', ...causeOf(error) }),
    );
  });
  await once(process, 'SIGTERM');
  isStopping = true;
  await components.stop();
}

function report(message: ServerReport): void {
  process.send?.(message, () => undefined);
}

async function serve(assignment: Assignment, components: Components): Promise<void> {
  const { version, root, record, log, member } = assignment;
  if (version !== VERSION)
    throw new ExitError(EXIT.failure, `Keelson ${VERSION} is installed, but ${version} runs: restart this master`);
  const logger = createLogger(log, { server: record.address });
  // Only a new process gets a new link.
  const kv = connectStore(new Socket({ fd: FIRST_PIPE }).once('close', () => process.exit(EXIT.failure)));
  const silentMasters = new SilentMasters(kv, member);
  const memberState = followMember(silentMasters);
  const start: ServingProcess['start'] = (settings, options) => {
    const kubelets = followKubeletCertificate(settings.kubelets, { pki: pathsOf(root).pki, logger });
    const encryption = settings.encryption && checkReloads(settings.encryption, () => memberState()?.encryptionDigest);
    return runApiServer({ ...settings, ...(encryption && { encryption }), kubelets }, kv, logger, {
      ...options,
      memberBytes: () => memberState()?.memberBytes ?? 0,
      silentServers: silentMasters.servers,
      readinessHeaders: () => ({ ...silentMasters.headers, ...generationHeader(record.lineage?.generation) }),
    });
  };
  await serveAssignment(assignment, { host: servingHost, kv, logger, components, report, start });
}

/** Follows the member's state, and returns a function that returns the latest. */
function followMember(silentMasters: SilentMasters): () => MemberState | undefined {
  let latest: MemberState | undefined;
  process.on('message', (state: MemberState) => {
    latest = state;
    silentMasters.update(state.silent);
  });
  return () => latest;
}

/** The API server reads the returned object for each connection, so it uses a renewed certificate. */
function followKubeletCertificate(
  given: ApiServerSettings['kubelets'],
  { pki, logger }: { readonly pki: string; readonly logger: Logger },
): ApiServerSettings['kubelets'] {
  if (given.cert !== undefined) return given;
  const read = (): { readonly cert: string; readonly key: string } => {
    const file = (name: string): string => readPem(join(pki, name), '--data-dir');
    const [cert, key] = [file('kubelet-client.crt'), file('kubelet-client.key')];
    checkKeyPair({ certificatePem: cert, keyPem: key }, 'kubelet-client.crt and kubelet-client.key');
    return { cert, key };
  };
  const kubelets = { ...given, ...read() };
  reread(read, (changed) => Object.assign(kubelets, changed), { logger, what: 'certificates for kubelets' });
  return kubelets;
}
