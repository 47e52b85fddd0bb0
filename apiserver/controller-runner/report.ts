import { utf8Text } from '../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import { decodeKeyValue } from '../../proto/gen/etcd.ts';
import { pagesUnder } from '../store/pages.ts';
import { rangeOf } from '../store/range-request.ts';
import type { Report } from '../store/server-report.ts';
import { type Candidate, leaderKey, parseLeader } from './leadership.ts';
import { readPause } from './operator-pause.ts';
import type { Pause } from './pauses.ts';

const REPORTS = '/keelson-controllers/';
const PAUSES = '/keelson-controller-pauses/';

/** The failures of the controllers' process since its API server started. */
export interface ControllerFailures {
  readonly restarts: number;
  readonly lastFailure: string;
  readonly lastFailureAtMs: number;
  /** Whether the process keeps failing, so that the server leaves the leadership to others. */
  readonly isFailing: boolean;
  /** `object` is like `deployments default/web`. */
  readonly skipped: readonly { readonly controller: string; readonly object: string }[];
}

export interface ControllersReport extends Candidate, ControllerFailures {}

/** Returns a server's report, which exists from the first failure on. */
export function createControllersReport(server: Candidate, failures: () => ControllerFailures | undefined): Report {
  const text = (): string => {
    const now = failures();
    return now === undefined ? '' : JSON.stringify({ ...server, ...now } satisfies ControllersReport);
  };
  return { prefix: REPORTS, subject: 'the failures of the controllers', text };
}

/** Returns the leader's report of its pauses. */
export const createPausesReport = (pauses: () => readonly Pause[]): Report => ({
  prefix: PAUSES,
  subject: 'the pauses of the controllers',
  text: () => (pauses().length === 0 ? '' : JSON.stringify(pauses())),
});

/** Reads the controllers' leader, its pauses, and the reports of the running API servers. Errors: StoreError. */
export async function readControllers(
  kv: KvClient,
  storePrefix: string,
  call: CallOptions,
): Promise<{
  readonly leader: Candidate | undefined;
  readonly pauses: readonly Pause[];
  /** Whether the operator has paused them. */
  readonly isPaused: boolean;
  readonly reports: readonly ControllersReport[];
}> {
  const [held] = (await kv.range(rangeOf({ key: leaderKey(storePrefix) }), call)).kvs;
  const reports: ControllersReport[] = [];
  for await (const { values } of pagesUnder(kv, REPORTS, {}, call))
    for (const { value } of values) reports.push(JSON.parse(utf8Text(value)) as ControllersReport);
  const leader = held && parseLeader(decodeKeyValue(held).value);
  const paused = leader && (await kv.range(rangeOf({ key: PAUSES + leader.identity }), call)).kvs[0];
  const pauses = paused === undefined ? [] : (JSON.parse(utf8Text(decodeKeyValue(paused).value)) as Pause[]);
  return { leader, pauses, reports, isPaused: await readPause(kv, call) };
}
