import { RELEASE_FLAG } from '../master/state/settings/release.ts';
import { tokenText } from '../master/state/token.ts';
import { cgroupDriverOf, checkMachine, conflict, warning } from './checks.ts';
import {
  balancerConfig,
  bootstrapSettings,
  CONTAINERD_CONFIG,
  kubeletConfig,
  MODULES,
  masterConfig,
  secretFile,
  sysctlConfig,
} from './contents.ts';
import { formatCredentials } from './credentials.ts';
import { findLacks, installSteps } from './install.ts';
import type { Facts, FileSpec, Finding, Plan, Situation, Stage, Step } from './model.ts';
import { DATA_DIRECTORY, FILES, NODE, SERVICE_USER } from './places.ts';
import { hashOf, isWritable, remove, run, stateOf, task, when, write } from './steps.ts';

/** Creates the user of the services. */
export const ADD_USER = run(
  'useradd',
  '--system',
  '--user-group',
  `--home-dir=${DATA_DIRECTORY}`,
  '--shell=/usr/sbin/nologin',
  SERVICE_USER,
);

/** Returns the steps from the machine's state to a ready master or worker. It does no I/O. */
export function planSetup(situation: Situation): Plan {
  const { request, facts, cluster } = situation;
  const lacks = findLacks(situation);
  const isMaster = request.role === 'master';
  const isNewContainerd = request.installs && lacks.containerd.length > 0;
  const containerd = when(isWritable(facts, FILES.containerd), CONTAINERD_CONFIG);
  const wanted: readonly Stage[] = [
    { title: 'Installing programs', steps: when(request.installs, ...installSteps(situation, lacks)) },
    { title: 'Configuring the system', steps: systemSteps(situation) },
    {
      title: 'Starting containerd',
      steps: serviceSteps(facts, 'containerd', { files: containerd, isStale: isNewContainerd }),
    },
    { title: 'Starting the master', steps: isMaster ? masterSteps(situation) : [] },
    {
      title: 'Starting the balancer',
      steps: serviceSteps(facts, 'keelson-balance', { files: [balancerConfig(cluster)] }),
    },
    { title: 'Joining as a node', steps: nodeSteps(situation) },
    {
      title: 'Waiting for the node',
      steps: [
        task('await-node'),
        // An interrupted kubeadm leaves its token there. The kubelet needs it until it has a certificate.
        ...when(facts.record.setup?.isComplete === false, run('rm', '-f', NODE.bootstrapKubeconfig)),
      ],
    },
  ];
  const isAllowed = (step: Step): boolean => !('path' in step) || isWritable(facts, step.path);
  return {
    findings: [...checkMachine(situation, lacks), ...checkFiles(situation, wanted)],
    stages: wanted
      .map(({ title, steps }) => ({ title, steps: steps.filter(isAllowed) }))
      .filter(({ steps }) => steps.length > 0),
  };
}

function systemSteps({ facts, cluster }: Situation): readonly Step[] {
  return [
    ...when(!facts.hasServiceUser, ADD_USER),
    ...changedFiles(facts, [MODULES, sysctlConfig(cluster)]).map(write),
    ...when(facts.missingModules.length > 0, run('modprobe', '--all', ...facts.missingModules)),
    run('/lib/systemd/systemd-sysctl', FILES.sysctl),
    run('systemctl', 'daemon-reload'),
  ];
}

/**
 * A master's first start has a configuration of its own. The lasting one has no shared settings, which would override
 * `keelson config set`, and has `join` without a token, so that an emptied disk never creates a second cluster.
 */
function masterSteps(situation: Situation): readonly Step[] {
  const { request, facts, cluster, credentials } = situation;
  const lasting = masterConfig(situation, { join: cluster.apiUrls.join() });
  const text = formatCredentials(credentials ?? {});
  const variables = when<FileSpec>(text !== '', { path: FILES.credentials, text, mode: 0o600 });
  const start = (...files: readonly FileSpec[]) =>
    serviceSteps(facts, 'keelson-server', { files: [...variables, ...files] });
  const last = [task('allow-learning'), ...when(isWritable(facts, facts.administrator.kubeconfig), task('kubeconfig'))];
  if (!isFirstStart(facts)) return [...start(lasting), ...last];
  if (cluster.caHash === undefined)
    return [
      ...start(...bootstrapFiles(situation)),
      task('finish-bootstrap'),
      write(lasting),
      control('restart', 'keelson-server'),
      ...when('backup-url' in request.clusterSettings, task('await-backup')),
      remove(FILES.token),
      ...last,
    ];
  const { join } = request;
  const token = join === undefined ? [] : [secretFile(FILES.token, tokenText(join.token))];
  const first = masterConfig(situation, { join: (join?.urls ?? cluster.apiUrls).join(), 'token-file': FILES.token });
  return [...start(...token, first), write(lasting), remove(FILES.token), ...last];
}

/** A master that another command is rebuilding or restoring has no such token. */
const isFirstStart = (facts: Facts): boolean => facts.master === 'none' || FILES.token in facts.hashes;

/** With a pre-shared token, the master prints no token of its own into the journal. An existing key is never replaced. */
function bootstrapFiles(situation: Situation): readonly FileSpec[] {
  const { request, facts, cluster, fresh } = situation;
  const secrets = [
    secretFile(FILES.token, fresh.token),
    ...when('backup-url' in request.clusterSettings, secretFile(FILES.backupKey, fresh.backupKey)),
  ];
  const settings = {
    init: 'true',
    'token-file': FILES.token,
    [RELEASE_FLAG]: cluster.release,
    ...bootstrapSettings(request),
  };
  return [...secrets.filter(({ path }) => !(path in facts.hashes)), masterConfig(situation, settings)];
}

function nodeSteps({ facts, request }: Situation): readonly Step[] {
  const files = [kubeletConfig(cgroupDriverOf(facts))];
  const join = [
    ...changedFiles(facts, files).map(write),
    control('enable', 'kubelet'),
    control('stop', 'kubelet'),
    task('join'),
  ];
  return [
    ...(facts.isNode ? serviceSteps(facts, 'kubelet', { files }) : join),
    ...when(request.role === 'master', task('label')),
  ];
}

/** A service restarts only if its files change, or if an interrupted run may have changed them. */
function serviceSteps(
  facts: Facts,
  unit: string,
  { files, isStale = false }: { readonly files: readonly FileSpec[]; readonly isStale?: boolean },
): readonly Step[] {
  const changed = changedFiles(facts, files);
  const restarts =
    isStale || facts.record.setup?.isComplete === false || changed.some(({ path }) => isWritable(facts, path));
  return [...changed.map(write), control('enable', unit), control(restarts ? 'restart' : 'start', unit)];
}

const changedFiles = ({ hashes }: Facts, files: readonly FileSpec[]): readonly FileSpec[] =>
  files.filter(({ path, text }) => hashes[path] !== hashOf(text));

const control = (verb: string, unit: string): Step => ({ type: 'run', argv: ['systemctl', verb, unit], journal: unit });

/** An edited file may stay as long as setup has nothing new to put into it. */
function checkFiles({ facts, request }: Situation, stages: readonly Stage[]): readonly Finding[] {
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
