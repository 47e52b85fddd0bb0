import { once } from 'node:events';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { GuardedSockets } from '../../apiserver/http/guarded-sockets.ts';
import { pemBlocks } from '../../base/pem.ts';
import { VERSION } from '../../base/version.ts';
import { type ApiServerSettings, apiServerSettings } from '../../config/apiserver/options.ts';
import { archiveSettings } from '../../config/backup-options.ts';
import { readPem } from '../../config/files.ts';
import { Settings } from '../../config/settings.ts';
import { EXIT, ExitError } from '../../config/usage-error.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { checkKeyPair } from '../../pki/pem.ts';
import { checkReloads } from '../apiserver/encryption.ts';
import { runApiServer } from '../apiserver/run.ts';
import { generationHeader } from '../balance/headers.ts';
import { portTakerOf } from '../master/adopt/local.ts';
import { joinRoutes } from '../master/membership/routes.ts';
import { repeatTasks } from '../master/reconciler/reconciler.ts';
import { MasterGuard } from '../master/revocation/guard.ts';
import type { Assignment, MemberState, Report } from '../master/run/runtime.ts';
import { withoutNodeTokens } from '../master/state/audit/events.ts';
import { recordQueued } from '../master/state/audit/queue.ts';
import { digestOf, readAuthorities } from '../master/state/keys/authorities.ts';
import { clusterKeys } from '../master/state/keys/credentials.ts';
import { readCopy } from '../master/state/settings/copy.ts';
import { listMasters } from '../master/status/api-servers.ts';
import { STATUS_LIMITS } from '../master/status/limits.ts';
import { Parts } from '../parts.ts';
import { causeOf } from '../process/ending.ts';
import { createLogger, type Logger } from '../process/log.ts';
import { attachToParent, FIRST_PIPE, sendHeartbeats } from '../process/part-process.ts';
import { reread } from '../process/reread.ts';
import { SilentMasters } from './silent-masters.ts';
import { connectStore } from './store-link/client.ts';

/** Runs a master's API server in this process, and resolves when it has drained after SIGTERM. */
export async function main(): Promise<void> {
  attachToParent('apiserver');
  sendHeartbeats();
  const parts = new Parts();
  let isStopping = false;
  process.once('message', (assignment: Assignment) => {
    serve(assignment, parts).catch((error: unknown) => isStopping || report({ type: 'failed', ...causeOf(error) }));
  });
  await once(process, 'SIGTERM');
  isStopping = true;
  await parts.stop();
}

function report(message: Report): void {
  process.send?.(message, () => undefined);
}

async function serve(assignment: Assignment, parts: Parts): Promise<void> {
  const { version, settings: json, paths, record, log, member } = assignment;
  if (version !== VERSION)
    throw new ExitError(EXIT.failure, `Keelson ${VERSION} is installed, but ${version} runs: restart this master`);
  const logger = createLogger(log, { server: record.address });
  const given = Settings.fromJSON(json);
  const settings = apiServerSettings(given);
  // Only a new process gets a new link.
  const kv = connectStore(new Socket({ fd: FIRST_PIPE }).once('close', () => process.exit(EXIT.failure)));
  const silentMasters = new SilentMasters(kv, member);
  const memberState = followMember(silentMasters);
  const authorities = readAuthorities(paths);
  const { peerUrl, shared } = record;
  const readSettings = () => readCopy(paths) ?? { shared, encrypts: settings.encryption !== undefined };
  const trusted = pemBlocks(authorities['sa.pub']).map(({ pem }) => pem);
  const serviceAccountKeys = [...trusted, ...(settings.serviceAccountKeys ?? [])];
  const kubelets = followKubeletCertificate(settings.kubelets, { pki: paths.pki, logger });
  const encryption = settings.encryption && {
    encryption: checkReloads(settings.encryption, () => memberState()?.encryptionDigest),
  };
  const guard = new MasterGuard({ kv, pki: paths.pki, peerUrl, logger });
  const guarded = new GuardedSockets(guard);
  parts.add(() =>
    repeatTasks(
      { clock: nodeClock, logger },
      guard.tasks(() => guarded.dropRevoked()),
    ),
  );
  const options = {
    guarded,
    keys: await clusterKeys(paths),
    ownRoutes: joinRoutes({ kv, authorities, peerUrl, readSettings, wallMs: Date.now, logger }),
    listMasters: () => listMasters(kv, record, { timeoutMs: STATUS_LIMITS.listMastersMs }).catch(() => undefined),
    archive: archiveSettings(given, process.env),
    memberBytes: () => memberState()?.memberBytes ?? 0,
    silentServers: silentMasters.servers,
    readinessHeaders: () => ({ ...silentMasters.headers, ...generationHeader(record.lineage?.generation) }),
    takePort: portTakerOf(record),
    wrapAudit: withoutNodeTokens,
    onControllersExit: (reason: string) => report({ type: 'controllersExited', reason }),
  };
  const server = await parts.start(
    () => runApiServer({ ...settings, ...encryption, serviceAccountKeys, kubelets }, kv, logger, options),
    (running) => running.close(),
  );
  report({ type: 'listening', port: Number(new URL(server.url).port || 443), digest: digestOf(authorities) });
  await server.ready;
  parts.add(() => server.followSigned((pem) => guard.noteSigned(pem)));
  parts.add(() => {
    let { audit } = server;
    const run = (): Promise<void> => recordQueued({ paths, record }, kv, () => audit);
    const stop = repeatTasks({ clock: nodeClock, logger }, [
      { failure: 'cannot record the audit events of commands', run },
    ]);
    return () => {
      stop();
      audit = undefined;
    };
  });
  report({ type: 'ready' });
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
