import type { FieldError } from '../errors.ts';
import { decodeTyped, TypeMismatch } from './decode-typed.ts';
import { isObject, textAt } from './json.ts';
import { parseJson, TextError } from './json-text.ts';
import type { Shape } from './shapes.ts';
import { parseYaml } from './yaml-text.ts';

/**
 * An invalid configuration file. `message` is one line without the file's name, and is kube-apiserver's message where
 * it has one.
 */
export class ConfigFileError extends Error {
  override readonly name = 'ConfigFileError';
}

/**
 * The shape of a file, and the versions and kinds that it may declare:
 * `apiserver.config.k8s.io/v1 EncryptionConfiguration`.
 */
export interface ConfigKind<T> {
  readonly shape: Shape<T>;
  readonly names: readonly string[];
}

/**
 * Reads a configuration file in the form of an API object, in YAML or JSON. Unknown and duplicate fields are reported
 * to `onFault`; without it they are rejected, as kube-apiserver does for most files. Errors: ConfigFileError.
 */
export function readConfigFile<T>(text: string, { shape, names }: ConfigKind<T>, onFault?: (fault: string) => void): T {
  const { value, faults } = parsed(text);
  const [apiVersion, kind] = isObject(value) ? [textAt(value, 'apiVersion'), textAt(value, 'kind')] : ['', ''];
  if (kind === '') throw new ConfigFileError("Object 'Kind' is missing");
  if (apiVersion === '') throw new ConfigFileError("Object 'apiVersion' is missing");
  if (!names.includes(`${apiVersion} ${kind}`))
    throw new ConfigFileError(`no kind "${kind}" is registered for version "${apiVersion}"`);
  const found = [...faults];
  try {
    decodeTyped(value, shape, found);
  } catch (error) {
    if (error instanceof TypeMismatch) throw new ConfigFileError(error.message);
    throw error;
  }
  if (found.length > 0 && onFault === undefined)
    throw new ConfigFileError(`strict decoding error: ${found.join(', ')}`);
  for (const fault of found) onFault?.(fault);
  return value as T;
}

/** Does nothing if there are no errors. Errors: ConfigFileError that lists all of them in one line. */
export function refuseFieldErrors(errors: readonly FieldError[]): void {
  const texts = [...new Set(errors.map(({ field, message }) => `${field}: ${message}`))];
  if (texts.length === 1) throw new ConfigFileError(texts[0]);
  if (texts.length > 1) throw new ConfigFileError(`[${texts.join(', ')}]`);
}

function parsed(text: string) {
  try {
    return /^\s*[{[]/.test(text) ? parseJson(text) : parseYaml(text);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    // YAML in flow style also begins with a brace.
    return asYaml(text, error);
  }
}

function asYaml(text: string, first: TextError) {
  try {
    return parseYaml(text);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    throw new ConfigFileError(`couldn't get version/kind; json parse error: ${first.message}`);
  }
}
