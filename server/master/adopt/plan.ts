import { join } from 'node:path';
import { assert } from '../../../base/assert.ts';
import type { Settings } from '../../../config/settings.ts';
import { createFailure, UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { sleep } from '../../../io/timers.ts';
import { CALL } from '../../host/limits.ts';
import { using } from '../../host/wait.ts';
import { describeFinding, type Findings } from '../../kubeadm/findings.ts';
import { ACTIVE } from '../../kubeadm/manifests.ts';
import { explainErrors } from '../../process/explain.ts';
import { checkDirectory } from '../../process/preflight.ts';
import { type MasterCommand, type MasterPlan, planMaster } from '../start/plan.ts';
import { readProgress, type Step, writeStep } from '../state/adoption.ts';
import { addressesOf, givenAddress } from '../state/derived-settings.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { RELEASE_FLAG, RELEASE_KEY } from '../state/settings/release.ts';
import { type ClusterSettings, differingNames } from '../state/settings/values.ts';
import { createToken, deleteToken, tokenText } from '../state/token.ts';
import { combineSettings, completeAuthorities } from './adopted-settings.ts';
import { checkAdoption } from './check.ts';
import { type Compared, compareServers } from './compare.ts';
import { etcdAccess } from './kubeadm.ts';
import type { KubeadmPki } from './kubeadm-pki.ts';
import { withKubeadmSettings } from './local.ts';
import type { PlannedMaster } from './trial.ts';

type Print = (line: string) => void;

interface Adopter {
  readonly etcd: KvClient;
  readonly pki: KubeadmPki;
  /** The cluster's settings according to this master's manifests. */
  readonly cluster: ClusterSettings;
  /** Runs the master beside the real one. Errors: UsageError for a blocker. */
  readonly compare: (master: Omit<PlannedMaster, 'settings'>) => Promise<void>;
  readonly print: Print;
}

/**
 * Plans the first start of a master with --adopt. The first one founds the cluster, and records that in etcd; the
 * others join it. Errors: UsageError for a blocker; ExitError.
 */
export async function planAdoption(command: MasterCommand, print: Print): Promise<MasterPlan> {
  const directory = command.settings.get('adopt');
  const compared = await requireAdoptable(command.settings, print);
  const { kubeadm, pki, findings } = compared;
  const { cluster, own, settings } = combineSettings(kubeadm, command.settings);
  const compare: Adopter['compare'] = async (master) => {
    const checked = findings.all.length;
    print('comparing with the kube-apiserver and etcd');
    await compareServers({ ...master, settings: withKubeadmSettings(command.settings, { settings: own }) }, compared);
    assertNoBlocker(findings);
    for (const finding of findings.all.slice(checked)) print(describeFinding(finding));
  };
  const planning = using(command.machine.connect(etcdAccess({ directory })), async (etcd) => {
    const { members } = await etcd.memberList({ linearizable: true }, CALL);
    const { kept, etcdPeer } = kubeadm;
    // The kube-apiserver of a stacked etcd knows only its own member.
    const etcdUrls = etcdPeer === undefined ? [] : members.flatMap(({ clientURLs }) => clientURLs);
    const plan = await foundOrJoin({ ...command, settings }, { etcd, pki, cluster, compare, print });
    return { ...plan, record: { ...plan.record, kubeadm: { directory, settings: own, kept, etcdPeer, etcdUrls } } };
  });
  return explainErrors(planning, 'cannot begin the adoption in etcd').finally(kubeadm.removeCopies);
}

async function requireAdoptable(settings: Settings, print: Print): Promise<Compared> {
  const other = (['init', 'join', 'restore', 'token', 'token-file'] as const).find((name) => settings.has(name));
  if (other !== undefined) throw new UsageError(`--adopt and --${other} exclude each other`);
  if (settings.get('secrets-encryption'))
    throw new UsageError('--secrets-encryption is possible only after keelson adopt --finish');
  const directory = settings.get('adopt');
  const { kubeadm, findings } = await checkAdoption(directory, settings);
  assertNoBlocker(findings);
  assert(kubeadm.pki !== undefined, 'unreadable keys are a blocker');
  for (const path of [directory, join(directory, ACTIVE)]) checkDirectory('adopt', path);
  for (const finding of findings.all) print(describeFinding(finding));
  return { directory, kubeadm, pki: kubeadm.pki, findings, print };
}

/**
 * Fails with the first blocker and advice, if there is one. A later master's comparison uses the cluster's settings, so
 * `keelson adopt --check` may not find the same.
 */
function assertNoBlocker(findings: Findings): void {
  const { blockers } = findings;
  const [first] = blockers;
  if (first === undefined) return;
  const names = blockers.flatMap(({ name }) => name ?? []);
  const advice =
    names.length < blockers.length
      ? 'keelson adopt --check lists all blockers'
      : `see keelson adopt --check, or add to --accept-differences: ${names.join()}`;
  throw new UsageError(`--adopt: ${describeFinding(first)} (${advice})`, findings.detailsOf(first));
}

async function foundOrJoin(command: MasterCommand, adopter: Adopter): Promise<MasterPlan> {
  const { etcd, pki, cluster, compare, print } = adopter;
  const { apiUrl } = addressesOf(command.settings, givenAddress(command.settings) ?? '');
  const at = (adoption: Step, plan: MasterPlan): MasterPlan => ({ ...plan, record: { ...plan.record, adoption } });
  const { clock } = command.machine;
  let awaited = '';
  let untilMs = clock.nowMs() + MASTER_LIMITS.joinMs;
  for (; clock.nowMs() < untilMs; await sleep(clock, MASTER_LIMITS.retryMs)) {
    const { step, revision, reports } = await readProgress(etcd);
    const urls = reports.map((report) => report.apiUrl).filter((url) => url !== apiUrl);
    if (step?.stage === 'following' && urls.length > 0) return at(step, await planJoining(command, adopter, urls));
    if (step?.stage === 'following' && step.founder !== apiUrl) {
      if (awaited !== step.founder) print(`waiting for the first master, ${step.founder}`);
      awaited = step.founder;
      continue;
    }
    // Any other step is left from an earlier adoption.
    const { record } = await planMaster(command, print);
    const first = { stage: 'following', founder: apiUrl } as const;
    const authorities = completeAuthorities(pki);
    await compare({ record, cluster, authorities });
    if (await writeStep(etcd, first, revision)) return at(first, { record, cluster, authorities: () => authorities });
    untilMs = clock.nowMs() + MASTER_LIMITS.joinMs;
  }
  throw createFailure(`the first master, ${awaited}, is not ready; start it, or run keelson adopt --abandon there`);
}

/**
 * Plans the start of a master that joins the adopted ones. It creates its own token in etcd, so access to etcd is all
 * that it needs.
 */
async function planJoining(
  command: MasterCommand,
  { etcd, pki, cluster, compare, print }: Adopter,
  urls: readonly string[],
): Promise<MasterPlan> {
  const token = await createToken(etcd, command.machine, {
    caPem: pki.authorities['ca.crt'],
    ttlMs: MASTER_LIMITS.joinMs,
  });
  const settings = command.settings.with({ join: urls, token: tokenText(token) });
  const plan = await planMaster({ ...command, settings }, print).finally(() => deleteToken(etcd, token.id));
  const differing = differingNames(cluster.values, plan.cluster?.values ?? {}).map((name) =>
    name === RELEASE_KEY ? RELEASE_FLAG : name,
  );
  if (differing.length > 0)
    print(`the cluster's settings replace those in this master's manifests: ${differing.join(', ')}`);
  assert(plan.authorities !== undefined, 'a master that joins gets the keys');
  await compare({ record: plan.record, cluster: plan.cluster ?? cluster, authorities: plan.authorities() });
  return plan;
}
