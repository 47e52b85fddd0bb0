import { ConfigFileError } from '../apiserver/scheme/config-file.ts';
import { readKubeconfig, type WebhookTarget } from '../apiserver/webhooks/kubeconfig-file.ts';
import { nodeFiles } from '../io/node/files.ts';
import { readText } from './files.ts';
import type { SettingName, Settings } from './settings.ts';
import { UsageError } from './usage-error.ts';

/** Reads the file of a flag with `read`. Errors: UsageError that names the flag, the file and the cause. */
export function readConfig<T>(flag: string, path: string, read: (text: string) => T, files = nodeFiles): T {
  const text = readText(path, `--${flag}`, files);
  try {
    return read(text);
  } catch (error) {
    // Expression errors point at the fault on a second line, which a one-line message must drop.
    if (error instanceof ConfigFileError)
      throw new UsageError(
        `--${flag}: ${path}: ${error.message.replace(/\n \|[^\n]*/g, '').replace(/\s*\n\s*/g, ' ')}`,
        { setting: flag, cause: error },
      );
    throw error;
  }
}

/** Reads a webhook from the kubeconfig that a flag names. Errors: UsageError. */
export function readWebhook(settings: Settings, flag: SettingName<string>): WebhookTarget {
  const path = settings.get(flag);
  return readConfig(flag, path, (text) => readKubeconfig(text, path, nodeFiles.read));
}
