import { EventEmitter, once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { kubeconfig } from '../../../kube-client/kubeconfig-writer.ts';
import { issueClient } from '../../../pki/certificate.ts';
import type { Cluster } from '../../kit/cluster.ts';
import { spawnKubeProgram } from '../../kit/kubernetes.ts';
import type { Running } from '../../kit/process.ts';

/** The user of the real scheduler. It may only read, so its decisions change nothing. */
export const READER = 'judge';
/** `judge` has the default plugins. `packing` prefers full nodes, to show that a difference is noticed. */
export type Profile = 'judge' | 'packing';

const DECISION_MS = 120_000;

/** One attempt of kube-scheduler, as its log reports it. */
export interface Verdict {
  /** The node to which it tried to bind the Pod. */
  node?: string | undefined;
  /** The total of each node that fits; empty unless several do. */
  readonly totals: Map<string, number>;
  /** The points of each plugin, by node. */
  readonly points: Map<string, string>;
  /** The Pods that a preemption would remove, by node. */
  readonly victims: Map<string, string[]>;
  /** The node that it chose for a preemption. */
  target?: string | undefined;
  /** Why the attempt ended. */
  error?: string | undefined;
}

/** An unmodified kube-scheduler that evaluates all nodes for each Pod with one of its profiles. */
export class RealScheduler {
  readonly #program: Running;
  readonly #verdicts = new EventEmitter();
  #attempt: { readonly pod: string; readonly verdict: Verdict } | undefined;
  #lastLine = '';

  static async start(cluster: Cluster, folder: string, flags: readonly string[]): Promise<RealScheduler> {
    const read = (name: string): Promise<string> => readFile(join(cluster.dataDir, 'pki', name), 'utf8');
    const ca = { certificatePem: await read('ca.crt'), keyPem: await read('ca.key') };
    const identity = issueClient(ca, { commonName: READER }, Date.now());
    const [access, config] = [join(folder, 'kubeconfig'), join(folder, 'scheduler.json')];
    await writeFile(access, kubeconfig(cluster.endpoints.apiservers[0]?.url ?? '', ca.certificatePem, identity));
    await writeFile(config, JSON.stringify(configurationOf(access)));
    const program = spawnKubeProgram('kube-scheduler', [
      ...[`--config=${config}`, '--secure-port=0'],
      '--vmodule=schedule_one=10,default_binder=3,default_preemption=5,preemption=2',
      // It would repeat a rejected preemption without a pause.
      '--feature-gates=SchedulerAsyncPreemption=false',
      ...flags,
    ]);
    return new RealScheduler(program);
  }

  private constructor(program: Running) {
    this.#program = program;
    // The log is too large to keep.
    const input = program.child.stderr?.removeAllListeners('data');
    if (input) createInterface({ input }).on('line', (line) => this.#read(line));
  }

  /** Returns the next attempt for a Pod, given as `namespace/name`, which `create` creates. */
  async verdictOn(pod: string, create: () => Promise<unknown>): Promise<Verdict> {
    const ended = once(this.#verdicts, pod, { signal: AbortSignal.timeout(DECISION_MS) }).catch(() => {
      throw new Error(`kube-scheduler made no attempt for ${pod}: ${this.#lastLine}`);
    });
    const [[verdict]] = await Promise.all([ended, create()]);
    return verdict as Verdict;
  }

  stop(): Promise<unknown> {
    return this.#program.stop('SIGKILL');
  }

  #read(line: string): void {
    this.#lastLine = line;
    const field = (name: string): string => FIELDS[name]?.exec(line)?.[1] ?? '';
    const [message, pod, node] = [field('message'), field('pod'), field('node')];
    if (message === 'Attempting to schedule pod')
      this.#attempt = { pod, verdict: { totals: new Map(), points: new Map(), victims: new Map() } };
    if (this.#attempt === undefined) return;
    const { verdict } = this.#attempt;
    const addVictim = (key: string): unknown => verdict.victims.set(node, [...(verdict.victims.get(node) ?? []), key]);
    if (message === 'Pod is a potential preemption victim on node') addVictim(pod);
    // The message of 1.37 has a list, with one Pod unless Pods are scheduled in groups.
    if (message === 'Pods are potential preemption victims on node')
      addVictim(`${field('namespace')}/${field('name')}`);
    if (pod !== this.#attempt.pod) return;
    if (message === 'Plugin scored node for pod')
      verdict.points.set(node, `${verdict.points.get(node) ?? ''} ${field('plugin')}=${field('score')}`);
    else if (message === "Calculated node's final score for pod") verdict.totals.set(node, Number(field('score')));
    else if (message === 'the target node for the preemption is determined') verdict.target = node;
    // The first write for the chosen node is that of a claim, or the binding.
    else if (/^(Plugin failed|Attempting to bind pod to node)$/.test(message)) verdict.node ??= node || undefined;
    else if (/^(Unable to schedule pod|Error scheduling pod)/.test(message)) {
      verdict.error = field('err');
      this.#attempt = undefined;
      this.#verdicts.emit(pod, verdict);
    }
  }
}

const FIELDS: Readonly<Record<string, RegExp>> = {
  message: /\] "([^"]*)"/,
  pod: / pod="([^"]*)"/,
  name: / pods=.*?"name":"([^"]*)"/,
  namespace: / pods=.*?"namespace":"([^"]*)"/,
  node: / node="([^"]*)"/,
  plugin: / plugin="([^"]*)"/,
  score: / score=(\d+)/,
  err: / err="((?:[^"\\]|\\.)*)"/,
};

function configurationOf(access: string): object {
  const preemption = { name: 'DefaultPreemption', args: { minCandidateNodesPercentage: 100 } };
  const packing = { name: 'NodeResourcesFit', args: { scoringStrategy: { type: 'MostAllocated' } } };
  return {
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    clientConnection: { kubeconfig: access, qps: 5000, burst: 5000 },
    leaderElection: { leaderElect: false },
    percentageOfNodesToScore: 100,
    // A Pod whose binding was rejected is not tried again.
    podInitialBackoffSeconds: 3600,
    podMaxBackoffSeconds: 3600,
    profiles: [
      { schedulerName: 'judge', pluginConfig: [preemption] },
      { schedulerName: 'packing', pluginConfig: [preemption, packing] },
    ],
  };
}
