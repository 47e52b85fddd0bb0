import { SWITCHABLE_CONTROLLERS } from '../../config/apiserver/controller-selection.ts';
import { WORKLOADS } from '../../workloads/names.ts';

/**
 * Returns a controller's name without dashes and the suffix -controller. Kubernetes' two names for a controller, and
 * Keelson's name, mostly differ only in those.
 */
const keyOf = (name: string): string => name.replace(/-controller$/, '').replaceAll('-', '');

/** Keelson's controllers by `keyOf` their other names. */
const RENAMED: Readonly<Record<string, string>> = {
  csrapproving: 'certificatesigningrequest-approving',
  csrcleaner: 'certificatesigningrequest-cleaner',
  csrsigning: 'certificatesigningrequest-signing',
  endpoint: 'endpoints',
  horizontalpodautoscaler: 'horizontalpodautoscaling',
  persistentvolumeattachdetach: 'attachdetach',
};

/** These do the work of several of Kubernetes' controllers, or only a part of one. */
const INEXACT = ['taint-eviction', 'persistentvolume-binder'];

/** Disabling these changes nothing, because Keelson does not have them. */
const ABSENT = ['service', 'servicelb', 'route', 'noderoute', 'cloudnodelifecycle', 'ttl', 'selinuxwarning'];

/** kube-controller-manager runs these only if they are named. */
const OPTIONAL = ['bootstrapsigner', 'tokencleaner'];

function ownNameOf(name: string): string | undefined {
  const key = keyOf(name);
  if (Object.hasOwn(RENAMED, key)) return RENAMED[key];
  return SWITCHABLE_CONTROLLERS.find((own) => keyOf(own) === key && !INEXACT.includes(own));
}

/** Returns Keelson's --controllers for kube-controller-manager's, or undefined if none has the same effect. */
export function translateControllers(text: string): string | undefined {
  const items = text.split(',').map((item) => item.trim());
  // The first mention of a controller counts.
  const isOn = new Map<string, boolean>();
  for (const item of items.filter((each) => each !== '*')) {
    const name = item.replace(/^-/, '');
    const isEnabled = !item.startsWith('-');
    const own = ownNameOf(name);
    if (own === undefined && (isEnabled || !ABSENT.includes(keyOf(name)))) return undefined;
    if (own !== undefined && !isOn.has(own)) isOn.set(own, isEnabled);
  }
  const disabled = SWITCHABLE_CONTROLLERS.filter((name) => !(isOn.get(name) ?? !OPTIONAL.includes(name)));
  return items.includes('*') ? ['*', WORKLOADS, ...disabled.map((name) => `-${name}`)].join() : undefined;
}
