/** Plans the restore that precedes the setup of a master. It does no I/O. */

import { conflict } from './findings.ts';
import type { Facts, Plan, Restore, SetupState, Step, Texts } from './model.ts';
import { DATA_DIRECTORY, FILES } from './places.ts';
import { planSetup } from './plan.ts';
import { ADD_USER } from './services.ts';
import { hashOf, remove, run, when } from './steps.ts';

/** Returns the text by which the record recognizes a repeated restore. */
export const idOf = ({ source }: Restore): string => hashOf(JSON.stringify(source));

/** Reports whether an earlier run of the same command has completed the restore, and failed later. */
export const isRestored = (restore: Restore, facts: Facts): boolean =>
  facts.master === 'member' && facts.record.restoring === idOf(restore);

/** Returns the steps to a restored master that has started once, with the findings of the setup that follows. */
export function planRestore(restore: Restore, state: SetupState): Plan {
  const { facts, request } = state;
  // `keelson server --restore` itself replaces a point that it has rejected.
  const hasData = facts.master !== 'none' || (facts.hasStore && restore.source.type === 'snapshot');
  const isOccupied = hasData && facts.record.restoring !== idOf(restore) && !request.isDryRun;
  const ifRestored =
    facts.master === 'member'
      ? 'if this machine was just restored, nothing remains to do (sudo keelson status shows it). Otherwise, '
      : '';
  // An interrupted setup leaves a configuration that would create or join another cluster.
  const leftovers = when(FILES.token in facts.hashes, FILES.config, FILES.token);
  const hashes = Object.fromEntries(Object.entries(facts.hashes).filter(([path]) => path !== FILES.token));
  const steps = [
    ...when(!facts.hasServiceUser, ADD_USER),
    ...when(facts.activeUnits.includes('keelson-server'), run('systemctl', 'stop', 'keelson-server')),
    ...leftovers.map(remove),
    ...when(!facts.hasStore, ...snapshotSteps(restore, { isDryRun: false })),
    serverStep(restore, state, '--exit-when-ready'),
  ];
  return {
    findings: [
      ...conflict(
        'Data',
        isOccupied,
        `${ifRestored}${DATA_DIRECTORY} has data; if the cluster is lost, stop every master and set its data aside (docs/backup/recovery.md)`,
      ),
      ...planSetup({ ...state, facts: { ...facts, hashes, master: 'member' } }).findings,
    ],
    stages: [{ title: 'Restoring the cluster', steps }],
  };
}

/** Returns the command that prints the restore's own plan, and changes nothing. */
export const trialOf = (restore: Restore, state: SetupState): Step =>
  snapshotSteps(restore, { isDryRun: true })[0] ?? serverStep(restore, state, '--dry-run');

function snapshotSteps(
  { source, keys, switches }: Restore,
  { isDryRun }: { readonly isDryRun: boolean },
): readonly Step[] {
  if (source.type !== 'snapshot') return [];
  const flags = [...when(switches.includes('allow-data-loss'), '--allow-data-loss'), ...when(isDryRun, '--dry-run')];
  const args = ['snapshot', 'restore', source.file, `--pki=${keys}`, ...flags];
  // The first start prints the plan that counts.
  return [{ type: 'keelson', args, isQuiet: !isDryRun }];
}

function serverStep({ source, keys, switches }: Restore, state: SetupState, mode: string): Step {
  const { request, cluster } = state;
  const settings: Texts = {
    ...(source.type === 'snapshot' ? { init: 'true' } : { restore: source.point, 'backup-key-file': keys }),
    ...(source.type === 'archive' && source.timeline !== '' && { 'restore-timeline': source.timeline }),
    ...Object.fromEntries(switches.map((name) => [name, 'true'])),
    name: request.name,
    'advertise-address': cluster.address,
    ...request.machineSettings,
    ...request.clusterSettings,
  };
  const flags = Object.entries(settings).map(([name, text]) => `--${name}=${text}`);
  return { type: 'keelson', args: ['server', ...flags, mode] };
}
