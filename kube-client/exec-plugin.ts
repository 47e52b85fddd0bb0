import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { isatty } from 'node:tty';
import { type Json, textAt } from '../apiserver/scheme/json.ts';
import { parseYamlDocuments } from '../apiserver/scheme/yaml-text.ts';
import { readBody } from '../net/http-response.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';
import { StatusError } from './status-error.ts';

/** A program that prints credentials. Source: client-go plugin/pkg/client/auth/exec. */
export interface ExecPlugin {
  readonly apiVersion: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly interactiveMode: 'Never' | 'IfAvailable' | 'Always';
  readonly installHint: string;
  /** The description of the cluster, for a plugin with `provideClusterInfo`. */
  readonly cluster?: object;
  /** Replaces the usual deadline. */
  readonly timeoutMs?: number;
}

interface ExecCredentials {
  readonly token?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly expiresMs: number;
}

/** The latest run of each plugin. Concurrent requests share it. */
const runs = new WeakMap<ExecPlugin, { readonly result: Promise<ExecCredentials>; endedMs: number; untilMs: number }>();

/** Returns the plugin's credentials, and runs it if they have expired. Errors: StatusError 401. */
export function obtainCredentials(plugin: ExecPlugin): Promise<ExecCredentials> {
  const last = runs.get(plugin);
  if (last !== undefined && Date.now() < last.untilMs) return last.result;
  const result = runPlugin(plugin)
    .then((output) => parseOutput(output, plugin))
    .catch((error: Error) => {
      throw new StatusError(401, `the kubeconfig's exec plugin ${plugin.command} failed: ${error.message}`);
    });
  const run = { result, endedMs: Number.POSITIVE_INFINITY, untilMs: Number.POSITIVE_INFINITY };
  runs.set(plugin, run);
  result.then(
    ({ expiresMs }) => Object.assign(run, { endedMs: Date.now(), untilMs: expiresMs }),
    () => Object.assign(run, { untilMs: Date.now() + KUBE_CLIENT_LIMITS.execPauseMs }),
  );
  return result;
}

/** Expires the credentials, because a server has rejected them. */
export function expireCredentials(plugin: ExecPlugin): void {
  const run = runs.get(plugin);
  if (run !== undefined) run.untilMs = Math.min(run.untilMs, run.endedMs + KUBE_CLIENT_LIMITS.execPauseMs);
}

async function runPlugin(plugin: ExecPlugin): Promise<string> {
  const { apiVersion, command, args, interactiveMode, installHint, cluster } = plugin;
  const interactive = interactiveMode !== 'Never' && isatty(0);
  if (interactiveMode === 'Always' && !interactive) throw new Error('standard input is not a terminal');
  const { timeoutMs = interactive ? KUBE_CLIENT_LIMITS.interactiveExecMs : KUBE_CLIENT_LIMITS.execMs } = plugin;
  const info = JSON.stringify({ kind: 'ExecCredential', apiVersion, spec: { cluster, interactive } });
  const env = { ...process.env, ...plugin.env, KUBERNETES_EXEC_INFO: info };
  const child = spawn(command, args, { env, stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'] });
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const [[code, killedBy], output] = await Promise.all([
      once(child, 'close', { signal }),
      readBody(child.stdout, KUBE_CLIENT_LIMITS.maxExecBytes),
    ]);
    if (code !== 0) throw new Error(code === null ? `signal ${killedBy}` : `exit code ${code}`);
    return output.toString();
  } catch (error) {
    if (signal.aborted) throw new Error(`it did not finish within ${timeoutMs / 1000} s`);
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    throw new Error(`it is not installed. ${installHint.replace(/\s+/g, ' ')}`.trim());
  } finally {
    if (child.pid !== undefined) child.kill('SIGKILL');
    child.stdout.destroy();
  }
}

/** Parses an ExecCredential. Errors never quote the output, which may hold a secret. */
function parseOutput(output: string, { apiVersion }: ExecPlugin): ExecCredentials {
  let value: Json | undefined;
  try {
    [value] = parseYamlDocuments(output);
  } catch {
    throw new Error('its output is neither JSON nor YAML');
  }
  if (textAt(value, 'apiVersion') !== apiVersion) throw new Error(`its output is no ExecCredential of ${apiVersion}`);
  const field = (name: string): string => textAt(value, 'status', name);
  const token = field('token');
  const cert = field('clientCertificateData');
  const key = field('clientKeyData');
  if ((cert === '') !== (key === '') || token + cert === '')
    throw new Error('its output needs a token, or a certificate with its key');
  const expiry = field('expirationTimestamp');
  const expiresMs = expiry === '' ? Number.POSITIVE_INFINITY : Date.parse(expiry);
  if (Number.isNaN(expiresMs)) throw new Error('its expirationTimestamp is not a time');
  return { ...(token !== '' && { token }), ...(cert !== '' && { cert, key }), expiresMs };
}
