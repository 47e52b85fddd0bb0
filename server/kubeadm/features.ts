/** The feature gates and API versions that a cluster has switched on or off. */
import { KINDS } from '../../apiserver/api/kinds.ts';
import { parseRuntimeConfig, unservedKeys } from '../../apiserver/api/runtime-config.ts';
import { featuresOf } from '../../apiserver/scheme/features.ts';
import { ALL_GATES, isOnByDefault } from '../../apiserver/scheme/gates.ts';
import type { Release } from '../../apiserver/scheme/releases.ts';
import { gateProblems, readGates } from '../../config/apiserver/kube-gates.ts';
import type { Findings } from './findings.ts';
import type { Manifest } from './manifests.ts';

interface Target {
  readonly apiServer: Manifest;
  readonly release: Release;
  readonly findings: Findings;
}

/** Returns the API server's gates without those that the release rejects, and reports each loss. */
export function translateGates({ apiServer, release, findings }: Target): string {
  const gates = new Map(findings.attempt('kube-apiserver', () => gatesIn(apiServer.flags.get('feature-gates'))));
  // Dropping a gate can leave another one without a gate that it needs.
  for (let [problem] = gateProblems(release, gates); problem !== undefined; [problem] = gateProblems(release, gates)) {
    const [name = ''] = problem.pair.split('=');
    if (!isDefault(name, gates.get(name), release))
      findings.differ(`kube-apiserver/${problem.pair}`, `this feature gate is dropped: ${problem.why}`);
    if (!gates.delete(name)) break;
  }
  return [...gates].map((pair) => pair.join('=')).join();
}

/** Reports whether the gates of a controller manager or a scheduler make it differ from Keelson's. */
export function hasOwnGates(text: string, { apiServer, release, findings }: Target): boolean {
  const differs = (): boolean => {
    const shared = gatesIn(apiServer.flags.get('feature-gates'));
    const isShared = (name: string, value: boolean): boolean =>
      shared.get(name) === value && ALL_GATES.has(name) && ALL_GATES.get(name)?.support === undefined;
    return [...gatesIn(text)].some(([name, value]) => !isDefault(name, value, release) && !isShared(name, value));
  };
  return findings.attempt('settings', differs) ?? true;
}

const gatesIn = (text = ''): ReadonlyMap<string, boolean> => readGates(text.split(',').filter(Boolean), []);

function isDefault(name: string, value: boolean | undefined, release: Release): boolean {
  const facts = ALL_GATES.get(name);
  return facts !== undefined && isOnByDefault(facts, release) === value;
}

/** Reports the alpha and beta versions that --runtime-config enables and that Keelson does not serve. */
export function checkApiVersions({ apiServer, release, findings }: Target): void {
  const config = parseRuntimeConfig(apiServer.flags.get('runtime-config') ?? '');
  // The check of the settings reports a malformed flag.
  if (typeof config === 'string') return;
  for (const key of unservedKeys(KINDS, config, featuresOf(release))) {
    if (/^api\/(?:all|alpha|beta)$|\/v\d+(?:alpha|beta)\d/.test(key))
      findings.differ(
        `kube-apiserver/${key}`,
        '--runtime-config enables versions that Keelson does not serve; move their clients and files to stable ones',
      );
  }
}
