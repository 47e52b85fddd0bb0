import { API_CONTROLLERS } from '../../apiserver/controller-runner/names.ts';
import { WORKLOAD_CONTROLLERS, WORKLOADS } from '../../workloads/names.ts';
import type { Settings } from '../settings.ts';
import { suggestion } from '../suggest.ts';
import { UsageError } from '../usage-error.ts';

/** The controllers that --controllers can switch on and off. */
export const SWITCHABLE_CONTROLLERS: readonly string[] = [...API_CONTROLLERS, ...WORKLOAD_CONTROLLERS];

/**
 * Returns the enabled controllers. `*` selects the defaults, as in kube-controller-manager; `workloads` selects all
 * controllers that workloads need.
 */
export function controllers(settings: Settings): readonly string[] {
  const names = settings.get('controllers');
  const known = [WORKLOADS, ...SWITCHABLE_CONTROLLERS];
  for (const name of names) {
    const plain = name.replace(/^-/, '');
    if (!['*', ...known].includes(plain) || name === '-*')
      throw new UsageError(`--controllers: "${name}" is not known${suggestion(plain, known)}`, {
        setting: 'controllers',
        item: name,
      });
  }
  const all = (name: string): string => (API_CONTROLLERS.some((known) => known === name) ? '*' : WORKLOADS);
  return SWITCHABLE_CONTROLLERS.filter((name) => {
    if (names.includes(name)) return true;
    return names.includes(all(name)) && !names.includes(`-${name}`) && !names.includes(`-${all(name)}`);
  });
}
