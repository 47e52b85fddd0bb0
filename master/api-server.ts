import { join } from 'node:path';
import { checkKeyPair } from '../apiserver/pki/pem.ts';
import type { ApiServer } from '../apiserver/server.ts';
import { pemBlocks } from '../base/pem.ts';
import type { KvClient } from '../client/kv-client.ts';
import type { ApiServerSettings } from '../config/apiserver/options.ts';
import { archiveSettings } from '../config/backup-options.ts';
import { readPem } from '../config/files.ts';
import { EXIT } from '../config/usage-error.ts';
import { formatAddress } from '../io/node/address.ts';
import { runApiServer } from './apiserver/run.ts';
import { withoutNodeTokens } from './audit/events.ts';
import { joinRoutes } from './join/routes.ts';
import { type Authorities, digestOf, readAuthorities, replaceAuthorities } from './pki/authorities.ts';
import { clusterKeys, writeAdminKubeconfig } from './pki/credentials.ts';
import { ensureLeaves, type Leaf } from './pki/leaves.ts';
import { reread } from './process/reread.ts';
import type { Ending } from './process/shutdown.ts';
import { type Master, updateRecord } from './voter.ts';

interface Parts {
  readonly settings: ApiServerSettings;
  readonly leaves: readonly Leaf[];
  readonly kv: KvClient;
}

/** A master's API server, which restarts within the process when the shared keys change. */
export class MasterApiServer {
  /** Resolves if a restart fails, after which the master must exit. */
  readonly ended: Promise<Ending>;
  readonly #master: Master;
  readonly #parts: Parts;
  #end: (ending: Ending) => void = () => undefined;
  #port: number;
  #digest = '';
  #running: Pick<ApiServer, 'ready' | 'audit' | 'close'> | undefined;
  #restarting: Promise<unknown> | undefined;
  #isClosed = false;

  constructor(master: Master, parts: Parts) {
    this.#master = master;
    this.#parts = parts;
    this.#port = parts.settings.port;
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
  }

  /** The digest of the shared keys in use. */
  get digest(): string {
    return this.#digest;
  }

  /** The audit log, while the server runs with one. */
  get audit(): ApiServer['audit'] {
    return this.#running?.audit;
  }

  /** Starts the server with the keys on disk, and resolves when it listens. */
  async start(): Promise<void> {
    const { paths, record, logger } = this.#master;
    const { settings, kv } = this.#parts;
    const authorities = readAuthorities(paths);
    const { peerUrl, shared } = record;
    const encrypts = settings.encryption !== undefined;
    const ownRoutes = joinRoutes({ kv, authorities, peerUrl, shared, encrypts, wallMs: Date.now, logger });
    const trusted = pemBlocks(authorities['sa.pub']).map(({ pem }) => pem);
    const serviceAccountKeys = [...trusted, ...(settings.serviceAccountKeys ?? [])];
    const { kubelets, stop } = this.#kubeletAccess();
    const archive = archiveSettings(this.#master.settings, process.env);
    const options = { keys: await clusterKeys(paths), ownRoutes, archive, wrapAudit: withoutNodeTokens };
    const server = await runApiServer(
      { ...settings, port: this.#port, serviceAccountKeys, kubelets },
      kv,
      logger,
      options,
    );
    this.#running = { ready: server.ready, audit: server.audit, close: () => server.close().finally(stop) };
    this.#digest = digestOf(authorities);
    this.#port = Number(new URL(server.url).port || 443);
    await updateRecord(this.#master, { apiUrl: `https://${formatAddress(record.address, this.#port)}` });
    await writeAdminKubeconfig(paths, this.#master.record.apiUrl);
  }

  /** Resolves when it can serve requests. */
  async ready(): Promise<void> {
    await this.#running?.ready;
  }

  /** Stores new shared keys and restarts with them. The member reloads its new files automatically. */
  async restartWith(authorities: Authorities): Promise<void> {
    if (this.#isClosed) return;
    const restart = async (): Promise<void> => {
      await replaceAuthorities(this.#master.paths, authorities);
      await ensureLeaves(this.#parts.leaves, { isForced: true });
      await this.#stop();
      await this.start();
    };
    this.#restarting = restart().catch((error: unknown) =>
      this.#end({ code: EXIT.failure, reason: `cannot use the rotated keys: ${String(error)}` }),
    );
    await this.#restarting;
    await this.ready();
  }

  /** Drains and stops the server. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#restarting;
    await this.#stop();
  }

  async #stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    await running?.close();
  }

  /** The API server reads the returned object for each connection, so it uses a renewed certificate. */
  #kubeletAccess(): { readonly kubelets: ApiServerSettings['kubelets']; readonly stop: () => void } {
    const { paths, logger } = this.#master;
    const given = this.#parts.settings.kubelets;
    if (given.cert !== undefined) return { kubelets: given, stop: () => undefined };
    const read = (): { readonly cert: string; readonly key: string } => {
      const file = (name: string): string => readPem(join(paths.pki, name), '--data-dir');
      const [cert, key] = [file('kubelet-client.crt'), file('kubelet-client.key')];
      checkKeyPair({ certificatePem: cert, keyPem: key }, 'kubelet-client.crt and kubelet-client.key');
      return { cert, key };
    };
    const kubelets = { ...given, ...read() };
    const stop = reread(read, (changed) => Object.assign(kubelets, changed), {
      logger,
      what: 'certificates for kubelets',
    });
    return { kubelets, stop };
  }
}
