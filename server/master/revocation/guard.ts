import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isPrimary, type WorkerSlot } from '../../../apiserver/composition/worker.ts';
import type { CertificateFields } from '../../../apiserver/http/client-certificate.ts';
import type { CertificateGuard } from '../../../apiserver/http/guarded-sockets.ts';
import { assert } from '../../../base/assert.ts';
import { BoundedMap } from '../../../base/bounded-map.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Logger } from '../../../io/interfaces.ts';
import { isSignedWithin } from '../../../pki/verify.ts';
import type { Reconciler } from '../reconciler/reconciler.ts';
import { readTextIfAny, writeChecked } from '../state/checked-files.ts';
import type { MasterMachine } from '../state/directory.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import {
  type ClientCertificate,
  describeCertificate,
  describeFields,
  idOf,
  indexRevocations,
  missingFrom,
  parseRevokedFile,
  REVOCATION_REPORTS,
  REVOCATIONS,
  REVOKED_FILE,
  type Revocation,
} from '../state/revocations.ts';
import { commit, fetchRecords, unchangedSince } from '../state/store.ts';
import { REVOCATION_LIMITS as LIMITS } from './limits.ts';
import { pruneCertificates, recordCertificates } from './records.ts';

const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';

/** The revisions of the revocations that the workers of an API server enforce. */
export interface SharedEnforcement extends WorkerSlot {
  enforcedRevision: number;
  /** The oldest among the other workers. */
  readonly enforcedByOthers: number;
}

interface GuardedMaster {
  readonly workers?: SharedEnforcement | undefined;
  readonly kv: KvClient;
  readonly machine: MasterMachine;
  readonly peerUrl: string;
  readonly logger: Logger;
}

/** Decides on the client certificates of a master's API server, and records them. Errors: UsageError. */
export class MasterGuard implements CertificateGuard {
  readonly #master: GuardedMaster;
  #revocations: readonly Revocation[];
  #covers: (certificate: ClientCertificate) => boolean;
  /** The revision in the store that `#revocations` include. */
  #revision = -1;
  readonly #recorded = new BoundedMap<boolean>(LIMITS.recordedBytes);
  readonly #pending: ClientCertificate[] = [];

  constructor(master: GuardedMaster) {
    this.#master = master;
    this.#revocations = parseRevokedFile(this.#read(REVOKED_FILE));
    this.#covers = indexRevocations(this.#revocations);
  }

  admit(fields: CertificateFields): () => boolean {
    const certificate = describeFields(fields);
    this.#note(certificate);
    return () => this.#covers(certificate);
  }

  /** Called with the certificate of each signed request. Its text comes from any signer. */
  noteSigned(pem: string): void {
    if (!isSignedWithin(pem, this.#read('ca.crt'))) return;
    const certificate = new X509Certificate(pem);
    if (certificate.keyUsage?.includes(CLIENT_AUTH)) this.#note(describeCertificate(certificate));
  }

  /**
   * Returns the reconcilers that enforce revocations and record certificates. `dropRevoked` closes the connections of
   * revoked certificates. The file and the report do not depend on each other.
   */
  reconcilers(dropRevoked: () => void): readonly Reconciler[] {
    const { kv, machine, workers } = this.#master;
    const ofEachWorker: readonly Reconciler[] = [
      {
        name: 'revocations',
        inputs: { records: [REVOCATIONS], local: () => [this.#read('admin.crt'), workers?.enforcedByOthers] },
        reconcile: () => this.#follow(dropRevoked),
      },
      { name: 'client-certificates', inputs: { local: () => this.#pending[0] }, reconcile: () => this.#record() },
    ];
    if (!isPrimary(workers)) return ofEachWorker;
    return [
      ...ofEachWorker,
      {
        name: 'revocations-file',
        inputs: { local: () => this.#revocations.length, everyMs: MASTER_LIMITS.fileCheckMs },
        reconcile: () => this.#save(),
      },
      {
        name: 'expired-certificates',
        inputs: { everyMs: LIMITS.pruneMs },
        reconcile: () => pruneCertificates(kv, machine.clock.wallMs()),
      },
    ];
  }

  #read(name: string): string {
    const { pki, files } = this.#master.machine;
    return readTextIfAny(join(pki, name), files) ?? '';
  }

  #note(certificate: ClientCertificate): void {
    const id = idOf(certificate);
    const isFull = this.#pending.length * LIMITS.certificateBytes >= LIMITS.pendingBytes;
    if (isFull || this.#recorded.get(id) || JSON.stringify(certificate).length > LIMITS.certificateBytes) return;
    this.#recorded.set(id, true);
    this.#pending.push(certificate);
  }

  async #follow(dropRevoked: () => void): Promise<void> {
    const { kv, peerUrl, workers } = this.#master;
    const seen = await fetchRecords(kv, [{ key: REVOCATIONS.key, keysOnly: true }, REVOCATION_REPORTS], {
      serializable: true,
    });
    if (this.#revision !== REVOCATIONS.revisionIn(seen)) await this.#merge(dropRevoked);
    assert(this.#revision >= 0, 'a master reports only revocations that it enforces');
    if (workers !== undefined) {
      workers.enforcedRevision = this.#revision;
      if (!isPrimary(workers) || workers.enforcedByOthers < this.#revision) return;
    }
    const report = {
      revision: this.#revision,
      admin: describeCertificate(new X509Certificate(this.#read('admin.crt'))),
    };
    if (!isDeepStrictEqual(report, REVOCATION_REPORTS.in(seen, peerUrl)))
      await commit(kv, [REVOCATION_REPORTS.put(report, peerUrl)]);
  }

  async #save(): Promise<void> {
    const revocations = this.#revocations;
    const { pki, disk } = this.#master.machine;
    if (revocations.length > 0) await writeChecked(join(pki, REVOKED_FILE), { revocations }, disk);
  }

  /** Enforces the store's revocations and its own, and gives the store those that a restore has lost. */
  async #merge(dropRevoked: () => void): Promise<void> {
    const { kv, logger, machine } = this.#master;
    const { value: stored = [], revision } = await REVOCATIONS.read(kv);
    const enforced = this.#revocations;
    const nowMs = machine.clock.wallMs();
    const lost = missingFrom(stored, enforced, nowMs);
    this.#revocations = [...stored, ...lost];
    assert(missingFrom(this.#revocations, enforced, nowMs).length === 0, 'a revocation ends only by expiring');
    this.#covers = indexRevocations(this.#revocations);
    dropRevoked();
    if (
      lost.length > 0 &&
      (await commit(kv, [REVOCATIONS.put(this.#revocations)], { when: [unchangedSince(REVOCATIONS.key, revision)] }))
    )
      logger.info({ revocations: lost.length }, 'restored revocations that the store lacked');
    this.#revision = revision;
  }

  async #record(): Promise<void> {
    const { kv, logger } = this.#master;
    const batch = this.#pending.slice(0, LIMITS.recordsPerRound);
    if (batch.length > 0 && !(await recordCertificates(kv, batch)))
      logger.warn({ limit: LIMITS.certificates }, 'the list of client certificates is full');
    assert(
      batch.every((each, i) => each === this.#pending[i]),
      'only recorded certificates leave the queue',
    );
    this.#pending.splice(0, batch.length);
  }
}
