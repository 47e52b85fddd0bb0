import { mutatingAdmissionPolicyBindings } from '../../api/admissionregistration/mutating-admission-policy-binding.ts';
import { mutatingAdmissionPolicies } from '../../api/admissionregistration/mutating-admission-policy-kind.ts';
import { mutatingWebhookConfigurations } from '../../api/admissionregistration/mutating-webhook-configuration-kind.ts';
import { STATIC_SUFFIX } from '../../api/admissionregistration/static-names.ts';
import type { ValidatingAdmissionPolicy } from '../../api/admissionregistration/validating-admission-policy.ts';
import {
  type ValidatingAdmissionPolicyBinding,
  validatingAdmissionPolicyBindings,
} from '../../api/admissionregistration/validating-admission-policy-binding.ts';
import { validatingAdmissionPolicies } from '../../api/admissionregistration/validating-admission-policy-kind.ts';
import type { ValidatingWebhookConfiguration } from '../../api/admissionregistration/validating-webhook-configuration.ts';
import { validatingWebhookConfigurations } from '../../api/admissionregistration/validating-webhook-configuration-kind.ts';
import { ApiError } from '../../errors.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import { applyAllDefaults } from '../../registry/stored-form.ts';
import { validateNew } from '../../registry/validation.ts';
import { apiVersionOf, conform } from '../../scheme/decode.ts';
import { isArray, isObject, type Json, type KubeObject } from '../../scheme/json.ts';
import { TextError } from '../../scheme/json-text.ts';
import { finish } from '../../scheme/steps.ts';
import { parseYamlDocuments } from '../../scheme/yaml-text.ts';
import { ConfigurationError } from './error.ts';
import type { ManifestFile, ManifestPlugin, StaticObjects } from './settings.ts';

/** The kinds that each plugin reads from its `staticManifestsDir`. */
const KINDS: Readonly<Record<ManifestPlugin, readonly ResourceDefinition[]>> = {
  MutatingAdmissionPolicy: [mutatingAdmissionPolicies, mutatingAdmissionPolicyBindings],
  MutatingAdmissionWebhook: [mutatingWebhookConfigurations],
  ValidatingAdmissionPolicy: [validatingAdmissionPolicies, validatingAdmissionPolicyBindings],
  ValidatingAdmissionWebhook: [validatingWebhookConfigurations],
};

interface Manifest {
  readonly path: string;
  readonly definition: ResourceDefinition;
  readonly name: string;
  readonly object: KubeObject;
}

/**
 * Decodes and validates the files of the plugins' `staticManifestsDir`. Errors: ConfigurationError that names the file.
 * Source: apiserver pkg/admission/plugin/{manifest,policy/manifest,webhook/manifest}.
 */
export function parseStaticManifests(files: readonly ManifestFile[]): StaticObjects {
  const all = files.flatMap(manifestsOf).sort((a, b) => (a.name < b.name ? -1 : 1));
  const objects: Record<string, KubeObject[]> = {};
  for (const manifest of all) {
    const problem = problemOf(manifest, all);
    if (problem !== undefined)
      throw new ConfigurationError(`${manifest.path}: ${manifest.definition.kind} "${manifest.name}": ${problem}`);
    (objects[manifest.definition.plural] ??= []).push(manifest.object);
  }
  return objects;
}

/** Returns `objects` with those of one plugin replaced. Errors: ConfigurationError. */
export function replaceStaticManifests(
  objects: StaticObjects,
  plugin: ManifestPlugin,
  files: readonly ManifestFile[],
): StaticObjects {
  const emptied = Object.fromEntries(KINDS[plugin].map(({ plural }) => [plural, []]));
  return { ...objects, ...emptied, ...parseStaticManifests(files) };
}

function manifestsOf({ plugin, path, text }: ManifestFile): readonly Manifest[] {
  try {
    return [...parseYamlDocuments(text)].flatMap(itemsOf).map((value) => decode(value, KINDS[plugin], path));
  } catch (error) {
    if (error instanceof TextError || error instanceof ApiError)
      throw new ConfigurationError(`${path}: ${error.message.replace(/\s*\n\s*/g, ' ')}`);
    throw error;
  }
}

/** Returns the objects of a document. The items of a list of one kind need not name it. */
function itemsOf(document: Json): readonly Json[] {
  if (document === null) return [];
  if (!isObject(document)) return [document];
  const { apiVersion = '', kind, items } = document;
  if (typeof kind !== 'string' || !kind.endsWith('List') || !isArray(items)) return [document];
  if (kind === 'List') return items.flatMap(itemsOf);
  return items.map((item) => (isObject(item) ? { apiVersion, kind: kind.slice(0, -'List'.length), ...item } : item));
}

function decode(value: Json, kinds: readonly ResourceDefinition[], path: string): Manifest {
  const { apiVersion, kind } = isObject(value) ? value : {};
  const definition = kinds.find((one) => one.kind === kind && apiVersionOf(one) === apiVersion);
  if (definition === undefined) {
    const wanted = kinds.map((one) => one.kind).join(' or ');
    throw new ConfigurationError(
      `${path}: must be a ${wanted} of admissionregistration.k8s.io/v1, not ${kind} of ${apiVersion}`,
    );
  }
  const { object, faults } = conform(value, definition);
  if (faults.length > 0) throw new ConfigurationError(`${path}: strict decoding error: ${faults.join(', ')}`);
  finish(validateNew(definition, applyAllDefaults(definition, object)));
  return { path, definition, name: object.metadata?.name ?? '', object };
}

/** A static object must work before the store is read, so it cannot refer to objects of the API. */
function problemOf(manifest: Manifest, all: readonly Manifest[]): string | undefined {
  const { definition, name, object } = manifest;
  const find = (kind: string, wanted: string | undefined) =>
    all.find((one) => one.definition.kind === kind && one.name === wanted);
  if (!name.endsWith(STATIC_SUFFIX)) return `must have a name ending with "${STATIC_SUFFIX}"`;
  const first = find(definition.kind, name);
  if (first !== manifest) return `duplicate name, also in ${first?.path}`;
  if (definition.kind.endsWith('Configuration'))
    return (object as ValidatingWebhookConfiguration).webhooks?.some(
      ({ clientConfig }) => clientConfig.service !== undefined,
    )
      ? 'clientConfig.service is not supported for static manifests; use clientConfig.url instead'
      : undefined;
  if (definition.kind.endsWith('Policy'))
    return (
      (object as ValidatingAdmissionPolicy).spec.paramKind && 'spec.paramKind is not supported for static manifests'
    );
  const { paramRef, policyName } = (object as ValidatingAdmissionPolicyBinding).spec;
  if (paramRef !== undefined) return 'spec.paramRef is not supported for static manifests';
  return find(definition.kind.replace(/Binding$/, ''), policyName) === undefined
    ? `references policy "${policyName}" which does not exist in the manifest directory`
    : undefined;
}
