import { rowOf } from '../../../config/setting.ts';
import { SETTINGS, settingNames } from '../../../config/settings.ts';
import { applyChanges, type Overrides, pick, type Values } from './values.ts';

/** The names of the settings that belong to the cluster. */
export const CLUSTER_NAMES = settingNames(({ cluster, renamed }) => cluster !== undefined && renamed === undefined);

/** The place and size of the audit log depend on a machine's disks. */
const MAY_DIFFER = [
  'audit-log-path',
  'audit-log-maxsize',
  'audit-log-maxbackup',
  'audit-log-maxage',
  'audit-log-compress',
];

/** Reports whether a difference between masters is a problem. */
export const mustAgree = (name: string): boolean => !MAY_DIFFER.includes(name);

/** Returns the group of settings that a setting is valid with. */
export const topicOf = (name: string): string => (mustAgree(name) && rowOf(SETTINGS, name)?.cluster) || name;

/** Reports whether stored objects or issued tokens depend on a setting. */
export const guardsData = (name: string): boolean =>
  ['storage', 'ranges', 'network', 'issuer', 'encryption'].includes(topicOf(name));

/** Reports whether a setting stays when its flag is removed from every master, because losing it could lose data. */
export const outlastsFlags = (name: string): boolean => guardsData(name) || topicOf(name) === 'backup';

/** Pairs of groups that exclude each other. */
const ALTERNATIVES: readonly (readonly [readonly string[], readonly string[]])[] = [
  [['authentication-config'], settingNames(({ group }) => group === SETTINGS['oidc-issuer-url'].group)],
  [
    ['authorization-config'],
    CLUSTER_NAMES.filter((name) => topicOf(name) === 'authorization' && name !== 'authorization-config'),
  ],
];

/** Returns the cluster's values that a master neither sets itself nor replaces with an alternative. */
export function inheritedValues(cluster: Values, { values: own }: Overrides): Values {
  const isSet = (name: string): boolean => (own[name] ?? null) !== null;
  const replaced = ALTERNATIVES.flatMap(([one, other]) => [
    ...(one.some(isSet) ? other : []),
    ...(other.some(isSet) ? one : []),
  ]);
  return pick(cluster, (name) => !(name in own) && !replaced.includes(name));
}

/** Returns the values that a master runs with. */
export const effectiveValues = (cluster: Values, overrides: Overrides): Values =>
  applyChanges(inheritedValues(cluster, overrides), overrides.values);
