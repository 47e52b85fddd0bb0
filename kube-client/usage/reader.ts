import { printable } from '../../base/printable.ts';
import type { MasterAddress, UsageReport } from '../../base/usage-report.ts';
import type { KubeClient } from '../client.ts';
import { API_SERVERS_SLICE, type Slice, serversIn } from '../endpoint-slice.ts';
import { KUBE_CLIENT_LIMITS } from '../limits.ts';
import { StatusError } from '../status-error.ts';
import { askUsage, isReport, type UsageGap } from './ask.ts';
import { type ClusterUsage, mergeUsage } from './merge.ts';

type Api = Pick<KubeClient, 'urls' | 'sendTo'>;

/** A response, and the URL at which it was requested. */
type Answer = readonly [url: string, answer: UsageReport | UsageGap];

export interface ReaderOptions {
  /** All API servers, if the caller knows them. Default: the client's URLs lead to them. */
  readonly servers?: readonly MasterAddress[] | undefined;
  /** The timeout of each response. */
  readonly timeoutMs?: number;
}

const NO_ADDRESS: UsageGap = { state: 'unreachable', problem: 'its address is not recorded' };
const DISPLACED: UsageGap = { state: 'unreachable', problem: 'another server answers at its address' };

/**
 * Finds the API servers of a cluster and reads their usage, without needing a quorum. It remembers the servers, so it
 * continues when the one that led to them fails.
 */
export class UsageReader {
  readonly #api: Api;
  readonly #timeoutMs: number;
  /** The complete list of servers. */
  #listed: readonly MasterAddress[] | undefined;
  /** Without that list, the running servers according to the EndpointSlice. */
  #running: readonly string[] = [];
  /** Cleared when further connections to the client's URL have led to no further server. */
  #mayBeBalanced = true;

  constructor(api: Api, { servers, timeoutMs = KUBE_CLIENT_LIMITS.attemptMs }: ReaderOptions = {}) {
    this.#api = api;
    this.#timeoutMs = timeoutMs;
    this.#listed = servers ?? (api.urls.length > 1 ? api.urls.map((url) => ({ name: url, url })) : undefined);
  }

  /** Errors: StatusError if no server reports: 401, 403, 404 if they are too old, or 502. */
  async read(): Promise<ClusterUsage> {
    const answers: Answer[] = [];
    await this.#askNew(answers);
    const [entry] = this.#api.urls;
    const leadsOn = answers.some(
      ([url, answer]) => url === entry && (isReport(answer) || answer.state === 'unsupported'),
    );
    if (leadsOn && this.#listed === undefined) await this.#readSlice();
    await this.#askNew(answers);
    if (leadsOn && this.#hidesServers(answers)) await this.#probeBalancer(answers);
    const usage = this.#merge(answers);
    if (usage.servers.length === 0) throw failureOf(usage.missing);
    return usage;
  }

  #expected(): readonly MasterAddress[] {
    const all = this.#listed ?? [...new Set([...this.#api.urls, ...this.#running])].map((url) => ({ name: url, url }));
    return all.slice(0, KUBE_CLIENT_LIMITS.maxUsageServers);
  }

  /** Asks the known servers that were not asked yet, and then those that their reports name. */
  async #askNew(answers: Answer[]): Promise<void> {
    const urls = new Set([...this.#expected().flatMap(({ url }) => url ?? []), ...this.#api.urls]);
    for (const [url] of answers) urls.delete(url);
    if (urls.size === 0) return;
    await this.#ask([...urls], answers);
    await this.#askNew(answers);
  }

  async #ask(urls: readonly string[], answers: Answer[]): Promise<void> {
    const ask = async (url: string): Promise<Answer> => [
      url,
      await askUsage(this.#api, { url, timeoutMs: this.#timeoutMs }),
    ];
    answers.push(...(await Promise.all(urls.map(ask))));
    this.#listed = reportsIn(answers).find(({ masters }) => masters?.length)?.masters ?? this.#listed;
  }

  /** A local cluster listens on loopback, and lists an address at which it cannot be reached. */
  async #readSlice(): Promise<void> {
    const [url = ''] = this.#api.urls;
    if (/^(?:127\.0\.0\.1|localhost|\[::1\])$/.test(new URL(url).hostname)) return;
    const request = { url: `${url}${API_SERVERS_SLICE}?resourceVersion=0`, timeoutMs: this.#timeoutMs };
    const answer = await this.#api.sendTo(request);
    if ('status' in answer && answer.status === 200) this.#running = serversIn(answer.body as Slice);
  }

  /** Reports whether the client's URL may be a balancer that leads to servers which were not reached directly. */
  #hidesServers(answers: readonly Answer[]): boolean {
    const [url] = this.#api.urls;
    if (this.#listed === undefined) return this.#running.length === 0 && this.#mayBeBalanced;
    const isCutOff = this.#merge(answers).missing.some(({ state }) => state === 'unreachable');
    return isCutOff && !this.#listed.some((server) => server.url === url);
  }

  /** Concurrent requests take separate connections, which a balancer spreads. */
  async #probeBalancer(answers: Answer[]): Promise<void> {
    await this.#ask(Array(KUBE_CLIENT_LIMITS.balancerProbes).fill(this.#api.urls[0]), answers);
    this.#mayBeBalanced = reportsIn(answers).length > 1;
    await this.#askNew(answers);
  }

  #merge(answers: readonly Answer[]): ClusterUsage {
    const expected = this.#expected();
    const reports = reportsIn(answers).map((report) => {
      // The client's URL comes first, and says the least about a server.
      const direct = expected.findLast(({ url }) => {
        const [first, ...others] = reportsIn(answers.filter(([at]) => at === url));
        return first?.server === report.server && others.length === 0;
      });
      return { ...report, name: report.masters?.find(({ isOwn }) => isOwn)?.name ?? direct?.name ?? report.server };
    });
    const missing = expected.flatMap(({ name, url }) => {
      const answer = answers.find(([at]) => at === url)?.[1] ?? NO_ADDRESS;
      if (reports.some((report) => report.name === name)) return [];
      if (!isReport(answer)) return [{ name, ...answer }];
      return this.#listed === undefined ? [] : [{ name, ...DISPLACED }];
    });
    return mergeUsage(reports.sort(byName), missing.sort(byName));
  }
}

const byName = (a: MasterAddress, b: MasterAddress): number => a.name.localeCompare(b.name, 'en', { numeric: true });

/** Returns one report for each server. */
function reportsIn(answers: readonly Answer[]): readonly UsageReport[] {
  const reports = answers.map(([, answer]) => answer).filter(isReport);
  return [...new Map(reports.map((report) => [report.server, report])).values()];
}

function failureOf(missing: ClusterUsage['missing']): StatusError {
  const denial = missing.find(({ state }) => state === 'forbidden' || state === 'unauthorized');
  if (denial !== undefined)
    return new StatusError(denial.state === 'forbidden' ? 403 : 401, `cannot read the usage: ${denial.problem}`);
  const reasons = missing.map(({ name, problem }) => `${name}: ${problem}`).join('; ');
  const isOld = missing.every(({ state }) => state === 'unsupported');
  return new StatusError(isOld ? 404 : 502, printable(`no API server reports its usage (${reasons})`));
}
