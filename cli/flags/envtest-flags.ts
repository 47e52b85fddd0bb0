import type { Given } from '../../config/flag.ts';
import { RELEASE_ROW } from '../../config/table/release.ts';
import { parseFlags } from '../../config/values.ts';
import type { WorkloadController } from '../../workloads/names.ts';
import { MAX_NODES } from '../../workloads/nodes/limits.ts';
import { ALLOW_FAULTS, EXIT_WITH_TEST } from '../flags-file.ts';

/** The flags that choose what envtest's API server serves and runs. */
export const SERVER_FLAGS = {
  'emulated-version': RELEASE_ROW,
  controllers: {
    type: 'switch',
    help: 'collect garbage and delete namespaces, as a real cluster does',
  },
  'simulated-nodes': {
    type: 'integer',
    help: 'also run the workload controllers and the scheduler, with this many simulated nodes',
    min: 1,
    max: MAX_NODES,
  },
} as const;

/** The flags of `keelson envtest`. */
export const ENVTEST_FLAGS = {
  ...SERVER_FLAGS,
  'allow-faults': {
    type: 'switch',
    help: 'let tests inject faults and advance the clock; implies --exit-with-test',
  },
  'exit-with-test': {
    type: 'switch',
    help: 'end the servers and remove their temporary files if the test that started them is killed',
  },
} as const;

/** These remove the finalizers that admission adds, which would keep a namespace from being deleted. */
const FINALIZING: readonly WorkloadController[] = ['pv-protection', 'pvc-protection', 'vac-protection'];

/** Returns the lines of a folder's file of flags. Errors: UsageError. */
export function folderFlags(given: Given): readonly string[] {
  const flags = parseFlags(ENVTEST_FLAGS, given);
  const release = flags.given('emulated-version');
  const nodes = flags.get('simulated-nodes');
  const controllers = flags.get('controllers') ? [`--controllers=*,${FINALIZING.join()}`] : [];
  return [
    '--allow-privileged=true',
    ...(release === undefined ? [] : [`--emulated-version=${release}`]),
    ...(nodes === undefined ? controllers : ['--controllers=*,workloads', `--simulated-nodes=${nodes}`]),
    ...(flags.get('allow-faults') ? [ALLOW_FAULTS] : []),
    ...(flags.get('allow-faults') || flags.get('exit-with-test') ? [EXIT_WITH_TEST] : []),
  ];
}
