import { type RestorePolicy, rowOf, TOPICS, type Topic } from '../../../../config/setting.ts';
import { SETTINGS, settingNames } from '../../../../config/settings.ts';
import { applyChanges, type Overrides, pick, type Values } from './values.ts';

/** The names of the cluster's settings that flags and `keelson config` change. */
export const CLUSTER_NAMES = settingNames(
  ({ scope, renamed }) => scope !== 'machine' && scope !== 'release' && renamed === undefined,
);

/** Reports whether a difference between masters is a problem. */
export const mustAgree = (name: string): boolean => rowOf(SETTINGS, name)?.mayDiffer !== true;

/** Returns the group of settings that a setting is valid with. */
export const topicOf = (name: string): string => (mustAgree(name) && clusterTopicOf(name)) || name;

/** Reports whether stored objects or issued tokens depend on a setting. */
export const guardsData = (name: string): boolean => rulesOf(name)?.guardsData === true;

/** Reports whether a setting stays when its flag is removed from every master. */
export const outlastsFlags = (name: string): boolean => rulesOf(name)?.outlastsFlags === true;

/** Returns what a restore does with one of the cluster's values. The release has no row under its stored name. */
export const policyOf = (name: string): RestorePolicy =>
  rowOf(SETTINGS, name)?.onRestore ?? rulesOf(name)?.onRestore ?? TOPICS.release.onRestore;

/** Returns the values without those that name the archive and the other stores of a restore's source. */
export const withoutDetached = (values: Values): Values => pick(values, (name) => policyOf(name) !== 'detached');

/** Returns the topic of a setting that belongs to the cluster. */
export function clusterTopicOf(name: string): Topic | undefined {
  const scope = rowOf(SETTINGS, name)?.scope;
  return scope === 'machine' ? undefined : scope;
}

function rulesOf(name: string): (typeof TOPICS)[Topic] | undefined {
  const topic = clusterTopicOf(name);
  return topic && TOPICS[topic];
}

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
