import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { defaultMasterDirectory } from '../../config/master-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import {
  type KubeContext,
  type KubeconfigChoice,
  KubeconfigError,
  kubeconfigPaths,
  loadKubeconfig,
} from '../../kube-client/kubeconfig.ts';
import { type MasterPaths, pathsOf } from '../../server/master/state/directory.ts';

/** The flags that select a cluster. */
export interface ClusterChoice extends KubeconfigChoice {
  readonly dataDir?: string | undefined;
}

/** Returns the given data directory; or this machine's master, if kubectl would find no kubeconfig. */
export function findDataDirectory(choice: ClusterChoice): MasterPaths | undefined {
  if (choice.dataDir === '') throw new UsageError('--data-dir must not be empty');
  if (choice.dataDir !== undefined) return pathsOf(resolve(choice.dataDir));
  if (hasKubeconfig(choice)) return undefined;
  const paths = pathsOf(defaultMasterDirectory());
  return existsSync(paths.record) ? paths : undefined;
}

/** Reports whether a flag, a kubeconfig or this machine's master names a cluster. */
export const namesCluster = (choice: ClusterChoice): boolean =>
  choice.context !== undefined || hasKubeconfig(choice) || findDataDirectory(choice) !== undefined;

const hasKubeconfig = ({ kubeconfig }: ClusterChoice): boolean =>
  Boolean(kubeconfig || process.env['KUBECONFIG']) || kubeconfigPaths({}).some(existsSync);

/** Reads the selected context. Errors: UsageError. */
export function readKubeconfig(choice: ClusterChoice): KubeContext {
  const inDirectory = choice.kubeconfig ? undefined : findDataDirectory(choice)?.kubeconfig;
  try {
    return loadKubeconfig({ kubeconfig: inDirectory ?? choice.kubeconfig, context: choice.context });
  } catch (error) {
    throw error instanceof KubeconfigError
      ? new UsageError(`${inDirectory ? '--data-dir' : '--kubeconfig'}: ${error.message}`, { cause: error })
      : error;
  }
}
