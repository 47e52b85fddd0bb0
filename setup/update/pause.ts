import { createFailure } from '../../config/usage-error.ts';
import { waitFor } from '../../server/host/wait.ts';
import { PAUSE_PATH, type PauseReport } from '../../server/master/membership/protocol.ts';
import { CONTROLLERS_PAUSE } from '../../server/master/recovery/pause.ts';
import { onStore } from '../../server/master/state/store-client.ts';
import { MASTER } from '../join-commands.ts';
import type { Role } from '../model.ts';
import { connectAsKubelet, type NodeApi } from '../node-api.ts';
import { MASTER_RETRIES } from '../wait.ts';

/** Reports whether the controllers are paused, so that nothing would replace an evicted Pod. Errors: ExitError. */
export const readPause = (role: Role): Promise<boolean> =>
  waitFor(MASTER_RETRIES, role === 'master' ? readStore : () => askMaster(connectAsKubelet()));

const readStore = (): Promise<boolean> =>
  onStore(MASTER, 'cannot read the store', async (kv) => (await CONTROLLERS_PAUSE.read(kv)).revision > 0);

/** Asks a master whether the controllers are paused. Errors: ExitError if it does not say; NoResponse. */
export async function askMaster(api: Pick<NodeApi, 'send'>): Promise<boolean> {
  const { status, body } = await api.send('GET', PAUSE_PATH);
  if (status !== 200) throw createFailure(`GET ${PAUSE_PATH} failed with status ${status}`);
  return (body as PauseReport).isPaused;
}
