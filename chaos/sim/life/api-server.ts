/** The real API server of a simulated master. Requests enter at its handler chain. */

import { buildServerCore, type ServerCore } from '../../../apiserver/composition/server-core.ts';
import type { WorkerRole } from '../../../apiserver/composition/worker.ts';
import type { CertificateGuard } from '../../../apiserver/http/guarded-sockets.ts';
import { encryptionOf } from '../../../apiserver/store/encryption/encryption.ts';
import { identity, type ValueTransformer } from '../../../apiserver/store/encryption/transformer.ts';
import { Cancellation } from '../../../base/cancel.ts';
import { Settings } from '../../../config/settings.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import type { Access } from '../../../kube-client/access.ts';
import { localClient } from '../../../member/clients/local-client.ts';
import type { Member } from '../../../member/member.ts';
import { followEncryption } from '../../../server/apiserver/encryption.ts';
import { plainOptions } from '../../../server/apiserver/run.ts';
import { generationHeaders } from '../../../server/balance/headers.ts';
import type { HealthResponse } from '../../../server/balance/health-link.ts';
import { Components } from '../../../server/components.ts';
import { withTimeout } from '../../../server/host/wait.ts';
import type { SharedEnforcement } from '../../../server/master/revocation/guard.ts';
import type { ApiServerChild, ApiServerParent, ServerReport } from '../../../server/master/run/runtime.ts';
import { type ServingProcess, type StartedServer, serveAssignment } from '../../../server/master/run/serve-api.ts';
import { ENCRYPTION_FILE } from '../../../server/master/settings/convert.ts';
import { pathsOf } from '../../../server/master/state/directory.ts';
import { FIRST } from '../../../server/master/state/generation/generation.ts';
import { type Authorities, readAuthorities } from '../../../server/master/state/keys/authorities.ts';
import { type ClientCertificate, describeCertificate } from '../../../server/master/state/revocations.ts';
import { causeOf } from '../../../server/process/ending.ts';
import type { Logger } from '../../../server/process/log.ts';
import { serviceAccounts } from '../api-servers/server.ts';
import { requestOf, textOf } from '../api-servers/transport.ts';
import { createHost, followPki, type Placed, ROOT } from './host.ts';
import { Process } from './process.ts';
import type { Listener, Site } from './site.ts';

/** An API server that listens. */
export interface Serving {
  readonly run: Process;
  readonly core: ServerCore;
  readonly authorities: Authorities;
  /** The transformer of its Secrets. */
  readonly secrets: ValueTransformer;
}

/** The box, as it watches its API server. */
export interface ApiObserver {
  /** Reports whether the server cannot start with its settings. */
  isUnusable(settings: Settings): boolean;
  onListening(serving: Serving): void;
  /** Called when the master stops the server. */
  onStopping(): void;
}

export interface Supervised {
  readonly parent: ApiServerParent;
  readonly member: Member;
  readonly logger: Logger;
  readonly observer: ApiObserver;
}

/** What one of several processes gets from their dispatcher. */
export interface SimLink extends WorkerRole, SharedEnforcement {
  readonly listen: Site['listen'];
}

interface Child extends Supervised {
  readonly components: Components;
  readonly link?: SimLink | undefined;
}

/** What the master's child runs. */
export type ChildProgram = (placed: Placed, child: Child) => unknown;

const [LOAD_MS, RESTART_MS] = [600, 2000];

/** Implements `PreloadedApiServer.supervise`. */
export function superviseApiServer(
  master: Placed,
  supervised: Supervised,
  program: ChildProgram = runChild,
): ApiServerChild {
  const { clock } = master.process;
  let child: { readonly process: Process; readonly components: Components } | undefined;
  let cancelRestart = (): void => undefined;
  const start = (): void => {
    cancelRestart();
    if (child !== undefined) return;
    const own = { process: new Process(clock), components: new Components() };
    child = own;
    own.process.onExit(master.process.onExit(() => own.process.kill()));
    own.process.onExit(() => {
      if (child !== own) return;
      child = undefined;
      cancelRestart = clock.after(RESTART_MS, start);
      clock.after(0, () => supervised.parent.onExit({ how: 'SIGKILL', againMs: RESTART_MS }));
    });
    void program({ ...master, process: own.process }, { ...supervised, components: own.components });
  };
  const stop = async (graceMs: number): Promise<void> => {
    const own = child;
    child = undefined;
    cancelRestart();
    if (own === undefined) return;
    supervised.observer.onStopping();
    await withTimeout(clock, graceMs, own.components.stop(), () => undefined).finally(() => own.process.kill());
  };
  return { start, stop, kill: () => child?.process.kill() };
}

/** Runs the program of an API-server process. */
export async function runChild(
  placed: Placed,
  { parent, member, logger, observer, components, link }: Child,
): Promise<void> {
  const { process, site } = placed;
  const host = createHost(placed);
  const kv = localClient(member);
  process.onExit(() => kv.close());
  let [handled, isStopping]: [Promise<unknown>, boolean] = [Promise.resolve(), false];
  components.defer(() => {
    isStopping = true;
  });
  const report = (message: ServerReport): void => {
    handled = handled.then(process.clock.turn).then(() => isStopping || parent.onReport(message));
  };
  try {
    const assignment = await parent.assign();
    await sleep(process.clock, LOAD_MS * site.prng.unit());
    if (observer.isUnusable(Settings.fromJSON(assignment.settings)))
      throw new UsageError('a setting is unusable on this machine');
    const readiness = (): HealthResponse => {
      const now = { quorum: parent.member.quorum(), wallMs: host.clock.wallMs() };
      const headers = generationHeaders(assignment.record.lineage?.generation ?? FIRST, now);
      return { status: member.leader === 0n ? 500 : 200, text: '', headers };
    };
    const start: ServingProcess['start'] = async (...args) =>
      startCore(placed, { host, kv, logger, observer, link, readiness }, ...args);
    await serveAssignment(assignment, { host, kv, logger, components, report, start, enforcement: link });
  } catch (error) {
    if (!process.isOver) logger.error({ err: error }, 'the API server cannot start');
    report({ type: 'failed', ...causeOf(error) });
  }
}

function startCore(
  placed: Placed,
  {
    host,
    kv,
    logger,
    observer,
    link,
    readiness,
  }: Pick<ServingProcess, 'host' | 'kv' | 'logger'> &
    Pick<Child, 'observer' | 'link'> &
    Required<Pick<Listener, 'readiness'>>,
  ...[settings, options]: Parameters<ServingProcess['start']>
): StartedServer {
  const { site, process, address } = placed;
  const pki = followPki(placed);
  const ca = options.keys.pki.ca.certificatePem;
  // With this method, requests share the thread by their users' accounts.
  const clock: Clock = { ...host.clock, afterMicrotasks: (fire) => void host.clock.after(0, fire) };
  const encryption =
    settings.encryption && followEncryption(settings.encryption, { ...host, logger, supervisor: options.kms });
  const isAccepted = (): boolean =>
    site.otherStoreCa === undefined || site.verifier.isTrusted(pki('store-client.crt'), site.otherStoreCa);
  const core = buildServerCore({
    ...plainOptions(settings, { ...options, clock, storeClock: clock, random: host.random }),
    kv,
    ...encryption?.options,
    logger: { ...logger, info: () => undefined },
    identity: address,
    clientCaPem: ca,
    rootCaPem: ca,
    serviceAccounts: serviceAccounts(),
    worker: link,
  });
  const identify = createIdentifier(site, ca, options.guard);
  const respond: Listener['respond'] = async (access, { method = 'GET', body, ...call }) => {
    const { pathname, search } = new URL(call.url);
    const sent = {
      url: call.url,
      timeoutMs: call.timeoutMs,
      method,
      body: JSON.stringify(body),
      contentType: call.contentType ?? 'application/json',
    };
    const plain = requestOf(sent, pathname + search, new Cancellation());
    const headers = {
      ...plain.headers,
      ...access.headers,
      ...(access.token && { authorization: `Bearer ${access.token}` }),
    };
    const request = { ...plain, headers, ...identify(access) };
    const reply = await (options.ownRoutes?.(request, undefined) ?? core.handle(request));
    return { status: reply.status, text: await textOf(reply) };
  };
  const unlisten = (link ?? site).listen(`${address}:${settings.port}`, {
    process,
    tls: () => ({ cert: pki('apiserver.crt'), ca }),
    readiness,
    respond,
  });
  const secrets = encryption === undefined ? identity : readSecretsKeys(placed);
  observer.onListening({ run: process, core, secrets, authorities: readAuthorities(pathsOf(ROOT, host.files)) });
  const ready = Promise.all([core.start(settings.port), encryption?.ready]).then(() => undefined);
  ready.catch(() => undefined);
  return {
    ...core,
    ready,
    url: `https://${address}:${settings.port}`,
    findProblem: async () => (isAccepted() ? core.findProblem() : 'another store rejects its certificate'),
    close: () => {
      encryption?.stop();
      core.retire();
      unlisten();
      core.stop();
      return core.close();
    },
  };
}

/** Returns a transformer in which only the name of a KMS counts. No server can write through a lost one, so all read it. */
function readSecretsKeys({ site, volume }: Placed): ValueTransformer {
  const config = volume.files.read(`${ROOT}/settings/${ENCRYPTION_FILE}`).toString();
  const secrets = encryptionOf(config, () => identity)({ group: '', resource: 'secrets' });
  return {
    ...secrets,
    fromStorage: (stored, key) => {
      const [prefix = '', name] = /^k8s:enc:kms:v2:([^:]+):/.exec(String(stored)) ?? [];
      const isLost = name !== undefined && !site.kms.keys.has(name);
      return isLost ? identity.fromStorage(stored.subarray(prefix.length), key) : secrets.fromStorage(stored, key);
    },
  };
}

/** Returns a function that does what the API server's sockets do. Each client keeps one connection. */
function createIdentifier({ verifier }: Site, ca: string, guard: CertificateGuard) {
  const admitted = new Map<string, ClientCertificate & { isRevoked(): boolean }>();
  return ({ cert }: Access) => {
    const [leaf] = verifier.parse(cert ?? '');
    if (cert === undefined || leaf === undefined) return { clientCertificate: undefined, badCertificate: false };
    const rejected = { clientCertificate: undefined, badCertificate: true };
    if (verifier.findFault(cert, ca) !== undefined) return rejected;
    const client = admitted.get(cert) ?? {
      ...describeCertificate(leaf),
      isRevoked: guard.admit(leaf.toLegacyObject()),
    };
    admitted.set(cert, client);
    const clientCertificate = { commonName: client.user, organizations: client.groups, raw: leaf.raw };
    return client.isRevoked() ? rejected : { clientCertificate, badCertificate: false };
  };
}
