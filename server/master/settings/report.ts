import { shell } from '../../../base/shell-word.ts';
import type { OperatorAction } from '../../../config/error-class.ts';
import type { SettingsState } from '../state/settings/record.ts';
import { releaseStateOf } from '../state/settings/release.ts';

export interface SettingsProblem {
  readonly master?: string;
  readonly problem: string;
  readonly remedy: string;
  readonly actions?: readonly OperatorAction[];
}

export function problemsOf({ record, masters }: SettingsState): readonly SettingsProblem[] {
  if (record === undefined) {
    if (!masters.every(({ report }) => report?.isProven)) return [];
    const problem = 'the cluster has no settings yet, because its masters differ in prefix, ranges, issuer or keys';
    return [{ problem, remedy: 'run keelson config diff, and restart the masters with equal flags' }];
  }
  const wanted = record.changeVersion ?? record.version;
  const differences = masters.flatMap(({ name: master, report }): readonly SettingsProblem[] => {
    if (report?.version !== wanted) {
      const problem = `${master} does not run version ${wanted} of the cluster's settings yet`;
      return [
        { master, problem, remedy: `if this lasts, check that ${master} runs and is upgraded, and read its log` },
      ];
    }
    return report.differences.map((name) => ({
      master,
      problem: `--${name} on ${master} (${report.sources[name] ?? 'replaced'}) differs from the cluster's value`,
      remedy: `run keelson config diff; remove --${name} on ${master} and restart it, or give all masters the same value`,
    }));
  });
  const { current, next, former } = releaseStateOf(record);
  if (former === undefined || next !== undefined) return differences;
  const problem = `the change from Kubernetes ${former} to ${current} is unfinished`;
  return [
    ...differences,
    {
      problem,
      remedy: `if the masters do not finish it, run ${shell`keelson upgrade --to ${current}`}`,
      actions: ['finish-upgrade'],
    },
  ];
}
