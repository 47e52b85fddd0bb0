import { dirname, isAbsolute, resolve } from 'node:path';
import { validateTolerations } from '../../api/core/toleration-rules.ts';
import { type FieldError, fieldDuplicate, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { decodeTyped, TypeMismatch } from '../../scheme/decode-typed.ts';
import { isObject, type Json, type JsonObject, textAt } from '../../scheme/json.ts';
import { TextError } from '../../scheme/json-text.ts';
import { dns1123Label, dns1123Subdomain } from '../../scheme/names.ts';
import type { Shape } from '../../scheme/shapes.ts';
import { parseYaml } from '../../scheme/yaml-text.ts';
import { defaultPolicyOf } from '../pod-security/policy.ts';
import { ConfigurationError } from './error.ts';
import { webhookAccess, webhookCredentials } from './kubeconfig.ts';
import {
  type ImagePolicy,
  type ManifestPlugin,
  type PluginConfigurations,
  type ReadFile,
  STATIC_ORDERS,
} from './settings.ts';
import {
  admissionConfiguration,
  type EventLimit,
  eventRateLimits,
  imagePolicyFile,
  podNodeSelectors,
  podSecurityConfiguration,
  podTolerations,
  policyAdmissionConfiguration,
  resourceQuotaConfiguration,
  webhookAdmissionConfiguration,
} from './shapes.ts';

interface Given {
  readonly value: JsonObject;
  /** The file that paths are relative to. */
  readonly path: string;
  readonly readFile: ReadFile;
}

/**
 * Reads the file of `--admission-control-config-file`: an AdmissionConfiguration, or of old the configuration of
 * ImagePolicyWebhook or PodNodeSelector itself. Errors: ConfigurationError, one line. Source: apiserver
 * pkg/admission/config.go.
 */
export function readAdmissionConfiguration(path: string, readFile: ReadFile): PluginConfigurations {
  const value = parse(path, readFile);
  const given = { value, path, readFile };
  if (value['kind'] === undefined) {
    if (value['imagePolicy'] !== undefined) return readImagePolicy(given);
    if (value['podNodeSelectorPluginConfig'] !== undefined) return readNodeSelectors(given);
  }
  const groups = ['apiserver.config.k8s.io/v1', 'apiserver.k8s.io/v1alpha1'];
  const { plugins = [] } = decode(given, admissionConfiguration, [groups, 'AdmissionConfiguration']);
  const found: PluginConfigurations[] = plugins.map(({ name = '', path: file = '', configuration }) => {
    const read = Object.hasOwn(READERS, name) ? READERS[name] : undefined;
    if (configuration === undefined && file === '') return {};
    if (read === undefined) throw new ConfigurationError(`${path}: plugin "${name}" takes no configuration here`);
    if (configuration !== undefined) return read({ value: configuration, path, readFile });
    const own = resolve(dirname(path), file);
    return read({ value: parse(own, readFile), path: own, readFile });
  });
  const manifestDirectories = found.flatMap((one) => one.manifestDirectories ?? []);
  return Object.assign({}, ...found, manifestDirectories.length > 0 && { manifestDirectories }) as PluginConfigurations;
}

const READERS: Readonly<Record<string, (given: Given) => PluginConfigurations>> = {
  EventRateLimit: readEventLimits,
  ImagePolicyWebhook: readImagePolicy,
  PodNodeSelector: readNodeSelectors,
  PodTolerationRestriction: readTolerations,
  PodSecurity: readPodSecurity,
  ResourceQuota: readLimitedResources,
  MutatingAdmissionWebhook: (given) => readWebhooks(given, 'MutatingAdmissionWebhook', 'mutatingCredentials'),
  ValidatingAdmissionWebhook: (given) => readWebhooks(given, 'ValidatingAdmissionWebhook', 'validatingCredentials'),
  MutatingAdmissionPolicy: (given) => readPolicies(given, 'MutatingAdmissionPolicy'),
  ValidatingAdmissionPolicy: (given) => readPolicies(given, 'ValidatingAdmissionPolicy'),
};

function parse(path: string, readFile: ReadFile): JsonObject {
  const text = readFile(path);
  try {
    const { value, faults } = parseYaml(text);
    if (faults[0] !== undefined) throw new ConfigurationError(`${path}: ${oneLine(faults[0])}`);
    if (!isObject(value)) throw new ConfigurationError(`${path}: is not a configuration`);
    return value;
  } catch (error) {
    if (error instanceof TextError) throw new ConfigurationError(`${path}: ${oneLine(error.message)}`);
    throw error;
  }
}

const oneLine = (text: string): string => text.replace(/\s*\n\s*/g, ' ');

/** `kind` is the required apiVersion and kind. Unversioned files have neither. */
function decode<T>(
  { value, path }: Given,
  shape: Shape<T>,
  kind?: readonly [versions: readonly string[], kind: string],
): T {
  const { apiVersion, kind: own, ...rest } = value;
  if (kind !== undefined && (own !== kind[1] || !kind[0].includes(String(apiVersion))))
    throw new ConfigurationError(`${path}: must be a ${kind[1]} of ${kind[0][0]}, not ${own} of ${apiVersion}`);
  const faults: string[] = [];
  try {
    const decoded = decodeTyped(structuredClone(rest) as Json, shape, faults);
    if (faults.length > 0) throw new ConfigurationError(`${path}: strict decoding error: ${faults.join(', ')}`);
    return decoded as T;
  } catch (error) {
    if (error instanceof TypeMismatch) throw new ConfigurationError(`${path}: ${error.message}`);
    throw error;
  }
}

function check({ path }: Given, errors: readonly FieldError[]): void {
  const texts = errors.map(({ field, message }) => `${field}: ${message}`);
  if (texts.length > 0) throw new ConfigurationError(`${path}: ${texts.join(', ')}`);
}

const LIMIT_TYPES = ['Namespace', 'Server', 'SourceAndObject', 'User'];

function readEventLimits(given: Given): PluginConfigurations {
  const kind = [['eventratelimit.admission.k8s.io/v1alpha1'], 'Configuration'] as const;
  const { limits = [] } = decode(given, eventRateLimits, kind);
  const problems = limits.flatMap((limit, i) => limitProblems(limit, `limits[${i}]`));
  check(given, limits.length === 0 ? [fieldInvalid('limits', null, 'must not be empty')] : problems);
  return { eventLimits: limits };
}

function limitProblems({ type, burst = 0, qps = 0, cacheSize = 0 }: EventLimit, field: string): readonly FieldError[] {
  return [
    ...(LIMIT_TYPES.includes(type ?? '') ? [] : [fieldNotSupported(`${field}.type`, type ?? '', LIMIT_TYPES)]),
    ...(burst > 0 ? [] : [fieldInvalid(`${field}.burst`, burst, 'must be positive')]),
    ...(qps > 0 ? [] : [fieldInvalid(`${field}.qps`, qps, 'must be positive')]),
    ...(cacheSize >= 0 || type === 'Server'
      ? []
      : [fieldInvalid(`${field}.cacheSize`, cacheSize, 'must not be negative')]),
  ];
}

function readNodeSelectors(given: Given): PluginConfigurations {
  return { nodeSelectors: decode(given, podNodeSelectors).podNodeSelectorPluginConfig ?? {} };
}

function readTolerations(given: Given): PluginConfigurations {
  const kind = [['podtolerationrestriction.admission.k8s.io/v1alpha1'], 'Configuration'] as const;
  const { default: defaults = [], whitelist: allowed = [] } = decode(given, podTolerations, kind);
  check(given, [...validateTolerations(defaults, 'default'), ...validateTolerations(allowed, 'whitelist')]);
  return { tolerations: { defaults, allowed } };
}

const SECOND = 1_000;
const HALF_HOUR = 1_800 * SECOND;

function readImagePolicy(given: Given): { readonly imagePolicy: ImagePolicy } {
  const { imagePolicy: file } = decode(given, imagePolicyFile);
  const time = (value: number | bigint | undefined, unit: number, [usual, least, most]: readonly number[]): number => {
    const wanted = Number(value ?? 0);
    if (wanted === -1) return 0;
    const ms = wanted === 0 ? (usual ?? 0) : wanted * unit;
    if (ms >= (least ?? 0) && ms <= (most ?? 0)) return ms;
    throw new ConfigurationError(`${given.path}: valid value is between ${least} ms and ${most} ms, got ${ms} ms`);
  };
  const kubeconfig = resolve(dirname(given.path), file.kubeConfigFile ?? '');
  if (!file.kubeConfigFile) throw new ConfigurationError(`${given.path}: imagePolicy.kubeConfigFile: Required value`);
  return {
    imagePolicy: {
      webhook: webhookAccess(kubeconfig, given.readFile),
      allowMs: time(file.allowTTL, SECOND, [300 * SECOND, SECOND, HALF_HOUR]),
      denyMs: time(file.denyTTL, SECOND, [30 * SECOND, SECOND, HALF_HOUR]),
      retryMs: time(file.retryBackoff, 1, [500, 0, 300 * SECOND]),
      defaultAllow: file.defaultAllow === true,
    },
  };
}

function readPodSecurity(given: Given): PluginConfigurations {
  const versions = ['v1', 'v1beta1', 'v1alpha1'].map((version) => `pod-security.admission.config.k8s.io/${version}`);
  const podSecurity = decode(given, podSecurityConfiguration, [versions, 'PodSecurityConfiguration']);
  const { usernames = [], namespaces = [], runtimeClasses = [] } = podSecurity.exemptions;
  check(given, [
    ...defaultPolicyOf(podSecurity.defaults).errors,
    ...names(namespaces, 'exemptions.namespaces', dns1123Label),
    ...names(runtimeClasses, 'exemptions.runtimeClasses', dns1123Subdomain),
    ...names(usernames, 'exemptions.usernames', (name) => (name === '' ? ['username must not be empty'] : [])),
  ]);
  return { podSecurity };
}

function readLimitedResources(given: Given): PluginConfigurations {
  const isOld = textAt(given.value, 'kind') === 'Configuration';
  const old = ['v1beta1', 'v1alpha1'].map((version) => `resourcequota.admission.k8s.io/${version}`);
  const versions = isOld ? old : ['apiserver.config.k8s.io/v1'];
  const kind = [versions, isOld ? 'Configuration' : 'ResourceQuotaConfiguration'] as const;
  const { limitedResources = [] } = decode(given, resourceQuotaConfiguration, kind);
  check(
    given,
    limitedResources.flatMap(({ resource = '' }, i) =>
      resource === '' ? [fieldRequired(`limitedResources[${i}].resource`, '')] : [],
    ),
  );
  return { limitedResources };
}

function readWebhooks(
  given: Given,
  plugin: ManifestPlugin,
  credentials: 'mutatingCredentials' | 'validatingCredentials',
): PluginConfigurations {
  const kind = [['apiserver.config.k8s.io/v1'], 'WebhookAdmissionConfiguration'] as const;
  const {
    kubeConfigFile: file = '',
    staticManifestsDir,
    staticOrder,
  } = decode(given, webhookAdmissionConfiguration, kind);
  checkAbsolute(given, 'kubeConfigFile', file);
  if (staticOrder && !staticManifestsDir)
    check(given, [fieldInvalid('staticOrder', staticOrder, 'may only be set when staticManifestsDir is set')]);
  return {
    ...(staticOrder && readStaticOrder(given, plugin, staticOrder)),
    ...(file !== '' && { [credentials]: webhookCredentials(file, given.readFile) }),
    ...manifestDirectory(given, plugin, staticManifestsDir),
  };
}

/** Validating webhooks run concurrently, so their order cannot be chosen. */
function readStaticOrder(given: Given, plugin: ManifestPlugin, order: string): PluginConfigurations {
  const isMutating = plugin === 'MutatingAdmissionWebhook';
  const supported = STATIC_ORDERS.filter((one) => isMutating || one === 'StaticFirst');
  const staticOrder = supported.find((one) => one === order);
  if (staticOrder === undefined) check(given, [fieldNotSupported('staticOrder', order, supported)]);
  return isMutating && staticOrder !== undefined ? { staticOrder } : {};
}

function readPolicies(given: Given, plugin: ManifestPlugin): PluginConfigurations {
  const kind = [['apiserver.config.k8s.io/v1'], `${plugin}Configuration`] as const;
  return manifestDirectory(given, plugin, decode(given, policyAdmissionConfiguration, kind).staticManifestsDir);
}

function manifestDirectory(given: Given, plugin: ManifestPlugin, path = ''): PluginConfigurations {
  checkAbsolute(given, 'staticManifestsDir', path);
  return path === '' ? {} : { manifestDirectories: [[plugin, path]] };
}

function checkAbsolute(given: Given, field: string, path: string): void {
  if (path !== '' && !isAbsolute(path)) check(given, [fieldInvalid(field, path, 'must be an absolute file path')]);
}

const names = (
  all: readonly string[],
  field: string,
  problemsOf: (name: string) => readonly string[],
): readonly FieldError[] =>
  all.flatMap((name, i) => {
    const problems = problemsOf(name);
    if (problems.length > 0) return [fieldInvalid(`${field}[${i}]`, name, problems.join(', '))];
    return all.indexOf(name) < i ? [fieldDuplicate(`${field}[${i}]`, name)] : [];
  });
