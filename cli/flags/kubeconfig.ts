import { UsageError } from '../../config/usage-error.ts';
import { type KubeContext, type KubeconfigChoice, KubeconfigError, loadKubeconfig } from '../../kube/kubeconfig.ts';

/** Reads the context that --kubeconfig and --context select. Errors: UsageError. */
export function readKubeconfig(choice: KubeconfigChoice): KubeContext {
  try {
    return loadKubeconfig(choice);
  } catch (error) {
    throw error instanceof KubeconfigError ? new UsageError(`--kubeconfig: ${error.message}`) : error;
  }
}
