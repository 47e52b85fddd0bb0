import { type PluginFlags, pluginFlagsError } from '../../apiserver/admission/build.ts';
import { ConfigurationError } from '../../apiserver/admission/configuration/error.ts';
import { readAdmissionConfiguration } from '../../apiserver/admission/configuration/read.ts';
import { ADMISSION } from '../../apiserver/admission/plugins.ts';
import type { AdmissionSettings } from '../../apiserver/admission/services.ts';
import { readPem, readText } from '../files.ts';
import type { Settings } from '../settings.ts';
import { suggestion } from '../suggest.ts';
import { UsageError } from '../usage-error.ts';
import { readFeatures } from './kube-gates.ts';
import type { ApiServerSettings } from './settings.ts';
import { readStaticManifests } from './static-manifests.ts';

export function admission(settings: Settings): ApiServerSettings['admission'] {
  const disable = settings.get('disable-admission-plugins');
  const implied = settings.mode === 'master' && !disable.includes('NodeRestriction') ? ['NodeRestriction'] : [];
  const enable = [...new Set([...implied, ...settings.get('enable-admission-plugins')])];
  const { plugins, manifests } = pluginConfigurations(settings);
  const wrong = pluginFlagsError({ enable, disable }, plugins);
  if (wrong !== undefined) throw pluginError(wrong, { enable, disable });
  const shared = {
    notReadyTolerationSeconds: settings.get('default-not-ready-toleration-seconds'),
    unreachableTolerationSeconds: settings.get('default-unreachable-toleration-seconds'),
    plugins,
    ...(manifests && { manifests }),
  };
  return { enable, disable, settings: shared };
}

/** Adds a suggestion to the problem if a plugin is unknown. */
function pluginError(problem: string, { enable, disable }: PluginFlags): UsageError {
  const known = ADMISSION.map(({ name }) => name);
  const unknown = [...enable, ...disable].find((name) => !known.includes(name));
  const setting = unknown === undefined || enable.includes(unknown) ? 'enable' : 'disable';
  const message = `--${problem}${unknown === undefined ? '' : suggestion(unknown, known)}`;
  return new UsageError(message, { setting: `${setting}-admission-plugins`, item: unknown });
}

function pluginConfigurations(
  settings: Settings,
): Required<Pick<AdmissionSettings, 'plugins'>> & Pick<AdmissionSettings, 'manifests'> {
  const flag = 'admission-control-config-file';
  const path = settings.get(flag);
  if (path === '') return { plugins: {} };
  try {
    const plugins = readAdmissionConfiguration(path, (file, form) =>
      (form === 'pem' ? readPem : readText)(file, `--${flag}`),
    );
    return { plugins, manifests: readStaticManifests(plugins, readFeatures(settings)) };
  } catch (error) {
    if (error instanceof ConfigurationError)
      throw new UsageError(`--${flag}: ${error.message}`, { setting: flag, cause: error });
    throw error;
  }
}
