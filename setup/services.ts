/** The steps that a setup and an update share. */

import { MODULES, sysctlConfig } from './contents.ts';
import { protectionFiles, swapFiles } from './memory.ts';
import type { Facts, FileSpec, SetupState, Stage, Step } from './model.ts';
import { DATA_DIRECTORY, FILES, SERVICE_USER } from './places.ts';
import { hashOf, isWritable, run, when, write } from './steps.ts';

/** Creates the user of the services. */
export const ADD_USER = run(
  'useradd',
  '--system',
  '--user-group',
  `--home-dir=${DATA_DIRECTORY}`,
  '--shell=/usr/sbin/nologin',
  SERVICE_USER,
);

/** Returns the steps that configure the kernel and systemd. */
export function systemSteps(state: SetupState): readonly Step[] {
  const { facts, cluster } = state;
  return [
    ...when(!facts.hasServiceUser, ADD_USER),
    ...changedFiles(facts, [MODULES, sysctlConfig(cluster), ...protectionFiles(state), ...swapFiles(state)]).map(write),
    ...when(facts.missingModules.length > 0, run('modprobe', '--all', ...facts.missingModules)),
    run('/lib/systemd/systemd-sysctl', FILES.sysctl),
    run('systemctl', 'daemon-reload'),
  ];
}

/**
 * Returns the steps that write a service's files and start it. It restarts only if its files change, or if an
 * interrupted run may have changed them.
 */
export function serviceSteps(
  facts: Facts,
  unit: string,
  { files, isStale = false }: { readonly files: readonly FileSpec[]; readonly isStale?: boolean },
): readonly Step[] {
  const changed = changedFiles(facts, files);
  const restarts = isStale || facts.record.setup?.isComplete === false || replacesAny(facts, files);
  // `enable` also reloads the unit's drop-ins.
  return [...changed.map(write), control('enable', unit), control(restarts ? 'restart' : 'start', unit)];
}

/** Reports whether a plan gives any of the files other contents. */
export const replacesAny = (facts: Facts, files: readonly FileSpec[]): boolean =>
  changedFiles(facts, files).some(({ path }) => isWritable(facts, path));

/** Returns the files whose contents differ from those on the machine. */
export const changedFiles = ({ hashes }: Facts, files: readonly FileSpec[]): readonly FileSpec[] =>
  files.filter(({ path, text }) => hashes[path] !== hashOf(text));

/** Returns a call of systemctl whose failure quotes the unit's journal. */
export const control = (verb: string, unit: string): Step => ({
  type: 'run',
  argv: ['systemctl', verb, unit],
  journal: unit,
});

/** Drops the steps that would replace or remove a file of the user's, and the stages without steps. */
export function allowedStages(facts: Facts, stages: readonly Stage[]): readonly Stage[] {
  const isAllowed = (step: Step): boolean =>
    (step.type !== 'write' && step.type !== 'remove') || isWritable(facts, step.path);
  return stages
    .map(({ title, steps }) => ({ title, steps: steps.filter(isAllowed) }))
    .filter(({ steps }) => steps.length > 0);
}
