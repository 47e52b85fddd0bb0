import {
  type FieldError,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  ratcheted,
} from '../../../errors.ts';
import { portNumber, portNumberOrName } from '../../meta/ports.ts';
import { nonNegative } from '../../meta/rules.ts';
import { requiredText } from '../volume-source-rules.ts';
import type { Container } from './containers.ts';
import type { PodSpec } from './pod-spec.ts';
import type { GRPCAction, HTTPGetAction, Lifecycle, LifecycleHandler, Probe } from './probes.ts';
import { STOP_SIGNALS } from './stop-signals.ts';
import type { Errors } from './text-rules.ts';

/**
 * Validation of probes and lifecycle hooks. Source: Kubernetes apis/core/validation validateProbe, validateLifecycle.
 */

/** `graceSeconds`: how long the Pod may take to stop. */
export const validateProbes = (container: Container, graceSeconds: number | undefined, field: string): Errors => {
  const { livenessProbe, readinessProbe, startupProbe } = container;
  const grace = (probe: Probe, place: string): Errors =>
    probe.terminationGracePeriodSeconds === undefined
      ? []
      : [
          fieldInvalid(
            `${place}.terminationGracePeriodSeconds`,
            probe.terminationGracePeriodSeconds,
            'must not be set for readinessProbes',
          ),
        ];
  const once = ({ successThreshold = 0 }: Probe, place: string): Errors =>
    successThreshold === 1 ? [] : [fieldInvalid(`${place}.successThreshold`, successThreshold, 'must be 1')];
  const validator = (probe: Probe | undefined, name: string, more: typeof once): Errors =>
    probe === undefined
      ? []
      : [...validateProbe(probe, graceSeconds, `${field}.${name}`), ...more(probe, `${field}.${name}`)];
  return [
    ...validator(livenessProbe, 'livenessProbe', once),
    ...validator(readinessProbe, 'readinessProbe', grace),
    ...validator(startupProbe, 'startupProbe', once),
  ];
};

function validateProbe(probe: Probe, graceSeconds: number | undefined, field: string): Errors {
  const { terminationGracePeriodSeconds: grace } = probe;
  const counts = [
    'initialDelaySeconds',
    'timeoutSeconds',
    'periodSeconds',
    'successThreshold',
    'failureThreshold',
  ] as const;
  return [
    ...validateHandler(probe, graceSeconds, field),
    ...counts.flatMap((count) => nonNegative(probe[count], `${field}.${count}`)),
    ...(grace !== undefined && grace <= 0
      ? [fieldInvalid(`${field}.terminationGracePeriodSeconds`, grace, 'must be greater than 0')]
      : []),
  ];
}

/** Validates that a handler has exactly one action. */
function validateHandler(
  handler: Partial<Pick<Probe, 'exec' | 'httpGet' | 'tcpSocket' | 'grpc'> & Pick<LifecycleHandler, 'sleep'>>,
  graceSeconds: number | undefined,
  field: string,
): Errors {
  const { exec, httpGet, tcpSocket, grpc, sleep } = handler;
  const validators: readonly (readonly [name: string, validator: ((place: string) => Errors) | undefined])[] = [
    ['exec', exec && ((place) => ((exec.command ?? []).length === 0 ? [fieldRequired(`${place}.command`, '')] : []))],
    ['httpGet', httpGet && ((place) => [...validateHttpGet(httpGet, place), ...validateProtocol(httpGet, place)])],
    ['tcpSocket', tcpSocket && ((place) => portNumberOrName(tcpSocket.port, `${place}.port`))],
    ['grpc', grpc && ((place) => validateGrpc(grpc, place))],
    ['sleep', sleep && ((place) => validateSleep(sleep.seconds, graceSeconds, place))],
  ];
  const given = validators.filter(([, validator]) => validator !== undefined);
  if (given.length === 0) return [fieldRequired(field, 'must specify a handler type')];
  return given.flatMap(([name, validator], i) =>
    i === 0
      ? (validator?.(`${field}.${name}`) ?? [])
      : [fieldForbidden(`${field}.${name}`, 'may not specify more than 1 handler type')],
  );
}

const HEADER_NAME =
  "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. 'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')";

const validateHttpGet = ({ path, port, scheme = '', httpHeaders = [] }: HTTPGetAction, field: string): Errors => [
  ...requiredText(path, `${field}.path`),
  ...portNumberOrName(port, `${field}.port`),
  ...(scheme === 'HTTP' || scheme === 'HTTPS' ? [] : [fieldNotSupported(`${field}.scheme`, scheme, ['HTTP', 'HTTPS'])]),
  ...httpHeaders
    .filter(({ name }) => !/^[-A-Za-z0-9]+$/.test(name))
    .map(({ name }) => fieldInvalid(`${field}.httpHeaders`, name, HEADER_NAME)),
];

function validateProtocol({ protocol = 'HTTP1', scheme, host }: HTTPGetAction, field: string): Errors {
  if (protocol === 'HTTP1') return [];
  if (protocol !== 'HTTP2') return [fieldNotSupported(`${field}.protocol`, protocol, ['HTTP1', 'HTTP2'])];
  if (scheme !== 'HTTP') return [fieldInvalid(`${field}.protocol`, protocol, 'is only supported with HTTP (H2C)')];
  return host ? [fieldInvalid(`${field}.host`, host, 'must be empty when `protocol` is "HTTP2"')] : [];
}

const GRPC_MODES = ['Plaintext', 'TLS'];

const validateGrpc = ({ port, mode = 'Plaintext' }: GRPCAction, field: string): Errors => [
  ...portNumber(port, `${field}.port`),
  ...(GRPC_MODES.includes(mode) ? [] : [fieldNotSupported(`${field}.mode`, mode, GRPC_MODES)]),
];

function validateSleep(seconds: number, graceSeconds: number | undefined, field: string): Errors {
  if (graceSeconds === undefined || (seconds >= 0 && seconds <= graceSeconds)) return [];
  const why = `must be non-negative and less than terminationGracePeriodSeconds (${graceSeconds})`;
  return [fieldInvalid(field, seconds, why)];
}

export function validateLifecycle(
  { postStart, preStop, stopSignal }: Lifecycle,
  { terminationGracePeriodSeconds: graceSeconds, os }: PodSpec,
  field: string,
): Errors {
  const errors: FieldError[] = [];
  if (postStart !== undefined) errors.push(...validateHandler(postStart, graceSeconds, `${field}.postStart`));
  if (preStop !== undefined) errors.push(...validateHandler(preStop, graceSeconds, `${field}.preStop`));
  if (stopSignal !== undefined)
    errors.push(...validateStopSignal(stopSignal, os?.name, `${field}.stopSignal`).map(ratcheted));
  return errors;
}

const SIGNALS_BY_OS = new Map([
  ['linux', STOP_SIGNALS],
  ['windows', ['SIGKILL', 'SIGTERM']],
]);

function validateStopSignal(signal: string, os: string | undefined, field: string): Errors {
  if (os === undefined) return [fieldForbidden(field, 'may not be set for containers with empty `spec.os.name`')];
  const known = SIGNALS_BY_OS.get(os);
  return known === undefined || known.includes(signal) ? [] : [fieldNotSupported(field, signal, known.toSorted())];
}
