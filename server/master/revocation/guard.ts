import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import type { CertificateGuard } from '../../../apiserver/http/guarded-sockets.ts';
import { BoundedMap } from '../../../base/bounded-map.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Logger } from '../../../io/interfaces.ts';
import { isSignedWithin } from '../../../pki/verify.ts';
import type { Task } from '../reconciler/reconciler.ts';
import { readTextIfAny, writeChecked } from '../state/checked-files.ts';
import {
  type ClientCertificate,
  describeCertificate,
  idOf,
  indexRevocations,
  missingFrom,
  parseRevokedFile,
  REVOKED_FILE,
  type Revocation,
} from '../state/revocations.ts';
import { REVOCATION_LIMITS as LIMITS } from './limits.ts';
import {
  peekRevision,
  pruneCertificates,
  readRevocations,
  recordCertificates,
  writeReport,
  writeRevocations,
} from './records.ts';

const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';

interface GuardedMaster {
  readonly kv: KvClient;
  readonly pki: string;
  readonly peerUrl: string;
  readonly logger: Logger;
}

/** Decides on the client certificates of a master's API server, and records them. Errors: UsageError. */
export class MasterGuard implements CertificateGuard {
  readonly #master: GuardedMaster;
  #revocations: readonly Revocation[];
  #covers: (certificate: ClientCertificate) => boolean;
  /** The revision in the store that `#revocations` include. */
  #revision: number | undefined;
  #saved: readonly Revocation[] | undefined;
  #reported = '';
  #rounds = 0;
  readonly #recorded = new BoundedMap<boolean>(LIMITS.recordedBytes);
  readonly #pending: ClientCertificate[] = [];

  constructor(master: GuardedMaster) {
    this.#master = master;
    this.#revocations = parseRevokedFile(readTextIfAny(join(master.pki, REVOKED_FILE)));
    this.#covers = indexRevocations(this.#revocations);
  }

  admit(der: Uint8Array): () => boolean {
    const certificate = describeCertificate(new X509Certificate(der));
    this.#note(certificate);
    return () => this.#covers(certificate);
  }

  /** Called with the certificate of each signed request. Its text comes from any signer. */
  noteSigned(pem: string): void {
    if (!isSignedWithin(pem, readTextIfAny(join(this.#master.pki, 'ca.crt')) ?? '')) return;
    const certificate = new X509Certificate(pem);
    if (certificate.keyUsage?.includes(CLIENT_AUTH)) this.#note(describeCertificate(certificate));
  }

  /** Returns the periodic work. `dropRevoked` closes the connections of revoked certificates. */
  tasks(dropRevoked: () => void): readonly Task[] {
    return [
      { failure: 'cannot follow the revoked certificates', run: () => this.#follow(dropRevoked) },
      { failure: 'cannot save the revoked certificates', run: () => this.#save() },
      { failure: 'cannot record client certificates', run: () => this.#record() },
    ];
  }

  #note(certificate: ClientCertificate): void {
    const id = idOf(certificate);
    const isFull = this.#pending.length * LIMITS.certificateBytes >= LIMITS.pendingBytes;
    if (isFull || this.#recorded.get(id) || JSON.stringify(certificate).length > LIMITS.certificateBytes) return;
    this.#recorded.set(id, true);
    this.#pending.push(certificate);
  }

  async #follow(dropRevoked: () => void): Promise<void> {
    const { kv, pki, peerUrl } = this.#master;
    const isChanged = this.#revision === undefined || this.#revision !== (await peekRevision(kv));
    if (isChanged) await this.#merge(dropRevoked);
    const admin = describeCertificate(new X509Certificate(readTextIfAny(join(pki, 'admin.crt')) ?? ''));
    const report = { revision: this.#revision ?? 0, admin };
    if (JSON.stringify(report) !== this.#reported) await writeReport(kv, peerUrl, report);
    this.#reported = JSON.stringify(report);
  }

  /** Writes the file. As a task of its own, it does not depend on the report, nor the report on the disk. */
  async #save(): Promise<void> {
    const revocations = this.#revocations;
    const isDue = ++this.#rounds % LIMITS.fileRounds === 0 || revocations !== this.#saved;
    if (isDue && revocations.length > 0) await writeChecked(join(this.#master.pki, REVOKED_FILE), { revocations });
    this.#saved = revocations;
  }

  /** Enforces the store's revocations and its own, and gives the store those that a restore has lost. */
  async #merge(dropRevoked: () => void): Promise<void> {
    const { kv, logger } = this.#master;
    const { revocations: stored, revision } = await readRevocations(kv);
    const lost = missingFrom(stored, this.#revocations, Date.now());
    this.#revocations = [...stored, ...lost];
    this.#covers = indexRevocations(this.#revocations);
    dropRevoked();
    this.#revision =
      lost.length === 0 ? revision : await writeRevocations(kv, { revocations: this.#revocations, revision });
    if (lost.length > 0) logger.info({ revocations: lost.length }, 'restored revocations that the store lacked');
  }

  async #record(): Promise<void> {
    const { kv, logger } = this.#master;
    if (this.#rounds % LIMITS.pruneRounds === 1) await pruneCertificates(kv, Date.now());
    const batch = this.#pending.slice(0, LIMITS.recordsPerRound);
    if (batch.length > 0 && !(await recordCertificates(kv, batch)))
      logger.warn({ limit: LIMITS.certificates }, 'the list of client certificates is full');
    this.#pending.splice(0, batch.length);
  }
}
