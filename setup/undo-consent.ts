import { requireConsent } from '../config/consent.ts';
import { readPodsOn } from '../server/check/survey.ts';
import { CALL } from '../server/host/limits.ts';
import { requireRecord } from '../server/master/state/directory.ts';
import { onStore } from '../server/master/state/store-client.ts';
import { MASTER } from './join-commands.ts';
import { consentOf, findPodLosses } from './losses.ts';
import type { Choices, Facts } from './model.ts';
import { connectAsKubelet } from './node-api.ts';
import { findUnreadyMasters, isApiReady } from './update/restart-lock.ts';

/** The flags of `keelson setup undo`. */
export interface UndoRequest {
  readonly isDryRun: boolean;
  readonly allowsDataLoss: boolean;
  readonly allowsLockout: boolean;
}

/** Returns if the undo loses nothing, or the user accepts the loss. Errors: ExitError. */
export async function requireUndoConsent({ name, role }: Choices, facts: Facts, request: UndoRequest): Promise<void> {
  if (facts.isNode)
    await requireConsent(consentOf('--allow-data-loss', request.allowsDataLoss, request), async () =>
      findPodLosses(await readPodsOn(connectAsKubelet().read, name)),
    );
  // A master that does not serve, such as a removed one, takes nothing from its cluster.
  if (role === 'master' && facts.master === 'member' && (await isApiReady(requireRecord(MASTER).apiUrl)))
    await requireConsent(consentOf('--allow-lockout', request.allowsLockout, request), () => findLockout(facts));
}

const findLockout = ({ isNode }: Facts): Promise<readonly string[]> =>
  onStore(MASTER, 'cannot read the store', async (kv) => {
    const { members } = await kv.memberList({ linearizable: false }, CALL);
    const voters = members.filter(({ isLearner }) => !isLearner).length;
    // The first master's setup has failed, and its cluster has no users yet.
    if (voters === 1 && !isNode) return [];
    const remaining = voters - 1 - (await findUnreadyMasters(kv)).length;
    return remaining > voters / 2 ? [] : ['the API would stop for all users and nodes, because it needs this master'];
  });
