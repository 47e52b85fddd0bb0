import { assert } from '../../../base/assert.ts';
import { REGISTRATIONS } from '../../../server/master/state/registration.ts';
import { commit } from '../../../server/master/state/store.ts';
import { SETTINGS } from '../api-servers/server.ts';
import type { World } from '../world.ts';
import { RETRY_MS } from './client.ts';
import { API_PORT } from './master.ts';
import { ROLES, startMasters } from './scenario.ts';

/** The shortest wait without the report, which is the controllers' lease. Every run must be faster. */
export const WITHOUT_REPORT_MS = 6000;

/** Freezes one master, in the role that the seed selects, and checks how soon the clients continue. */
export async function runSilentMaster(world: World): Promise<void> {
  const { clock, plan } = world;
  const { clients } = await startMasters(world, { reportsSilence: true });
  await Promise.all([register(world), world.run(1000)]);
  const [role, find] = ROLES[plan.seed % ROLES.length] ?? [];
  const victim = find?.(world);
  assert(victim !== undefined, 'a master has the role');
  world.noteFault(`${victim.name}, ${role}, freezes`);
  victim.pause();
  const frozenMs = clock.nowMs();
  await world.run(plan.durationMs);
  world.isOver = true;
  const late: string[] = [];
  // The clients of leases pause for seconds, which would hide the delay.
  for (const { kind, name, successes } of clients.filter((client) => client.kind !== 'lease')) {
    const first = successes.find(({ startMs }) => startMs > frozenMs);
    // A controller's client waits this long before it looks for the reaction.
    const pauseMs = kind === 'controller' ? RETRY_MS : 0;
    const delayMs = Math.round((first?.endMs ?? Number.POSITIVE_INFINITY) - frozenMs - pauseMs);
    const text = `${kind} client ${name} continues after ${delayMs} ms`;
    world.note(() => text);
    if (delayMs >= WITHOUT_REPORT_MS) late.push(text);
  }
  world.verdicts.push(['progress', late]);
}

/** Records the address of each member's API server, as `keelson server` does. */
async function register({ leader }: World): Promise<void> {
  const kv = leader?.running?.client;
  assert(kv !== undefined, 'the store has a leader');
  const { members } = await kv.memberList({ linearizable: false });
  const puts = members.map(({ name, peerURLs: [peerUrl = ''] }) =>
    REGISTRATIONS.put({ apiUrl: `https://${name}:${API_PORT}`, storePrefix: SETTINGS.storePrefix }, peerUrl),
  );
  await commit(kv, puts);
}
