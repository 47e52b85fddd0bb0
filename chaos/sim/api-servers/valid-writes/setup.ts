import { API_CONTROLLERS } from '../../../../apiserver/controller-runner/names.ts';
import { workloads } from '../../../../workloads/workloads.ts';
import type { Violations } from '../../../checkers/operation.ts';
import type { RevisionLog } from '../../../checkers/revision-log.ts';
import type { WebhookCall } from '../../../checkers/webhook-calls.ts';
import { KUBE_LIMITS } from '../../../kubernetes/limits.ts';
import type { SetUp } from '../guest.ts';
import { unsureStore } from '../unsure-store.ts';
import { Clients } from './clients.ts';
import { laggingStore, MAX_STALL_MS, stallingStore } from './lagging-store.ts';
import type { Manifest } from './manifests.ts';
import { slowWebhooks } from './webhooks.ts';

/** Clients that write objects while what those depend on changes. */
export interface Scenario {
  readonly name: string;
  /** The objects that are created before the faults of links and webhooks begin. */
  readonly manifests: readonly Manifest[];
  run(until: AbortSignal): Promise<unknown>;
  /** Called when no request is in flight any more. */
  check(): Promise<Violations>;
}

/** What a scenario works with. */
export interface Stage {
  readonly clients: Clients;
  readonly log: RevisionLog;
  readonly webhookCalls: readonly WebhookCall[];
}

const CONTROLLERS = [...API_CONTROLLERS, 'resourcequota'];
/** The time in which every server learns of the scenario's objects, unless its member has a fault. */
const INSTALL_MS = 1_000;

/**
 * Runs a scenario on API servers with lagging links to the store and slow webhooks. Unless `isLossless`, transactions
 * also stall or lose their responses, and standbys depose the controllers' leader.
 */
export const validWrites =
  (scenarioOn: (stage: Stage) => Scenario, { isLossless = false } = {}): SetUp =>
  (world, cluster, seed) => {
    const clients = new Clients(world, cluster, seed);
    const webhookCalls: WebhookCall[] = [];
    const scenario = scenarioOn({ clients, log: world.log, webhookCalls });
    let isInstalled = false;
    const run = async (_: unknown, until: AbortSignal): Promise<void> => {
      await clients.install(scenario.manifests, until);
      await clients.sleep(INSTALL_MS);
      isInstalled = true;
      await scenario.run(until);
    };
    const check = async (): Promise<Violations> => {
      if (!isLossless) await clients.sleep(MAX_STALL_MS);
      return (await scenario.check()).slice(0, KUBE_LIMITS.maxViolations);
    };
    return {
      workloads: [{ name: scenario.name, run, check, count: () => clients.count }],
      hasFalseExits: !isLossless,
      settingsOf: (kv, machine) => {
        const host = { ...machine, isFaulty: () => isInstalled && machine.isFaulty() };
        return {
          controllers: CONTROLLERS,
          extension: workloads({ controllers: CONTROLLERS, simulatedNodes: 0 }),
          kv: laggingStore(isLossless ? kv : stallingStore(unsureStore(kv, host), host, world), host),
          callWebhook: slowWebhooks(host, (call) => webhookCalls.push(call)),
        };
      },
    };
  };
