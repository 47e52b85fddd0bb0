/** The second half of an update, which needs the API: the node's programs and files. */

import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { RELEASES, type Release } from '../../apiserver/scheme/releases.ts';
import { versionIn } from '../../base/semantic-version.ts';
import { requireConsent } from '../../config/consent.ts';
import { createFailure } from '../../config/usage-error.ts';
import { listAll } from '../../kube-client/list.ts';
import { readPodsOn } from '../../server/check/survey.ts';
import { adminAccess } from '../../server/master/state/admin-api.ts';
import { acceptsAddons, nodeStateOf } from '../../server/nodes/node-state.ts';
import { hasEnded } from '../../workloads/controllers/core/pod-state.ts';
import { heldRequestsOf } from '../../workloads/scheduler/requests.ts';
import { apply, choicesOf, type Dependencies, review } from '../apply.ts';
import { warning } from '../findings.ts';
import { inspectMachine } from '../inspect.ts';
import { hasApt, sourceSteps } from '../install.ts';
import { MASTER } from '../join-commands.ts';
import { consentOf, findPodLosses } from '../losses.ts';
import { MIB, reservedMibOf } from '../memory.ts';
import { findMissingPackages, isManaged } from '../missing-packages.ts';
import type { Choices, Plan, SetupState } from '../model.ts';
import { connect, connectAsKubelet } from '../node-api.ts';
import { query } from '../program.ts';
import { allowedStages } from '../services.ts';
import { isMovable } from './drain.ts';
import { readPause } from './pause.ts';
import { planNode } from './plan.ts';
import { findStale } from './stale.ts';

/** The kubelet's default threshold for evictions, which it does not offer to Pods either. */
const EVICTION_MIB = 100;

/** Updates and checks the node. Errors: UsageError, ExitError. */
export async function updateNode(before: SetupState, dependencies: Dependencies): Promise<void> {
  const { request } = before;
  const { ledger, print } = dependencies;
  const cluster = { ...before.cluster, release: await readRelease() };
  const offeredKubelet = await refreshPackages({ ...before, cluster }, dependencies);
  const facts = await inspectMachine(ledger.record, request);
  const mayDrain = request.update?.drains === true && (await hasOtherNode(before));
  const options = {
    stale: await findStale(),
    mayDrain,
    isPaused: mayDrain && (await readPause(request.role)),
  };
  const reserving = (reservedMib: Choices['reservedMib']): SetupState => ({
    ...before,
    cluster,
    facts,
    offeredKubelet,
    request: { ...request, reservedMib },
  });

  const kept = reserving(ledger.record.setup?.choices.reservedMib);
  const wanted = reserving(request.reservedMib ?? 'default');
  const wantedMib = reservedMibOf(wanted);
  const pods = await readPodsOn(connectAsKubelet().read, request.name);
  const evicted = drains(planNode(wanted, options)) ? pods.filter(isMovable) : [];
  const staying = pods.filter((pod) => !hasEnded(pod) && !evicted.includes(pod));
  const freeMib = facts.memoryBytes / MIB - EVICTION_MIB - requestedMibOf(staying);
  const fits = wantedMib <= Math.max(freeMib, reservedMibOf(kept));
  const state = fits ? wanted : kept;
  const { stages, findings } = planNode(state, options);
  const text = `the node's Pods request too much to reserve ${wantedMib} MiB; drain it, and repeat this command`;
  const plan = { stages, findings: [...findings, ...warning('Mem', !fits, text)] };
  const applies = review(plan, { isDryRun: request.isDryRun, print, unchanged: 'the node was not changed' });
  const consent = consentOf('--allow-data-loss', request.update?.allowsDataLoss === true, request);
  const unchanged = 'The node was not changed, and --drain=false keeps its Pods running';
  await requireConsent({ ...consent, unchanged }, () => findPodLosses(evicted));
  if (!applies) return;
  const acceptedPods = evicted.flatMap(({ metadata }) => metadata.uid ?? []);
  // The flags are kept only if they have worked.
  await apply(plan, { ledger, print, state: { ...state, acceptedPods } });
  await ledger.amend({ cluster, choices: choicesOf(state) });
}

/** Returns the release that the cluster serves. Errors: ExitError, NoResponse. */
export async function readRelease(): Promise<Release> {
  const { major, minor } = (await connectAsKubelet().read<Record<string, string>>('/version')) ?? {};
  const release = RELEASES.find((each) => each === `${major}.${minor}`);
  if (release === undefined)
    throw createFailure("this Keelson is too old for the cluster; give --package the masters'");
  return release;
}

/** Returns the newest kubelet that the package manager offers, if setup installs that. */
async function refreshPackages(state: SetupState, dependencies: Dependencies): Promise<string | undefined> {
  const { request, facts, cluster } = state;
  const isOurs = isManaged('kubelet', facts) || findMissingPackages(state).kubelet.length > 0;
  if (!request.installs || !isOurs || request.isDryRun) return undefined;
  const stages = allowedStages(facts, [{ title: "Looking for Kubernetes' packages", steps: sourceSteps(state) }]);
  await apply({ findings: [], stages }, { ...dependencies, state });
  if (request.versions?.kubelet !== undefined) return undefined;
  const offer = hasApt(facts)
    ? /Candidate: (.*)/.exec(await query('apt-cache', 'policy', 'kubelet'))?.[1]
    : await query('dnf', 'repoquery', '--quiet', '--repo=kubernetes', '--latest-limit=1', '--qf=%{version}', 'kubelet');
  const version = versionIn(offer ?? '')?.join('.');
  if (version?.startsWith(`${cluster.release}.`)) return version;
  throw createFailure(
    `the package manager offers the kubelet ${version ?? 'in no version'}, not ${cluster.release}; set --kubelet-version`,
  );
}

/**
 * Reports whether another node could take this node's Pods. A worker assumes so, because its kubelet may not list
 * nodes, and the masters' nodes always exist.
 */
async function hasOtherNode({ request: { name, role } }: SetupState): Promise<boolean> {
  if (role === 'worker') return true;
  const nodes = await listAll<Node>(connect(adminAccess(MASTER)).read, '/api/v1/nodes');
  return nodes.some((node) => node.metadata.name !== name && acceptsAddons(nodeStateOf(node)));
}

const drains = ({ stages }: Plan): boolean =>
  stages.some(({ steps }) => steps.some((step) => step.type === 'task' && step.task === 'drain'));

const requestedMibOf = (pods: readonly Pod[]): number =>
  pods.reduce((sum, pod) => sum + (heldRequestsOf(pod).get('memory') ?? 0), 0) / 1000 / MIB;
