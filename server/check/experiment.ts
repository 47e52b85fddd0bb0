import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { forEachBounded } from '../../apiserver/controller-api/calls.ts';
import { messageOf } from '../../base/error-message.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { createIdleTimer, pending, waitFor } from '../host/wait.ts';
import type { CheckApi } from './api.ts';
import { explainKubelet, isPullError } from './causes.ts';
import { CHECK_LIMITS } from './limits.ts';
import { type PodPlan, podManifest, SERVICE_MANIFEST } from './manifests.ts';
import type { CheckOptions, Dns, Observations, Probe, Trial } from './model.ts';
import { canRun, podProbes, type Server, serviceProbes } from './plan.ts';
import { type PodObservation, PodPoller } from './pods.ts';
import { clientScript, GREETING, parseResults, serverScript } from './scripts.ts';
import { readApiProbes, readDns } from './survey.ts';

export interface RunOptions extends CheckOptions {
  readonly signal: AbortSignal;
  /** Called with each line of progress. */
  readonly print: (line: string) => void;
}

/** Returns the longest time of a run, which waits for a server, its replacement, DNS, a client and its calls. */
export const lifeSecondsOf = ({ timeoutMs }: CheckOptions): number =>
  Math.ceil((5 * timeoutMs + CHECK_LIMITS.slackMs) / 1000);

/** Runs a server and then a client on each node, in the namespace at `path`, and records the results. */
export class Experiment {
  readonly #api: CheckApi;
  readonly #path: string;
  readonly #options: RunOptions;
  readonly #patienceMs: number;
  readonly #poller: PodPoller;
  readonly #reported = new Set<string>();

  constructor(api: CheckApi, path: string, options: RunOptions) {
    this.#api = api;
    this.#path = path;
    this.#options = options;
    this.#patienceMs = options.timeoutMs * CHECK_LIMITS.patienceShare;
    this.#poller = new PodPoller(api, { path, signal: options.signal });
  }

  /** Errors: StatusError; the signal's reason. */
  async run(seen: Observations): Promise<void> {
    const { spec } = await this.#api.create<Service>(`${this.#path}/services`, SERVICE_MANIFEST);
    for (const needed of ['serviceaccounts/default', 'configmaps/kube-root-ca.crt'])
      await this.#poll(this.#patienceMs, () => this.#api.read(`${this.#path}/${needed}`));
    const started = await Promise.all(
      seen.trials.filter(({ node }) => canRun(node)).map((trial) => this.#startServer(trial)),
    );
    const servers = started.filter((server) => server !== undefined);
    if (servers.every(({ trial }) => trial.isPartner)) return;
    const dns = await this.#awaitDns(seen);
    seen.dns = dns;
    const lookups: readonly Probe[] = dns.state === 'up' ? [{ kind: 'dns', address: '' }, ...dns.servers] : [];
    const common = [...lookups, ...(await readApiProbes(this.#api.read))];
    this.#options.print('calling Pods, a Service, DNS and the API');
    const clients = servers.map((server) => {
      const further = server.trial.isPartner ? [] : [...serviceProbes(server, spec.clusterIPs ?? []), ...common];
      return this.#runClient(server.trial, [...podProbes(server, servers), ...further], spec.clusterIP ?? '');
    });
    await Promise.all([...clients, this.#readLogs(servers.filter(({ trial }) => !trial.isPartner))]);
  }

  async #startServer(trial: Trial, pullPolicy = this.#options.pullPolicy): Promise<Server | undefined> {
    const script = serverScript(lifeSecondsOf(this.#options));
    const { pod, stage, error, hasBegunPull } = await this.#runPod(trial, { role: 'server', script, pullPolicy });
    const path = `${this.#path}/pods/${pod.metadata.name}`;
    if (stage === 'running') {
      if (hasBegunPull || pullPolicy === 'Always') trial.pull = {};
      trial.start = { stage };
      return { trial, path, ips: (pod.status.podIPs ?? []).map(({ ip }) => ip) };
    }
    // If it started late, it would join the Service.
    await this.#api.remove(path);
    if (error === undefined ? stage !== 'pulling' : !isPullError(error)) {
      trial.start = { stage, error };
      return undefined;
    }
    trial.pull ??= { error: error ?? `the pull of ${this.#options.image} has not ended in time` };
    // The other steps can use a copy that the node has.
    return pullPolicy === 'Always' ? this.#startServer(trial, 'Never') : undefined;
  }

  /** Returns the state of CoreDNS, and waits while it starts. It starts at the same time as the first node. */
  async #awaitDns({ nodes }: Observations): Promise<Dns> {
    const idleMs = createIdleTimer(nodeClock);
    const settled = await this.#poll(this.#options.timeoutMs, async () => {
      const dns = await readDns(this.#api.read, nodes);
      const isFresh = idleMs(dns.state) < this.#patienceMs;
      if (dns.state !== 'starting' && !(dns.state === 'down' && dns.pod !== undefined && isFresh)) return dns;
      this.#printOnce('dns', 'waiting for CoreDNS');
      return undefined;
    });
    return settled ?? readDns(this.#api.read, nodes);
  }

  async #runClient(trial: Trial, probes: readonly Probe[], serviceIp: string): Promise<void> {
    const script = clientScript(probes, { serviceIp, patienceMs: this.#patienceMs });
    const { pod, stage, error } = await this.#runPod(trial, { role: 'client', script, pullPolicy: 'IfNotPresent' });
    const results = parseResults(probes, endOf(pod)?.message ?? '');
    if (results !== undefined) trial.probes = results;
    else
      trial.start = { stage, error: error ?? (stage === 'running' ? 'the Pod has not reported its calls' : undefined) };
  }

  /**
   * Reads each server's log through the API, and records whether that works. It reads only a few at a time, because a
   * blocked port holds its connection, and other requests need some.
   */
  #readLogs(servers: readonly Server[]): Promise<void> {
    const timeoutMs = Math.max(this.#patienceMs, 1000 * CHECK_LIMITS.callSeconds);
    return forEachBounded(servers, CHECK_LIMITS.concurrency, async ({ trial, path }) => {
      const hasGreeted = async () => (await this.#api.readLog(path, timeoutMs)).includes(GREETING) || undefined;
      trial.logs = await this.#poll(timeoutMs, hasGreeted).then(
        (isFound) => (isFound ? {} : { error: "the log lacks the Pod's output" }),
        (error) => ({ error: messageOf(error) }),
      );
    });
  }

  async #runPod({ node }: Trial, plan: Pick<PodPlan, 'role' | 'script' | 'pullPolicy'>): Promise<PodObservation> {
    const { image, timeoutMs, signal } = this.#options;
    signal.throwIfAborted();
    const manifest = podManifest({ ...plan, node: node.name, image, lifeSeconds: lifeSecondsOf(this.#options) });
    // Two series may follow each other, and each allows two calls to time out.
    const callsMs = 2 * (this.#patienceMs + 2000 * CHECK_LIMITS.callSeconds);
    return this.#poller.follow(await this.#api.create<Pod>(`${this.#path}/pods`, manifest), {
      timeoutMs: plan.role === 'server' ? timeoutMs : timeoutMs + callsMs,
      patienceMs: this.#patienceMs,
      isDone: ({ pod, stage, error }) =>
        plan.role === 'client'
          ? endOf(pod) !== undefined
          : stage === 'running' || /^ErrImageNeverPull/.test(error ?? ''),
      onError: (error) => {
        const { kind, cause, evidence } = explainKubelet(error, 'pod-failing');
        this.#printOnce(kind, `waiting for the Pod on ${node.name}: ${cause} (${evidence})`);
      },
    });
  }

  #poll<T>(timeoutMs: number, attempt: () => Promise<T | undefined>): Promise<T | undefined> {
    return waitFor(
      { clock: nodeClock, timeoutMs, pauseMs: CHECK_LIMITS.pollMs, onTimeout: () => undefined },
      async () => {
        this.#options.signal.throwIfAborted();
        return (await attempt()) ?? pending();
      },
    );
  }

  #printOnce(key: string, line: string): void {
    if (!this.#reported.has(key)) this.#options.print(line);
    this.#reported.add(key);
  }
}

const endOf = ({ status }: Pod) => status.containerStatuses?.find(({ name }) => name === 'client')?.state?.terminated;
