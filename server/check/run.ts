import type { Node } from '../../apiserver/api/core/node.ts';
import { forEachBounded } from '../../apiserver/controller-api/calls.ts';
import { counted } from '../../base/counted.ts';
import { ExitError } from '../../config/usage-error.ts';
import { interruptibly } from '../../io/node/signals.ts';
import { untilAborted } from '../../io/timers.ts';
import { listAs } from '../../kube-client/list.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { nodeStateOf } from '../nodes/node-state.ts';
import type { CheckApi } from './api.ts';
import { diagnose } from './diagnose.ts';
import { Experiment, lifeSecondsOf, type RunOptions } from './experiment.ts';
import { CHECK_LIMITS } from './limits.ts';
import type { Observations, Report } from './model.ts';
import { createNamespace, NAMESPACES, removeNamespace } from './namespace.ts';
import { canRun, chooseNodes } from './plan.ts';
import { readApiProbes, readResidents } from './survey.ts';

type Options = Omit<RunOptions, 'signal'>;

const INTERRUPTED = 130;

/**
 * Checks a cluster with Pods, and removes them again.
 * Errors: UsageError for an unknown node; StatusError if the cluster cannot be read; ExitError after a signal.
 */
export async function runCheck(api: CheckApi, options: Options): Promise<Report> {
  const nodes = await listAs(api.read, '/api/v1/nodes', nodeStateOf);
  const seen: Observations = {
    nodes,
    trials: chooseNodes(nodes, options, Math.random()),
    isSample: options.nodes.length === 0,
  };
  const real = seen.trials.filter(({ node }) => !node.isSimulated);
  if (real.length === 0) return diagnose(seen);
  const servers = (await readApiProbes(api.read)).filter(({ kind }) => kind === 'api-server');
  if (await api.areControllersPaused(servers.map(({ address }) => address)))
    return diagnose({ ...seen, isPaused: true });

  const able = real.filter(({ node }) => canRun(node));
  const unable = real.filter(({ node }) => node.health === 'no-network').slice(0, CHECK_LIMITS.examinedNodes);
  if (able.length > 0) {
    options.print(`starting Pods on ${counted(able.length, 'node')}`);
    const interruption = new ExitError(INTERRUPTED, 'the check was interrupted');
    await interruptibly(interruption, (signal) => runInNamespace(api, seen, { ...options, signal }));
  }
  await forEachBounded([...able, ...unable], CHECK_LIMITS.concurrency, async (trial) => {
    trial.residents = await readResidents(api.read, trial.node.name);
    // A Node shows a fault up to a minute after its Pods do.
    const now = trial.start && !trial.probes ? await api.read<Node>(`/api/v1/nodes/${trial.node.name}`) : undefined;
    if (now !== undefined) trial.node = nodeStateOf(now);
  });
  return diagnose(seen);
}

async function runInNamespace(api: CheckApi, seen: Observations, options: RunOptions): Promise<void> {
  const ended = new AbortController();
  const signal = AbortSignal.any([options.signal, ended.signal]);
  let name: string | undefined;
  try {
    name = await createNamespace(api, lifeSecondsOf(options));
    const experiment = new Experiment(api, `${NAMESPACES}/${name}`, { ...options, signal });
    await Promise.race([experiment.run(seen), untilAborted(signal)]);
    seen.creation = {};
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    seen.creation = { error: error.message };
  } finally {
    ended.abort();
    if (name !== undefined && !(await removeNamespace(api, name))) seen.leftover = name;
  }
}
