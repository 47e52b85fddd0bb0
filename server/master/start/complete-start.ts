import { shell } from '../../../base/shell-word.ts';
import { isLoopback } from '../../../config/member/exposure.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { storeRetries, waitFor } from '../../host/wait.ts';
import { prepareForNodes } from '../membership/node-token.ts';
import { type PresharedToken, registerToken } from '../membership/preshared-token.ts';
import { auditOwn } from '../state/audit/queue.ts';
import { writeText } from '../state/checked-files.ts';
import { givenAddress } from '../state/derived-settings.ts';
import { restoreRequestOf } from '../state/directory.ts';
import { familyMismatch } from '../state/ip-families.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { type Master, updateRecord } from '../state/master.ts';
import { createToken, joinCommand, NEVER_MS, tokenText } from '../state/token.ts';
import { adoptPeerUrl, publishMove } from './move.ts';

/** Completes a founding or a move, and returns the text that the master is ready. */
export async function completeStart(
  master: Master,
  kv: KvClient,
  { preshared, exits }: { readonly preshared: PresharedToken | undefined; readonly exits: boolean },
): Promise<string> {
  const { machine, record, settings, logger } = master;
  const warn = (message: string) => (err: unknown) => logger.warn({ err }, message);
  const paragraphs = [
    `The master ${record.name} is ready at ${record.apiUrl}.`,
    exits ? 'It stops now, so that a service can take over.' : `  ${shell`export KUBECONFIG=${machine.kubeconfig}`}`,
  ];
  const hasChosenAddress = record.state === 'founding' && givenAddress(settings) === undefined;
  if (hasChosenAddress && isLoopback(record.address))
    paragraphs.push('Only this machine reaches that address. To change it, start again with --advertise-address.');
  // A restored store has the URL that was given to the restore command.
  if (record.state === 'founding' || record.move !== undefined)
    await adoptPeerUrl({ cluster: kv, clock: machine.clock }, record.peerUrl);
  if (record.state === 'founding' && settings.get('secrets-encryption'))
    paragraphs.push(`Secrets are encrypted, with a key in ${machine.pki}.`);
  if (record.adoption?.stage === 'following')
    paragraphs.push(
      'etcd is still the store. When all masters run Keelson, run on one of them:',
      `  ${shell`keelson adopt --finish --data-dir ${machine.root}`}`,
    );
  if (record.state === 'founding' && record.kubeadm === undefined) {
    // A restored cluster's webhooks may reject these objects; `keelson token create --node` tries again.
    await prepareForNodes(machine).catch(warn("cannot create kubeadm's objects"));
    if (preshared === undefined && !exits) paragraphs.push(...(await describeJoining(master, kv)));
  }
  if (record.state === 'founding') await updateRecord(master, { state: 'member' });
  if (machine.files.exists(restoreRequestOf(machine))) await machine.disk.remove(restoreRequestOf(machine));
  // Neither failure stops the master, which may be needed to remove the cause, such as a webhook or a full store.
  if (record.move !== undefined)
    await publishMove(machine, record).then(
      () => updateRecord(master, { move: undefined }),
      warn('cannot update the address in cluster-info; the next start tries again'),
    );
  if (preshared !== undefined)
    await registerOwnToken(master, kv, { token: preshared, renews: record.state === 'founding' }).catch(
      warn('cannot register the token; the next start tries again'),
    );
  const mismatch = familyMismatch(settings, record);
  if (mismatch !== undefined) logger.warn({}, mismatch);
  return paragraphs.join('\n\n');
}

async function describeJoining(master: Master, kv: KvClient): Promise<readonly string[]> {
  const { machine, record } = master;
  const caPem = readAuthorities(machine)['ca.crt'];
  const token = await createToken(kv, machine, { caPem, ttlMs: MASTER_LIMITS.tokenTtlMs });
  await auditToken(master, token.id);
  await writeText(machine.token, `${tokenText(token)}\n`, machine.disk);
  if (machine.isTerminal)
    return ['To add a master within 24 hours, run on its machine:', `  ${joinCommand(record.apiUrl, token)}`];
  return [
    `To add a master within 24 hours, copy ${machine.token} to its machine, and run there:`,
    `  ${shell`keelson server --join ${record.apiUrl} --token-file ${machine.token}`}`,
  ];
}

async function registerOwnToken(
  master: Master,
  kv: KvClient,
  { token, renews }: { readonly token: PresharedToken; readonly renews: boolean },
): Promise<void> {
  const sealKey = readAuthorities(master.machine)['seal.key'];
  const { clock } = master.machine;
  const isLasting = master.settings.get('token-never-expires');
  const expiresMs = isLasting ? NEVER_MS : Math.floor(clock.wallMs()) + MASTER_LIMITS.tokenTtlMs;
  const outcome = await waitFor(storeRetries(clock), () => registerToken(kv, { token, sealKey, expiresMs, renews }));
  if (outcome === 'added') await auditToken(master, token.id);
  if (outcome !== 'deleted') return;
  const remedy = 'before another one joins, replace it with one from keelson token generate';
  master.logger.warn(
    { tokenId: token.id },
    `the configured token has expired or was deleted, and admits no master; ${remedy}`,
  );
}

const auditToken = (master: Master, id: string): Promise<void> =>
  auditOwn(master, { verb: 'post', path: 'tokens', details: { joins: 'master', 'token-id': id } });
