/** Applies `flag-table.ts` to one manifest. */
import { X509Certificate } from 'node:crypto';
import { ConfigFileError } from '../../apiserver/scheme/config-file.ts';
import type { Release } from '../../apiserver/scheme/releases.ts';
import { parseYamlDocuments, YamlError } from '../../apiserver/scheme/yaml-text.ts';
import { readPem, readText } from '../../config/files.ts';
import { boolOf } from '../../config/flag.ts';
import { UsageError } from '../../config/usage-error.ts';
import { certificatesOf } from '../../pki/pem.ts';
import { parseProfile } from '../../workloads/scheduler/profile.ts';
import { translateControllers } from './controller-names.ts';
import { hasOwnGates } from './features.ts';
import type { Findings } from './findings.ts';
import { INHERITED_VARIABLES, labelOf, type Rule, ruleOf } from './flag-table.ts';
import type { Component, Manifest } from './manifests.ts';

/** What the fate of an option may depend on. */
export interface Context {
  readonly apiServer: Manifest;
  readonly release: Release;
  readonly findings: Findings;
}

/** One program in Keelson's terms. */
export interface Translation {
  readonly carried: Readonly<Record<string, string>>;
  /** Whether the program must keep running. */
  readonly isKept: boolean;
  /** The text for --scheduler-config-file, if a scheduler's profile is carried over. */
  readonly profile: string | undefined;
}

type Option = readonly [name: string, text: string];

const UNKNOWN: Rule = { fate: 'reported', why: 'Keelson does not know it', unless: [] };

/** Returns the settings that a program's options become, and records the findings about the others. */
export function translate(program: Component, manifest: Manifest | undefined, context: Context): Translation {
  const { findings } = context;
  const given = (manifest === undefined ? [] : optionsOf(program, manifest, findings))
    .map(([name, text]) => ({ name, text, ...(ruleOf(program, name) ?? UNKNOWN) }))
    .filter(({ text, unless }) => !unless.includes(text) && !unless.includes(String(boolOf(text))));
  const profiles = given.find(({ name }) => name === 'config.profiles');
  const profile = profiles && supportedProfile(profiles.text);
  const classified = given
    .filter((option) => option !== profiles || profile === undefined)
    .filter(({ name, text, fate }) => fate !== 'reported' || !isEquivalent(program, [name, text], context));
  const having = (fate: Rule['fate']): typeof classified => classified.filter((each) => each.fate === fate);
  const describe = ({ name, why }: (typeof classified)[number]): string => `${labelOf(name)}: ${why}`;
  for (const option of having('blocked')) findings.block(program, describe(option));
  const isKept = program !== 'etcd' && program !== 'kube-apiserver' && having('reported').length > 0;
  if (isKept)
    findings.note(program, `keeps running in place of Keelson's own. ${having('reported').map(describe).join('; ')}`);
  else {
    for (const { name, why } of having('reported')) findings.differ(`${program}/${labelOf(name)}`, why);
    for (const option of having('noted')) findings.note(program, describe(option));
  }
  const carried = having('carried').filter(({ name, text }) => {
    if (text.includes('$(')) findings.block(program, `--${name} refers to a variable; write its value instead`);
    return !text.includes('$(');
  });
  return { carried: Object.fromEntries(carried.map(({ name, text }) => [name, text])), isKept, profile };
}

function optionsOf(program: Component, { flags, variables, extras }: Manifest, findings: Findings): readonly Option[] {
  const file = program === 'kube-scheduler' ? flags.get('config') : undefined;
  return [
    ...flags,
    ...[...variables].map(([name, text]): Option => [`$${name}`, text]),
    ...extras.map((name): Option => [`spec.${name}`, 'set']),
    ...((file && findings.attempt(program, () => readSchedulerFile(file))) || []),
  ];
}

/** Errors: UsageError. */
function readSchedulerFile(path: string): readonly Option[] {
  const keysOf = (value: unknown, prefix: string): readonly Option[] => {
    if (typeof value !== 'object' || value === null) throw new UsageError(`--config: ${path} is not a configuration`);
    return Object.entries(value).flatMap(([key, item]): readonly Option[] => {
      if (item === null) return [];
      if (key === 'leaderElection') return keysOf(item, `${prefix}.${key}`);
      return [[`${prefix}.${key}`, typeof item === 'string' ? item : JSON.stringify(item)]];
    });
  };
  try {
    const [document] = parseYamlDocuments(readText(path, '--config'));
    return keysOf(document, 'config');
  } catch (error) {
    throw error instanceof YamlError ? new UsageError(`--config: ${path} is not YAML: ${error.reason}`) : error;
  }
}

/** Returns a configuration with only these profiles, or undefined if Keelson's scheduler would reject it. */
function supportedProfile(profilesJson: string): string | undefined {
  const text = `{"apiVersion":"kubescheduler.config.k8s.io/v1","kind":"KubeSchedulerConfiguration","profiles":${profilesJson}}`;
  try {
    parseProfile(text);
    return text;
  } catch (error) {
    if (error instanceof ConfigFileError) return undefined;
    throw error;
  }
}

/** Reports whether a master does what an option asks for, although it has no setting for it. */
function isEquivalent(program: Component, [name, text]: Option, context: Context): boolean {
  const ofApiServer = (flag: string): string | undefined => context.apiServer.flags.get(flag);
  if (INHERITED_VARIABLES.split(' ').includes(name))
    return [name, name.toUpperCase(), name.toLowerCase()].some((each) => process.env[each.slice(1)] === text);
  if (program === 'kube-apiserver') return false;
  if (program === 'etcd') return name === 'tls-min-version' && ofApiServer(name) === 'VersionTLS13';
  if (name === 'controllers') return translateControllers(text) !== undefined;
  if (name === 'feature-gates') return !hasOwnGates(text, context);
  if (name === 'emulated-version' || name === 'min-compatibility-version') return text === ofApiServer(name);
  if (!/^cluster-signing-.*cert-file$/.test(name)) return false;
  const fingerprintOf = (path = ''): string =>
    new X509Certificate(certificatesOf(readPem(path, `--${name}`), path, `--${name}`)).fingerprint256;
  const isClusterCa = (): boolean => fingerprintOf(text) === fingerprintOf(ofApiServer('client-ca-file'));
  return text === ofApiServer('client-ca-file') || context.findings.attempt(program, isClusterCa) === true;
}
