import { validateSpread } from '../../apiserver/api/core/pod-spec/affinity-rules.ts';
import {
  type TopologySpreadConstraint,
  topologySpreadConstraint,
} from '../../apiserver/api/core/pod-spec/scheduling.ts';
import { qualified } from '../../apiserver/api/core/pod-spec/text-rules.ts';
import {
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
} from '../../apiserver/errors.ts';
import { ConfigFileError, readConfigFile, refuseFieldErrors } from '../../apiserver/scheme/config-file.ts';
import { repeats } from '../../apiserver/scheme/lists.ts';
import { type Infer, int32, list, message, shape, text } from '../../apiserver/scheme/shapes.ts';

/** The supported part of a KubeSchedulerConfiguration. Source: kube-scheduler config/v1. */
export interface SchedulerProfile {
  readonly scoring?: ScoringStrategy | undefined;
  /** Replaces the built-in spreading of Pods without constraints, also if it is empty. */
  readonly defaultConstraints?: readonly TopologySpreadConstraint[] | undefined;
}

/** The name of the only profile. Pods that name another scheduler are left alone. */
export const SCHEDULER = 'default-scheduler';

const VERSION = 'kubescheduler.config.k8s.io/v1';
const STRATEGIES = ['LeastAllocated', 'MostAllocated', 'RequestedToCapacityRatio'];
const OPTIONAL = { optional: true } as const;
const typeMeta = { apiVersion: text(0, VERSION), kind: text(0, 'Type of the object.') };

const resource = shape('config.v1.ResourceSpec', 'A resource that is scored.', {
  name: text(1, 'Name of the resource.'),
  weight: int32(2, 'From 1 to 100. Default: 1.'),
});
const point = shape('config.v1.UtilizationShapePoint', 'The score at one utilization.', {
  utilization: int32(1, 'From 0 to 100.'),
  score: int32(2, 'From 0 to 10.'),
});
const ratio = shape('config.v1.RequestedToCapacityRatioParam', 'A scoring function.', {
  shape: list(1, point, 'Its points, by ascending utilization.'),
});
const strategy = shape('config.v1.ScoringStrategy', 'Scores a node by the use of its resources.', {
  type: text(1, 'Name of the strategy.'),
  resources: list(2, resource, 'Default: cpu and memory.'),
  requestedToCapacityRatio: message(3, ratio, 'Only for the strategy of that name.', OPTIONAL),
});
export type ScoringStrategy = Infer<typeof strategy>;

const pluginArgs = shape('config.v1.PluginArgs', 'The arguments of either plugin.', {
  ...typeMeta,
  scoringStrategy: message(1, strategy, 'For NodeResourcesFit.', OPTIONAL),
  defaultConstraints: list(2, topologySpreadConstraint, 'For PodTopologySpread.'),
  defaultingType: text(3, 'For PodTopologySpread: System or List.'),
});
type Args = Infer<typeof pluginArgs>;

const plugin = shape('config.v1.PluginConfig', 'Configures one plugin.', {
  name: text(1, 'Name of the plugin.'),
  args: message(2, pluginArgs, 'Its arguments.', OPTIONAL),
});
const profile = shape('config.v1.KubeSchedulerProfile', 'The settings of one scheduler.', {
  schedulerName: text(1, 'The name by which Pods select it.'),
  pluginConfig: list(2, plugin, 'At most one entry for each plugin.'),
});
const configuration = shape('config.v1.KubeSchedulerConfiguration', 'Configures the scheduler.', {
  ...typeMeta,
  profiles: list(1, profile, 'At most one profile.'),
});

const ARGUMENTS: ReadonlyMap<string, readonly string[]> = new Map([
  ['NodeResourcesFit', ['scoringStrategy']],
  ['PodTopologySpread', ['defaultConstraints', 'defaultingType']],
]);

type Errors = readonly FieldError[];

/** Parses the file of --scheduler-config-file. Errors: ConfigFileError, which names what is invalid or unsupported. */
export function parseProfile(source: string): SchedulerProfile {
  const faults: string[] = [];
  const kind = { shape: configuration, names: [`${VERSION} KubeSchedulerConfiguration`] };
  const { profiles = [] } = readConfigFile(source, kind, (fault) => faults.push(fault));
  const { schedulerName = SCHEDULER, pluginConfig = [] } = profiles[0] ?? {};
  const isRepeated = repeats(pluginConfig.map(({ name }) => name));
  refuseFieldErrors([
    ...(profiles.length > 1 ? [fieldForbidden('profiles[1]', 'only one profile is supported')] : []),
    ...oneOf(schedulerName, [SCHEDULER], 'profiles[0].schedulerName'),
    ...pluginConfig.flatMap((one, i) => {
      const field = `profiles[0].pluginConfig[${i}]`;
      return isRepeated[i] ? fieldDuplicate(`${field}.name`, one.name) : pluginErrors(one, field);
    }),
  ]);
  if (faults.length > 0)
    throw new ConfigFileError(
      `only the scoring strategy and the default constraints are supported: ${faults.join(', ')}`,
    );
  const args: Args = Object.assign({}, ...pluginConfig.map((one) => one.args));
  return {
    scoring: args.scoringStrategy,
    defaultConstraints: args.defaultingType === 'List' ? (args.defaultConstraints ?? []) : undefined,
  };
}

function pluginErrors({ name = '', args = {} }: Infer<typeof plugin>, field: string): Errors {
  const allowed = ARGUMENTS.get(name);
  if (allowed === undefined) return oneOf(name, [...ARGUMENTS.keys()], `${field}.name`);
  const { apiVersion = VERSION, kind = `${name}Args`, ...given } = args;
  const foreign = Object.keys(given).filter((key) => !allowed.includes(key));
  return [
    ...oneOf(apiVersion, [VERSION], `${field}.args.apiVersion`),
    ...oneOf(kind, [`${name}Args`], `${field}.args.kind`),
    ...foreign.map((key) => fieldForbidden(`${field}.args.${key}`, `not an argument of ${name}`)),
    ...(args.scoringStrategy ? strategyErrors(args.scoringStrategy, `${field}.args.scoringStrategy`) : []),
    ...spreadErrors(args, `${field}.args`),
  ];
}

function strategyErrors(
  { type = '', resources = [], requestedToCapacityRatio }: ScoringStrategy,
  field: string,
): Errors {
  const points = requestedToCapacityRatio?.shape ?? [];
  const place = `${field}.requestedToCapacityRatio`;
  const hasShape = type === 'RequestedToCapacityRatio';
  return [
    ...oneOf(type, STRATEGIES, `${field}.type`),
    ...resources.flatMap(({ name = '', weight = 1 }, i) => [
      ...qualified(name, `${field}.resources[${i}].name`),
      ...within(weight, [1, 100], `${field}.resources[${i}].weight`),
    ]),
    ...(hasShape && points.length === 0 ? [fieldRequired(`${place}.shape`, '')] : []),
    ...(!hasShape && requestedToCapacityRatio
      ? [fieldForbidden(place, 'needs the type RequestedToCapacityRatio')]
      : []),
    ...points.flatMap(({ utilization = 0, score = 0 }, i) => [
      ...within(
        utilization,
        [i === 0 ? 0 : (points[i - 1]?.utilization ?? 0) + 1, 100],
        `${place}.shape[${i}].utilization`,
      ),
      ...within(score, [0, 10], `${place}.shape[${i}].score`),
    ]),
  ];
}

function spreadErrors({ defaultingType = 'System', defaultConstraints = [] }: Args, field: string): Errors {
  const place = `${field}.defaultConstraints`;
  return [
    ...oneOf(defaultingType, defaultConstraints.length > 0 ? ['List'] : ['List', 'System'], `${field}.defaultingType`),
    ...validateSpread(defaultConstraints, place),
    ...defaultConstraints.flatMap(({ labelSelector, topologyKey }, i) => [
      ...qualified(topologyKey, `${place}[${i}].topologyKey`),
      ...(labelSelector ? [fieldForbidden(`${place}[${i}].labelSelector`, 'it is derived for each Pod')] : []),
    ]),
  ];
}

const oneOf = (value: string, allowed: readonly string[], field: string): Errors =>
  allowed.includes(value) ? [] : [fieldNotSupported(field, value, allowed)];

const within = (value: number, [least, most]: readonly [number, number], field: string): Errors =>
  value >= least && value <= most ? [] : [fieldInvalid(field, value, `must be from ${least} to ${most}`)];
