import { isDeepStrictEqual } from 'node:util';
import { hasEnded, planDriver, planKubelets } from './agents.ts';
import { awaitCollection, awaitSilence, hasStrandedPods } from './heartbeats.ts';
import { RESYNC } from './normalize.ts';
import type { Pair } from './pair.ts';
import type { Side } from './side.ts';
import type { State } from './state.ts';
import { type Disturbance, patch, type Scenario, type Write } from './steps.ts';

/** Ticks without a change after which equal states are settled. Upstream batches some work for a second. */
const QUIET_TICKS = 2;
/** Unequal states are a difference after both this many ticks and this time. */
const WAIT_TICKS = 12;
const WAIT_MS = 20_000;
/** Upstream backs off for up to 40 s when the Pods of a Job are deleted before they have run. */
const JOB_WAIT_MS = 60_000;
const MAX_ROUNDS = 16;

/** The normalized objects of both clusters, and the responses to the last step. */
export interface Checkpoint {
  readonly step: number;
  readonly own: readonly string[];
  readonly real: readonly string[];
}

/** A played scenario. It ends at the first checkpoint that differs. */
export interface Outcome {
  readonly scenario: Scenario;
  readonly checkpoints: readonly Checkpoint[];
  readonly difference: Checkpoint | undefined;
}

interface Player {
  readonly side: Side;
  readonly state: State;
}

type Players = readonly [own: Player, real: Player];

/** Plays a scenario on both clusters in lockstep, and compares them after every step and every round of the agents. */
export async function play(
  pair: Pair,
  scenario: Scenario,
  { waitMs = /jobs/i.test(scenario.family) ? JOB_WAIT_MS : WAIT_MS } = {},
): Promise<Outcome> {
  const open = async (side: Side): Promise<Player> => ({ side, state: await side.open(scenario.namespace) });
  const leave = pair.outages.join();
  const players = await Promise.all([open(pair.own), open(pair.real)]);
  const checkpoints: Checkpoint[] = [];
  try {
    for (const [step, { writes, rounds }] of scenario.steps.entries()) {
      if (scenario.disturbance?.before === step) await disturb(pair, players, { ...scenario.disturbance, waitMs });
      const codes = await Promise.all(players.map((player) => send(player, writes)));
      for (let round = 0; ; round++) {
        await settle(pair, players, { waitMs });
        const [own = [], real = []] = players.map(({ state }, i) => [
          JSON.stringify({ kind: 'Responses', metadata: { name: 'step' }, codes: codes[i] }),
          ...state.snapshot(),
        ]);
        checkpoints.push({ step, own, real });
        if (!isDeepStrictEqual(own, real)) return { scenario, checkpoints, difference: { step, own, real } };
        if (round === MAX_ROUNDS) break;
        const respond = (state: State): Write[] => [
          ...planDriver(state),
          ...(round < rounds ? planKubelets(state) : []),
        ];
        const sent = await Promise.all(players.map((player) => send(player, respond(player.state))));
        if (sent.flat().length === 0) break;
      }
    }
    return { scenario, checkpoints, difference: undefined };
  } finally {
    await Promise.all(players.map(({ side, state }) => side.clear(state))).finally(leave);
  }
}

async function disturb(
  pair: Pair,
  players: Players,
  { plan, isUnattended, awaitsCollection, waitMs }: Disturbance & { readonly waitMs: number },
): Promise<void> {
  const plans = players.map(({ state }) => plan(state));
  const sendEach = (select: (batches: ReturnType<typeof plan>) => readonly Write[]): Promise<unknown> =>
    Promise.all(players.map((player, i) => send(player, select(plans[i] ?? []))));
  if (isUnattended) {
    await pair.outages.during(() => sendEach((batches) => batches.flat()));
    await converge(pair, players, waitMs);
    return;
  }
  for (const at of plans[0]?.keys() ?? []) {
    await sendEach((batches) => batches[at] ?? []);
    if (!(await converge(pair, players, waitMs))) return;
  }
  if (!awaitsCollection) return;
  await awaitCollection(players.map(({ state }) => state));
  await converge(pair, players, waitMs);
}

/** Lets the agents work until they are done and the clusters agree, on whichever way. Returns false if they never do. */
async function converge(pair: Pair, players: Players, waitMs: number): Promise<boolean> {
  const workOf = ({ state }: Player): readonly Write[] => [...planDriver(state), ...planKubelets(state)];
  const hasWork = (): boolean => players.some((player) => workOf(player).length > 0);
  for (let round = 0; round < MAX_ROUNDS; round++) {
    await settle(pair, players, { waitMs, mayDiffer: hasWork });
    if (!hasWork()) break;
    await Promise.all(players.map((player) => send(player, workOf(player))));
  }
  return agree(players);
}

const agree = ([own, real]: Players): boolean => isDeepStrictEqual(own.state.snapshot(), real.state.snapshot());

/** Returns the status codes. A write whose numbered target does not exist is left out. */
async function send({ side, state }: Player, writes: readonly Write[]): Promise<readonly number[]> {
  const codes: number[] = [];
  for (const write of writes.flatMap((one) => resolveTarget(state, one))) {
    const { status, body } = await side.write(state.namespace, write);
    if (status === 400 || status === 422) console.warn(`${state.namespace}: invalid step: ${JSON.stringify(body)}`);
    codes.push(status);
  }
  return codes;
}

function resolveTarget(state: State, write: Write): readonly Write[] {
  if (typeof write.target !== 'number') return [write];
  const objects = state.sorted(write.kind).filter((object) => write.kind !== 'pods' || !hasEnded(object));
  return objects.length === 0 ? [] : [{ ...write, target: objects[write.target % objects.length].metadata.name }];
}

async function settle(
  pair: Pair,
  players: Players,
  options: { readonly waitMs: number; readonly mayDiffer?: () => boolean },
): Promise<void> {
  const [own, real] = players;
  const countChanges = (): number => own.state.changes + real.state.changes;
  const untilMs = Date.now() + options.waitMs;
  for (let ticks = 0, quiet = 0; ticks < WAIT_TICKS || Date.now() < untilMs; ticks++) {
    const before = countChanges();
    await pair.tick();
    quiet = countChanges() === before ? quiet + 1 : 0;
    if (await awaitSilence([own.state, real.state])) return settle(pair, players, options);
    if (quiet !== QUIET_TICKS) continue;
    if (agree(players) || options.mayDiffer?.()) return;
    if (hasStrandedPods(own.state) !== hasStrandedPods(real.state)) {
      await awaitCollection([own.state, real.state]);
      return settle(pair, players, options);
    }
    await resync(real);
    quiet = 0;
  }
}

/** Upstream leaves these kinds stale after some changes, until any event or resync. Keelson gets no such help. */
async function resync(real: Player): Promise<void> {
  const change = { metadata: { annotations: { [RESYNC]: String(real.state.changes) } } };
  // On both sides, a Service keeps the Pods of a deleted node until it changes.
  const services = hasStrandedPods(real.state) ? [] : (['services'] as const);
  for (const kind of ['cronjobs', 'daemonsets', 'statefulsets', 'poddisruptionbudgets', ...services] as const)
    await send(
      real,
      real.state.list(kind).map(({ metadata }) => patch(kind, metadata.name, change)),
    );
}
