import { RELEASE_FLAG } from '../server/master/state/settings/release.ts';
import { tokenText } from '../server/master/state/token.ts';
import { checkMachine } from './checks.ts';
import { containerdFiles } from './containerd.ts';
import { balancerConfig, bootstrapSettings, masterConfig, secretFile } from './contents.ts';
import { formatCredentials } from './credentials.ts';
import { conflict, warning } from './findings.ts';
import { installSteps } from './install.ts';
import { kubeletFiles } from './kubelet.ts';
import { finalVersionOf, findMissingPackages, type MissingPackages } from './missing-packages.ts';
import type { Facts, FileSpec, Finding, Plan, SetupState, Stage, Step } from './model.ts';
import { FILES, NODE } from './places.ts';
import { allowedStages, changedFiles, control, serviceSteps, systemSteps } from './services.ts';
import { hashOf, isWritable, remove, run, stateOf, task, when, write } from './steps.ts';
import { podNetworkRemoval } from './undo.ts';

/** Returns the steps from the machine's state to a ready master or worker. It does no I/O. */
export function planSetup(state: SetupState): Plan {
  const { request, facts, cluster } = state;
  const missing = findMissingPackages(state);
  const isMaster = request.role === 'master';
  const isNewContainerd = request.installs && missing.containerd.length > 0;
  const containerd = containerdFiles(state, finalVersionOf('containerd', state, missing));
  const wanted: readonly Stage[] = [
    { title: 'Installing programs', steps: when(request.installs, ...installSteps(state, missing)) },
    { title: 'Configuring the system', steps: systemSteps(state) },
    {
      title: 'Starting containerd',
      steps: serviceSteps(facts, 'containerd', { files: containerd, isStale: isNewContainerd }),
    },
    { title: 'Starting the master', steps: isMaster ? masterSteps(state) : [] },
    {
      title: 'Starting the balancer',
      steps: serviceSteps(facts, 'keelson-balance', { files: [balancerConfig(cluster)] }),
    },
    { title: 'Joining as a node', steps: nodeSteps(state, missing) },
    {
      title: 'Waiting for the node',
      steps: [
        task('await-node'),
        ...when(facts.record.setup?.isComplete !== true, task('annotate')),
        // An interrupted kubeadm leaves its token there. The kubelet needs it until it has a certificate.
        ...when(facts.record.setup?.isComplete === false, run('rm', '-f', NODE.bootstrapKubeconfig)),
      ],
    },
  ];
  return {
    findings: [...checkMachine(state, missing), ...checkFiles(state, wanted)],
    stages: allowedStages(facts, wanted),
  };
}

/**
 * Returns the steps that configure and start a master. The first start has a configuration of its own. The final one
 * has no shared settings, which would override `keelson config set`. It has `join` without a token, so that an emptied
 * disk never creates a second cluster.
 */
function masterSteps(state: SetupState): readonly Step[] {
  const { request, facts, cluster, credentials } = state;
  const lasting = masterConfig(state, { join: cluster.apiUrls.join() });
  const text = formatCredentials(credentials ?? {});
  const variables = when<FileSpec>(text !== '', { path: FILES.credentials, text, mode: 0o600 });
  const start = (...files: readonly FileSpec[]) =>
    serviceSteps(facts, 'keelson-server', { files: [...variables, ...files] });
  const last = [
    task('allow-learning'),
    task('offer-serving'),
    ...when(isWritable(facts, facts.administrator.kubeconfig), task('kubeconfig')),
  ];
  if (!isFirstStart(facts)) return [...start(lasting), ...last];
  if (cluster.caHash === undefined)
    return [
      ...start(...bootstrapFiles(state)),
      task('finish-bootstrap'),
      write(lasting),
      control('restart', 'keelson-server'),
      ...when('backup-url' in request.clusterSettings, task('await-backup')),
      remove(FILES.token),
      ...last,
    ];
  const { join } = request;
  const token = join === undefined ? [] : [secretFile(FILES.token, tokenText(join.token))];
  const first = masterConfig(state, { join: (join?.urls ?? cluster.apiUrls).join(), 'token-file': FILES.token });
  return [...start(...token, first), write(lasting), remove(FILES.token), ...last];
}

/**
 * Reports whether setup's first start of the master is still to come or unfinished, which its token file shows. A
 * master that another command is rebuilding or restoring has no such file.
 */
const isFirstStart = (facts: Facts): boolean => facts.master === 'none' || FILES.token in facts.hashes;

/**
 * Returns the files for the first master's first start. With a pre-shared token, the master prints no token of its own
 * into the journal. An existing key is never replaced.
 */
function bootstrapFiles(state: SetupState): readonly FileSpec[] {
  const { request, facts, cluster, fresh } = state;
  const secrets = [
    secretFile(FILES.token, fresh.token),
    ...when('backup-url' in request.clusterSettings, secretFile(FILES.backupKey, fresh.backupKey)),
  ];
  const settings = {
    init: 'true',
    'token-file': FILES.token,
    [RELEASE_FLAG]: cluster.release,
    ...bootstrapSettings(request, cluster.address),
  };
  return [...secrets.filter(({ path }) => !(path in facts.hashes)), masterConfig(state, settings)];
}

function nodeSteps(state: SetupState, missing: MissingPackages): readonly Step[] {
  const { facts, request } = state;
  const files = kubeletFiles(state, finalVersionOf('kubelet', state, missing));
  const join = [
    ...changedFiles(facts, files).map(write),
    control('enable', 'kubelet'),
    control('stop', 'kubelet'),
    ...when(facts.record.setup === undefined, ...podNetworkRemoval(facts)),
    task('join'),
  ];
  return [
    ...(facts.isNode ? serviceSteps(facts, 'kubelet', { files }) : join),
    ...when(request.role === 'master', task('label')),
  ];
}

/**
 * Returns the findings for files that setup would write, but that are edited or not its own. Such a file may stay as
 * long as setup has nothing new to put into it.
 */
function checkFiles({ facts, request }: SetupState, stages: readonly Stage[]): readonly Finding[] {
  const writes = stages.flatMap(({ steps }) => steps).filter((step) => step.type === 'write');
  const blocked = new Set(writes.map(({ path }) => path).filter((path) => !isWritable(facts, path)));
  const { kubeconfig } = facts.administrator;
  const keepsKubeconfig = request.role === 'master' && !isWritable(facts, kubeconfig);
  return [
    ...[...blocked].flatMap((path) => {
      const isNew = writes.some((file) => file.path === path && !facts.record.files[path]?.includes(hashOf(file.text)));
      const origin = stateOf(facts, path) === 'edited' ? 'was edited' : 'is not from keelson setup';
      return [
        ...conflict('File', isNew, `${path} ${origin}, and needs other contents; move it away`),
        ...warning('File', !isNew, `${path} was edited, and stays as it is`),
      ];
    }),
    ...warning('File', keepsKubeconfig, `${kubeconfig} stays as it is; sudo keelson kubeconfig prints a new one`),
  ];
}
