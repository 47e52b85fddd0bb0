/**
 * Installs an unpacked tarball. Two directories cannot be exchanged in one step, but a link can be replaced. So the
 * command's link points to a bridge, a complete copy of the new version, while the installed directory is replaced.
 * After any interruption, `keelson` is entirely the old version or entirely the new one. It does no I/O.
 */

import type { Step } from '../model.ts';
import { run, when } from '../steps.ts';

/** The installed directory and its bridge, below the prefix. */
export const HOME = 'lib/keelson';
export const BRIDGE = 'lib/keelson-bridge';
/** Has only links into the installed directory. */
export const MANUAL = 'share/doc/keelson';
export const COMMAND = 'bin/keelson';

/** A tarball, and the place where it is installed. */
export interface Unpacked {
  readonly source: string;
  readonly prefix: string;
  /** The command's file, below `HOME`. */
  readonly program: string;
  readonly hasManual: boolean;
  /** The remaining files, which are systemd's, below `source`. */
  readonly files: readonly string[];
  /** Whether an interrupted installation has left the command on the bridge. */
  readonly isBridged: boolean;
}

/** Returns the steps. None of them changes the directory to which the command points. */
export function tarballSteps({ source, prefix, program, hasManual, files, isBridged }: Unpacked): readonly Step[] {
  const home = `${prefix}/${HOME}`;
  const bridge = `${prefix}/${BRIDGE}`;
  const command = `${prefix}/${COMMAND}`;
  const sync = run('sync', '--file-system', `${prefix}/lib`, `${prefix}/bin`);
  const pointTo = (directory: string): readonly Step[] => [
    run('ln', '-sfT', `../${directory}/${program}`, `${command}.new`),
    sync,
    run('mv', '-fT', `${command}.new`, command),
    sync,
  ];
  // A running master starts its children from the installed directory, so that is absent only between two renames.
  const leaveBridge = [
    run('rm', '-rf', `${home}.new`, `${home}.old`),
    run('cp', '-al', bridge, `${home}.new`),
    run('mkdir', '-p', home),
    run('mv', '-T', home, `${home}.old`),
    run('mv', '-T', `${home}.new`, home),
    ...pointTo(HOME),
  ];
  const clear = run('rm', '-rf', bridge, `${home}.old`);
  return [
    ...when(isBridged, ...leaveBridge),
    clear,
    run('cp', '-a', `${source}/${HOME}`, bridge),
    ...files.map((file) => run('install', '-D', '-m', '644', `${source}/${file}`, `${prefix}/${file}.new`)),
    ...pointTo(BRIDGE),
    ...files.map((file) => run('mv', '-fT', `${prefix}/${file}.new`, `${prefix}/${file}`)),
    ...leaveBridge,
    clear,
    run('rm', '-rf', `${prefix}/${MANUAL}`),
    ...when(
      hasManual,
      run('mkdir', '-p', `${prefix}/${MANUAL}`),
      run('cp', '-aT', `${source}/${MANUAL}`, `${prefix}/${MANUAL}`),
    ),
  ];
}
