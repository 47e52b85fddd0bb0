import { sleep } from '../../io/timers.ts';
import type { RequestHeaders } from '../authn/front-proxy.ts';
import type { ControllerServices } from '../controller-runner/controller.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';
import { publishAuthentication } from './authentication-config-map.ts';
import { trackLegacyTokens } from './legacy-token-tracking.ts';
import { policyCheck, reconcilePolicy } from './rbac-bootstrap.ts';
import { removeRetiredPolicy } from './retired-policy.ts';
import { ensureSystemNamespaces } from './system-namespaces.ts';
import { ensureSystemPriorityClasses } from './system-priority-classes.ts';

const ASK_MS = 20;

/**
 * Makes the default objects that are missing: system namespaces and priority classes, default roles, the client CA's ConfigMap. Where another server
 * leads, it is given time to do so; then this one makes the rest, so that a server never waits for another that died.
 */
export async function bootstrap(
  services: ControllerServices,
  options: {
    readonly rbac: boolean;
    readonly clientCaPem: string;
    readonly requestHeaders: RequestHeaders | undefined;
    readonly isLeader: () => boolean;
    readonly signal: AbortSignal;
  },
): Promise<void> {
  const isPolicyComplete = options.rbac && !options.isLeader() && (await awaitLeader(services, options));
  if (options.signal.aborted) return;
  const updatePolicy = isPolicyComplete ? removeRetiredPolicy : reconcilePolicy;
  await Promise.all([
    ensureSystemNamespaces(services).then(() =>
      Promise.all([publishAuthentication(services, options), trackLegacyTokens(services)]),
    ),
    ensureSystemPriorityClasses(services),
    options.rbac ? updatePolicy(services) : Promise.resolve(),
  ]);
}

/** Reports whether the leader has completed the default policy in time. */
async function awaitLeader(
  services: ControllerServices,
  { isLeader, signal }: { readonly isLeader: () => boolean; readonly signal: AbortSignal },
): Promise<boolean> {
  const { clock } = services;
  const untilMs = clock.nowMs() + CONTROLLER_LIMITS.bootstrapWaitMs;
  const isComplete = await policyCheck(services);
  while (clock.nowMs() < untilMs && !isLeader() && !signal.aborted) {
    if (isComplete()) return true;
    await sleep(clock, ASK_MS, signal);
  }
  return false;
}
