/** What a master adds to its API server, in that server's process. */

import { isPrimary } from '../../../apiserver/composition/worker.ts';
import { type CertificateGuard, GuardedSockets } from '../../../apiserver/http/guarded-sockets.ts';
import type { ApiServer } from '../../../apiserver/server.ts';
import { pemBlocks } from '../../../base/pem.ts';
import { apiServerSettings } from '../../../config/apiserver/options.ts';
import type { ApiServerSettings } from '../../../config/apiserver/settings.ts';
import { archiveSettings } from '../../../config/backup-options.ts';
import { Settings } from '../../../config/settings.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { ClusterKeys } from '../../apiserver/credentials.ts';
import type { RunOptions } from '../../apiserver/run.ts';
import type { Components } from '../../components.ts';
import type { Host } from '../../host/host.ts';
import { withTimeout } from '../../host/wait.ts';
import type { Logger } from '../../process/log.ts';
import { portTakerOf } from '../adopt/local.ts';
import { joinRoutes } from '../membership/routes.ts';
import { RECONCILER_LIMITS } from '../reconciler/limits.ts';
import { AGAIN, type Reconciler, Reconcilers } from '../reconciler/reconciler.ts';
import { MasterGuard, type SharedEnforcement } from '../revocation/guard.ts';
import { ROLLOUT_LIMITS } from '../rollout/limits.ts';
import { KmsAgreement } from '../settings/encryption/agreement.ts';
import { upgradeReconciler } from '../settings/upgrade/command.ts';
import { isOnEtcd } from '../state/adoption.ts';
import { withoutNodeTokens } from '../state/audit/events.ts';
import { recordQueued, storeSpooled } from '../state/audit/queue.ts';
import { machineAt, readRecord } from '../state/directory.ts';
import { digestOf, readAuthorities } from '../state/keys/authorities.ts';
import { clusterKeys } from '../state/keys/credentials.ts';
import { RECORDS } from '../state/records.ts';
import { listMasters } from '../state/registration.ts';
import { readCopy, readIntactCopy } from '../state/settings/copy.ts';
import { STATUS_LIMITS } from '../status/limits.ts';
import type { Assignment, ServerReport } from './runtime.ts';

/** The server's process. */
export interface ServingProcess {
  readonly host: Host;
  /** A client of the master's member. */
  readonly kv: KvClient;
  readonly logger: Logger;
  readonly components: Components;
  readonly enforcement?: SharedEnforcement | undefined;
  report(message: ServerReport): void;
  /** Starts the server, and resolves when it listens. */
  start(
    settings: ApiServerSettings,
    options: RunOptions & { readonly keys: ClusterKeys; readonly guard: CertificateGuard },
  ): Promise<StartedServer>;
}

export type StartedServer = Pick<ApiServer, 'url' | 'ready' | 'audit' | 'followSigned' | 'findProblem' | 'close'>;

/** Runs the API server as one of the process's components, and resolves when it has completed its start. */
export async function serveAssignment(assignment: Assignment, process: ServingProcess): Promise<void> {
  const { record } = assignment;
  const { host, kv, logger, components, report } = process;
  const { peerUrl, shared } = record;
  const machine = machineAt(host, assignment.root);
  const given = Settings.fromJSON(assignment.settings).on(host.files);
  const settings = apiServerSettings(given);
  const authorities = readAuthorities(machine);
  // A joining master must get the settings even while the file is lost.
  const firstCopy = readIntactCopy(machine) ?? { shared, encrypts: settings.encryption !== undefined };
  const readSettings = () => readCopy(machine) ?? firstCopy;
  const serviceAccountKeys = [
    ...pemBlocks(authorities['sa.pub']).map(({ pem }) => pem),
    ...(settings.serviceAccountKeys ?? []),
  ];
  const guard = new MasterGuard({ kv, machine, peerUrl, logger, workers: process.enforcement });
  const guarded = new GuardedSockets(guard);
  const reconcilers = new Reconcilers({ clock: host.clock, logger, kv });
  components.defer(() => reconcilers.stop());
  // The file of a master that has joined or was away lacks revocations. Without a quorum, the server must listen anyway.
  const following = reconcilers.start(...guard.reconcilers(() => guarded.dropRevoked()));
  await withTimeout(host.clock, RECONCILER_LIMITS.tickMs, following, () => undefined);
  const kms = new KmsAgreement({ kv, clock: host.clock, name: record.name, prefix: settings.storePrefix });
  const options = {
    kms,
    guard,
    guarded,
    keys: await clusterKeys(machine),
    ownRoutes: joinRoutes({ ...host, kv, authorities, peerUrl, readSettings, logger }),
    listMasters: () => listMasters(kv, record, { timeoutMs: STATUS_LIMITS.listMastersMs }).catch(() => undefined),
    archive: archiveSettings(given, host.environment),
    takePort: portTakerOf(record, host),
    // While etcd is the store, a renewal reveals a kube-apiserver that is not adopted yet.
    keepsIdentityLease: () => {
      const { adoption, kubeadm } = readRecord(machine) ?? record;
      return adoption === undefined ? kubeadm === undefined : !isOnEtcd(adoption);
    },
    wrapAudit: withoutNodeTokens,
    onControllersExit: (reason: string) => report({ type: 'controllersExited', reason }),
  };
  const server = await components.start(
    () => process.start({ ...settings, serviceAccountKeys }, options),
    (running) => running.close(),
  );
  report({ type: 'listening', port: Number(new URL(server.url).port || 443), digest: digestOf(authorities) });
  const ready = server.ready.then(() => report({ type: 'ready' }));
  // Without its KMS, the server may never complete its start. The change that gives that KMS up must not wait for it.
  await Promise.race([ready, kms.failed]);
  void reconcilers.start(healthReconciler(server, { reconcilers, report }));
  await ready;
  if (!isPrimary(assignment.worker)) return;
  let { audit } = server;
  components.defer(() => {
    audit = undefined;
  });
  components.add(() => server.followSigned((pem) => guard.noteSigned(pem)));
  void reconcilers.start(
    {
      name: 'audit',
      inputs: { everyMs: RECONCILER_LIMITS.tickMs },
      reconcile: () => storeSpooled({ machine, record }, kv),
    },
    {
      name: 'audit-log',
      inputs: { records: [RECORDS.audit] },
      reconcile: async () => (await recordQueued({ machine, record }, kv, () => audit)) && AGAIN,
    },
    upgradeReconciler({ machine, kv, logger }),
    kms.cleaner,
  );
}

/** Runs the checks of /readyz directly, because the master's own credentials may be what a change has broken. */
function healthReconciler(
  server: StartedServer,
  { reconcilers, report }: Pick<ServingProcess, 'report'> & { readonly reconcilers: Reconcilers },
): Reconciler {
  const reconcile = async (): Promise<unknown> => {
    const problem = (await server.findProblem())?.slice(0, RECONCILER_LIMITS.errorChars);
    report({ type: 'health', problem, reconcilers: reconcilers.status() });
    return problem !== undefined && AGAIN;
  };
  return { name: 'readiness', inputs: { everyMs: ROLLOUT_LIMITS.probeMs }, reconcile };
}
