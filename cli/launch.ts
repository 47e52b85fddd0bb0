import { setCollector } from '../io/node/collector.ts';
import { openBundle, type Program, type ProgramName } from './bundle.ts';

/**
 * Runs the command line, from the bundle where there is one, and answers the exit code. `calledAs`: a program called
 * `etcd` is a member and nothing else, one called `kube-apiserver` an API server.
 */
export async function launch(given: readonly string[], calledAs = 'keelson'): Promise<number> {
  const args = calledAs === 'kube-apiserver' ? apiServerArguments(given) : given;
  const name = programFor(calledAs === 'etcd' ? 'member' : args[0]);
  if (name === 'member-program') setCollector();
  const program = (await openBundle(name, args[0])) ?? (await MODULES[name]());
  return program.main(args, calledAs);
}

const MODULES: Readonly<Record<ProgramName, () => Promise<Program>>> = {
  'member-program': () => import('./member-program.ts'),
  'apiserver-program': () => import('./apiserver-program.ts'),
  program: () => import('./program.ts'),
};

function programFor(command: string | undefined): ProgramName {
  return command === 'member' || command === 'apiserver' ? `${command}-program` : 'program';
}

/**
 * `kube-apiserver --version` prints a line that scripts read; it comes before all other flags. Collecting garbage and
 * the like is kube-controller-manager's work there: tests that run without one count on objects that stay.
 */
function apiServerArguments(given: readonly string[]): readonly string[] {
  if (given.some((argument) => /^--version(?:=true)?$/.test(argument))) return ['version', '--kubernetes'];
  const namesControllers = given.some((argument) => /^--controllers(?:=|$)/.test(argument));
  return ['apiserver', ...(namesControllers ? [] : ['--controllers=']), ...given];
}
