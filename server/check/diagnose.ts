import { describeUnschedulable } from '../nodes/node-state.ts';
import { abridge } from '../nodes/text.ts';
import { causeOf, explainCreation, explainKubelet, explainLogs, explainPull } from './causes.ts';
import {
  blameNetwork,
  blamePackets,
  findCutFromApi,
  judgeApi,
  judgeDns,
  judgePaths,
  judgeService,
} from './diagnose-calls.ts';
import {
  type Cause,
  type Observations,
  type Report,
  STEPS,
  type StepName,
  type StepReport,
  type Trial,
  type Verdict,
} from './model.ts';

const NO_POD = { reason: 'no Pod has run' };

/** Returns the result of each step on each node, with the likely cause of each failure. */
export function diagnose(seen: Observations): Report {
  const judges = judgesOf(seen);
  const hasNetwork =
    seen.nodes.some(({ health, isSimulated }) => health === 'ready' && !isSimulated) ||
    seen.trials.some(({ residents }) => residents?.showNetwork);
  const steps = (Object.keys(STEPS) as StepName[]).map((step) => {
    const trials = seen.trials.filter(({ isPartner }) => !isPartner || step === 'network' || step === 'packets');
    const verdicts = trials.map((trial) => {
      const reason = findExcuse(trial, { hasNetwork, isPaused: seen.isPaused === true });
      return [trial.node.name, reason === undefined ? judges[step](trial) : { reason }] as const;
    });
    return summarize(step, verdicts);
  });
  const hasFailed = steps.some(({ result }) => result === 'failed');
  const hasRun = seen.trials.some(({ probes }) => probes !== undefined);
  return { result: hasFailed ? 'failed' : hasRun ? 'passed' : 'skipped', steps, notes: [...notesOf(seen)] };
}

function judgesOf({ trials, creation, dns }: Observations): Record<StepName, (trial: Trial) => Verdict> {
  const unreachable = blameNetwork(trials);
  const lossy = blamePackets(trials);
  const cutFromApi = findCutFromApi(trials);
  const ifProbed = (judge: (trial: Trial) => Verdict) => (trial: Trial) => (trial.probes ? judge(trial) : NO_POD);
  return {
    nodes: judgeNode,
    create: ({ node, start }) => judgeAttempt(start || node.health === 'ready' ? creation : undefined, explainCreation),
    pull: ({ pull, start }) =>
      pull === undefined && start?.stage === 'running'
        ? { reason: 'the node has the image already' }
        : judgeAttempt(pull, explainPull),
    start: judgeStart,
    logs: ({ logs }) => judgeAttempt(logs, explainLogs),
    network: (trial) => unreachable.get(trial.node.name) ?? (trial.probes ? judgePaths(trial, 'pod') : NO_POD),
    packets: (trial) => lossy.get(trial.node.name) ?? (trial.probes ? judgePaths(trial, 'packets') : NO_POD),
    service: ifProbed((trial) => judgeService(trial, unreachable)),
    dns: ifProbed((trial) => judgeDns(trial, dns, { unreachable, cutFromApi })),
    api: ifProbed((trial) => judgeApi(trial, new Map([...lossy, ...unreachable]))),
  };
}

/** Returns why no step applies to a node. */
function findExcuse(
  { node, start }: Trial,
  { hasNetwork, isPaused }: Record<'hasNetwork' | 'isPaused', boolean>,
): string | undefined {
  if (node.isSimulated) return 'a simulated node runs no containers';
  if (!node.isLinux) return 'the node does not run Linux';
  if (isPaused) return 'the controllers are paused until keelson controllers resume';
  if (node.isCordoned && node.health !== 'ready' && start === undefined) return 'the node is cordoned and down';
  if (node.health === 'no-network' && !hasNetwork) return 'the cluster has no Pod network yet';
  return undefined;
}

function judgeNode({ node: { health, detail }, residents }: Trial): Verdict {
  if (health === 'silent' || health === 'unused') return causeOf('kubelet-down', detail || 'the Node has no status');
  if (health === 'failing') return explainKubelet(detail, 'node-failing');
  const [pod] = residents?.failing ?? [];
  if (pod !== undefined)
    return { ...explainKubelet(pod.error, 'critical-pod'), evidence: `${pod.name}: ${abridge(pod.error)}` };
  return health === 'ready' ? 'passed' : explainKubelet(detail, 'cni-config');
}

function judgeAttempt(attempt: { readonly error?: string } | undefined, explain: (error: string) => Cause): Verdict {
  if (attempt === undefined) return NO_POD;
  return attempt.error === undefined ? 'passed' : explain(attempt.error);
}

function judgeStart({ start, node }: Trial): Verdict {
  if (start === undefined) return NO_POD;
  if (start.error !== undefined) return explainKubelet(start.error, 'pod-failing');
  if (start.stage !== 'running' && node.health !== 'ready') return NO_POD;
  switch (start.stage) {
    case 'created':
      return causeOf('unscheduled', 'the Pod has no node');
    case 'assigned':
      return causeOf('kubelet-down', 'the kubelet has not acknowledged the Pod');
    case 'accepted':
    case 'pulling':
      return causeOf('pod-failing', 'the Pod has not started in time, and has no warning');
    case 'running':
      return 'passed';
  }
}

/** Groups the nodes that have the same verdict. */
export function summarize(step: StepName, verdicts: readonly (readonly [node: string, Verdict])[]): StepReport {
  const passed: string[] = [];
  const groups = new Map<string, Exclude<Verdict, 'passed'> & { readonly nodes: string[] }>();
  if (verdicts.length === 0) groups.set('', { reason: 'the cluster has no nodes', nodes: [] });
  for (const [node, verdict] of verdicts) {
    if (verdict === 'passed') {
      passed.push(node);
      continue;
    }
    const key = 'kind' in verdict ? verdict.kind : verdict.reason;
    if (!groups.has(key)) groups.set(key, { ...verdict, nodes: [] });
    groups.get(key)?.nodes.push(node);
  }
  const failed = [...groups.values()].filter((group) => 'kind' in group);
  const skipped = [...groups.values()].filter((group) => 'reason' in group);
  return {
    step,
    result: failed.length > 0 ? 'failed' : passed.length > 0 ? 'passed' : 'skipped',
    passed,
    failed,
    skipped,
  };
}

function* notesOf({ nodes, trials, isSample, leftover }: Observations): Iterable<string> {
  const { length } = trials.filter(({ isPartner }) => !isPartner);
  if (isSample && length < nodes.length) yield `the sample has ${length} of ${nodes.length} nodes; see --sample`;
  const unschedulable = describeUnschedulable(nodes);
  if (unschedulable !== undefined) yield unschedulable;
  if (leftover !== undefined) yield `the namespace ${leftover} is not removed yet; its Pods end by themselves`;
}
