import { chownSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Command } from 'commander';
import { findConfigFile } from '../../config/default-file.ts';
import { boolOf } from '../../config/flag.ts';
import { defaultMasterDirectory } from '../../config/master-flags.ts';
import { readSettingsFile } from '../../config/settings-file.ts';
import { MASTER_SETTINGS } from '../../config/table/master.ts';
import { UsageError } from '../../config/usage-error.ts';
import { nodeFiles } from '../../io/node/files.ts';
import { captureFile, NAMES_FILES, PATH_FIELDS, parseDocument } from '../../server/master/settings/files.ts';
import { pathOf } from '../commands/leaf.ts';
import { type Account, become, isDenied } from './account.ts';
import { type Place, placeOf } from './commands.ts';
import { giveToCaller, isOutOfReach, lend, repairOwners, statusOf, stepsTo } from './files.ts';
import { ownerOf, serviceAt, serviceOf } from './owner.ts';
import { directoryOf, flagOf, inputsOf, outputOf } from './paths.ts';
import { readUnit, type Unit } from './unit.ts';

/** The inputs that may be a kubeconfig. */
const KUBECONFIGS = ['kubeconfig', 'certificate'];

/**
 * Prepares a command that root runs: takes the variables of the master's unit, and becomes the owner of the directory
 * that the command works on. Errors: UsageError.
 */
export function enterCommand(command: Command): void {
  const place = placeOf(pathOf(command));
  // A service manager has already chosen the user and the variables.
  if (place === 'caller' || (place === 'server' && process.env['NOTIFY_SOCKET'])) return;
  const restoresMaster = ['restore', 'pki'].some((name) => flagOf(command, name));
  const unit = readUnit({ restoresInto: restoresMaster ? flagOf(command, 'data-dir') : undefined });
  const service = serviceOf(unit);
  const served = unit && configuredDirectory(unit.environment, unit.workingDirectory);
  const directory = directoryOf(command, place, () => defaultDirectory(command, served));
  const isServed = directory !== undefined && directory === served;
  const output = outputOf(command);
  let owner = directory === undefined ? undefined : ownerOf(directory, service);
  if (unit !== undefined && (isServed || (place !== 'server' && (owner === undefined || owner === service))))
    takeVariables(unit, defaultDirectory(command, served) === served ? served : undefined);
  if (place === 'server' && (!(isServed || (owner && process.env['SUDO_UID'])) || isAdopting(command))) return;
  if (isServed && service !== undefined && creates(command, place)) owner ??= giveIfEmpty(service, directory);
  if (output !== undefined) owner = serviceAt(dirname(resolve(output)), service);
  if (owner !== undefined) becomeOwner(command, owner, directory);
  else if (output !== undefined && statusOf(output) === undefined) process.once('exit', () => giveToCaller(output));
}

function configuredDirectory(environment: NodeJS.ProcessEnv, workingDirectory = '.'): string | undefined {
  try {
    return defaultMasterDirectory(environment, workingDirectory);
  } catch (error) {
    if (error instanceof UsageError) return undefined; // A command that needs the malformed file reports it.
    throw error;
  }
}

/** The unit's directory is the default, unless the caller's own settings or working directory have another master. */
function defaultDirectory(command: Command, served: string | undefined): string {
  const file = flagOf(command, 'config-file') ?? process.env['KEELSON_CONFIG_FILE'];
  const environment = { ...process.env, KEELSON_CONFIG_FILE: file };
  const own = configuredDirectory(environment) ?? '';
  return file || process.env['KEELSON_DATA_DIR'] || existsSync(join(own, 'master.json')) ? own : (served ?? own);
}

/** The caller's variables take precedence, and its credentials for S3 are not mixed with the unit's. */
function takeVariables({ environment }: Unit, served: string | undefined): void {
  const hasCredentials = process.env['AWS_ACCESS_KEY_ID'] || process.env['AWS_PROFILE'];
  for (const [name, value] of Object.entries(environment)) {
    if (hasCredentials && /^AWS_(?:ACCESS|SECRET|SESSION|PROFILE)/.test(name)) continue;
    if (served !== undefined || !name.startsWith('KEELSON_')) process.env[name] ??= value;
  }
  if (served !== undefined && defaultMasterDirectory() !== served) process.env['KEELSON_DATA_DIR'] = served;
}

/** An adopting master moves kubeadm's files, so it stays root. */
function isAdopting(command: Command): boolean {
  if (flagOf(command, 'adopt') || process.env['KEELSON_ADOPT']) return true;
  const file = findConfigFile(flagOf(command, 'config-file') ?? process.env['KEELSON_CONFIG_FILE']);
  return file !== undefined && readSettingsFile({ adopt: MASTER_SETTINGS.adopt }, file).inputs.length > 0;
}

const creates = (command: Command, place: Place): boolean =>
  (place === 'server' || place === 'restore') && boolOf(String(flagOf(command, 'dry-run'))) !== true;

/** Gives the unit's directory to its user if it is missing or empty, as systemd would, and then returns that user. */
function giveIfEmpty(service: Account, directory: string): Account | undefined {
  mkdirSync(dirname(directory), { recursive: true, mode: 0o755 });
  if (statusOf(directory) === undefined) mkdirSync(directory, { mode: 0o700 });
  if (readdirSync(directory).some((name) => name !== 'lost+found')) return undefined;
  if (isOutOfReach(service, directory)) chownSync(directory, service.uid, service.gid);
  return service;
}

function becomeOwner(command: Command, owner: Account, directory: string | undefined): void {
  const hidden = [directory, process.argv[1]].find((path) => path !== undefined && isDenied(owner, path));
  if (hidden !== undefined)
    throw new UsageError(
      `this command runs as the user ${owner.name}, who owns the data but may not read ${hidden}; check the modes of the directories above it`,
    );
  const repaired = directory && statusOf(join(directory, 'master.json')) ? repairOwners(owner, directory) : 0;
  if (repaired > 0)
    process.stderr.write(`keelson: gave ${repaired} of root's files in ${directory} back to the user ${owner.name}\n`);
  for (const [name, path] of inputsOf(command)) if (path) lendInput(owner, name, resolve(path));
  // Root's temporary directory may be private.
  if (isDenied(owner, process.env['TMPDIR'] ?? '/')) delete process.env['TMPDIR'];
  become(owner);
}

/** Lends a file and those that it names, but follows no name that the owner could have written. */
function lendInput(owner: Account, name: string, path: string): void {
  const exists = (file: string): boolean => {
    lend(owner, file);
    return isOutOfReach(owner, file);
  };
  if (!exists(path)) return;
  if (NAMES_FILES.includes(name)) captureFile(path, { name, files: { ...nodeFiles, exists } });
  else if (KUBECONFIGS.includes(name) && stepsTo(path).at(-1)?.isFile())
    for (const named of pathsIn(parseDocument(nodeFiles.read(path).toString())))
      lend(owner, resolve(dirname(path), named));
}

function pathsIn(document: unknown): readonly string[] {
  if (typeof document !== 'object' || document === null) return [];
  return Object.entries(document).flatMap(([key, value]) =>
    PATH_FIELDS.includes(key) && typeof value === 'string' && value !== '' ? value : pathsIn(value),
  );
}
