import { createFailure } from '../../../config/usage-error.ts';
import { waitFor } from '../../host/wait.ts';
import { PAUSE_PATH, type PauseReport } from '../../master/membership/protocol.ts';
import { CONTROLLERS_PAUSE } from '../../master/recovery/pause.ts';
import { onStore } from '../../master/state/store-client.ts';
import { MASTER } from '../join-commands.ts';
import type { Role } from '../model.ts';
import { connectAsKubelet } from '../node-api.ts';
import { MASTER_RETRIES } from '../wait.ts';

/** The statuses with which a master rejects `PAUSE_PATH` if it does not serve it, as in release 0.6.0. */
const UNKNOWN_PATH = [403, 404];

/** Reports whether the controllers are paused, so that nothing would replace an evicted Pod. Errors: ExitError. */
export const readPause = (role: Role): Promise<boolean> =>
  waitFor(MASTER_RETRIES, role === 'master' ? readStore : askMaster);

const readStore = (): Promise<boolean> =>
  onStore(MASTER, 'cannot read the store', async (kv) => (await CONTROLLERS_PAUSE.read(kv)).revision > 0);

async function askMaster(): Promise<boolean> {
  const { status, body } = await connectAsKubelet().send('GET', PAUSE_PATH);
  if (status === 200) return (body as PauseReport).isPaused;
  if (UNKNOWN_PATH.includes(status)) return false;
  throw createFailure(`GET ${PAUSE_PATH} failed with status ${status}`);
}
