/** Lets one master restart at a time, and only while the others can serve. */

import type { KvClient } from '../../etcd-client/kv-client.ts';
import { CALL } from '../../server/host/limits.ts';
import { pending, waitFor } from '../../server/host/wait.ts';
import { tryJoinLock } from '../../server/master/rollout/lock.ts';
import { adminAccess } from '../../server/master/state/admin-api.ts';
import { requireRecord } from '../../server/master/state/directory.ts';
import { MASTER_REQUEST } from '../../server/master/state/limits.ts';
import { memberResponds, onStore } from '../../server/master/state/store-client.ts';
import { MASTER } from '../join-commands.ts';
import type { Print, Update } from '../model.ts';
import { query } from '../program.ts';
import { apiUrlsOf } from '../survey.ts';
import { printedWait } from '../wait.ts';

const ADVICE = 'see sudo keelson status, or accept an outage with --wait-for-masters=false';

/** Runs `work` under the masters' lock, which joins and rollouts take too. Errors: ExitError. */
export async function underLock(update: Update, print: Print, work: () => Promise<void>): Promise<void> {
  if (!(await mustWait(update))) return work();
  await onStore(MASTER, 'cannot update this master', async (kv) => {
    const lock = await waitFor(printedWait(print, update.timeoutMs, ADVICE), async () => {
      // A master that is down may need the lock to return.
      const down = await findDown(kv);
      if (down !== undefined) return pending(down);
      const taken = await tryJoinLock(kv, { type: 'update', name: requireRecord(MASTER).name }, MASTER.clock);
      return 'holder' in taken ? pending(`${taken.holder}, which is joining or restarting`) : taken;
    });
    await work().finally(() => lock.release());
  });
}

/** Waits until all other masters are ready. Errors: ExitError. */
export async function awaitMasters(update: Update, print: Print): Promise<void> {
  if (!(await mustWait(update))) return;
  await waitFor(printedWait(print, update.timeoutMs, ADVICE), async () => {
    const down = await onStore(MASTER, 'the store', findDown);
    return down && pending(down);
  });
}

/** Reports whether the API server at a URL is ready, which includes a read through its member. */
export const isApiReady = (url: string): Promise<boolean> =>
  MASTER.send(adminAccess(MASTER), { ...MASTER_REQUEST, url: `${url}/readyz` }).then(
    ({ status }) => status === 200,
    () => false,
  );

/**
 * Reports whether this master's restart must wait for the other masters. It need not if this master is down already:
 * the restart then cannot reduce the quorum, and may repair it.
 */
const mustWait = async ({ awaitsMasters }: Update): Promise<boolean> =>
  awaitsMasters &&
  ((await query('systemctl', 'is-active', 'keelson-server')).trim() === 'active' ||
    (await memberResponds(MASTER, [requireRecord(MASTER).clientUrl])));

async function findDown(kv: KvClient): Promise<string | undefined> {
  const [name] = await findUnreadyMasters(kv);
  return name === undefined ? undefined : `the master ${name}, which is not ready`;
}

/** Returns the names of the other voting masters whose API server is not ready. Errors: StoreError. */
export async function findUnreadyMasters(kv: KvClient): Promise<readonly string[]> {
  const { apiUrl, name: own } = requireRecord(MASTER);
  const { members } = await kv.memberList({ linearizable: false }, CALL);
  const unready = [];
  for (const { name, clientURLs, isLearner } of members) {
    if (name === own || isLearner) continue;
    const [, url] = apiUrlsOf({ apiUrl, others: clientURLs });
    if (url === undefined || !(await isApiReady(url))) unready.push(name);
  }
  return unready;
}
