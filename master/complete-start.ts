import { writePrivate } from '../apiserver/pki/store.ts';
import type { KvClient } from '../client/kv-client.ts';
import { auditOwn } from './audit/queue.ts';
import { prepareForNodes } from './join/node-token.ts';
import { createToken, joinCommand, tokenText } from './join/token.ts';
import { MASTER_LIMITS } from './limits.ts';
import { readAuthorities } from './pki/authorities.ts';
import { forgetRotation } from './pki/rotation.ts';
import { type Master, updateRecord } from './voter.ts';

/** Completes the founding of a cluster, and returns the text that the master is ready. Only a founder's has a token. */
export async function completeStart(master: Master, kv: KvClient): Promise<string> {
  const { paths, record } = master;
  const lines = [
    `The master ${record.name} is ready at ${record.apiUrl}.`,
    '',
    `  export KUBECONFIG=${paths.kubeconfig}`,
  ];
  if (record.state === 'founding') {
    await adoptAddress(kv, record.peerUrl);
    await forgetRotation(kv);
    // A restored cluster's webhooks may reject these objects; `keelson token create --node` tries again.
    await prepareForNodes(paths).catch((err: unknown) =>
      master.logger.warn({ err }, "cannot create kubeadm's objects"),
    );
    const caPem = readAuthorities(paths)['ca.crt'];
    const token = await createToken(kv, { caPem, nowMs: Date.now(), ttlMs: MASTER_LIMITS.tokenTtlMs });
    await auditOwn(master, { verb: 'post', path: 'tokens', details: { joins: 'master', 'token-id': token.id } });
    await writePrivate(paths.token, `${tokenText(token)}\n`);
    await updateRecord(master, { state: 'member' });
    lines.push(
      '',
      'To add a master within 24 hours, run on its machine:',
      '',
      `  ${joinCommand(record.apiUrl, token)}`,
    );
  }
  return `${lines.join('\n')}\n`;
}

/**
 * Updates the member's peer URL. A restored store has the URL given to the restore command, at which joining masters
 * cannot reach it.
 */
async function adoptAddress(kv: KvClient, peerUrl: string): Promise<void> {
  const { header, members } = await kv.memberList({ linearizable: true });
  const own = members.find(({ ID }) => ID === header?.memberId);
  if (own !== undefined && own.peerURLs.join() !== peerUrl) await kv.memberUpdate({ ID: own.ID, peerURLs: [peerUrl] });
}
