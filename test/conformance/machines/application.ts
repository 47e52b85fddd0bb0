import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { IS_RELEASE_RUN } from '../../kit/variants.ts';
import { eventually } from '../../kit/wait.ts';
import type { SystemdMachine } from './machine.ts';

/** The longest times on any watched machine. */
export interface Gaps {
  /** Between two successful calls of the application. */
  readonly callSeconds: number;
  /** From the first attempt to change a Service until the machine uses its new endpoints. */
  readonly endpointSeconds: number;
}

const WEB = '/apis/apps/v1/namespaces/default/deployments/web';
export const WAIT = { timeoutMs: 180_000, everyMs: 500, maxEveryMs: 3000 };
/** The pauses of these probes count in the gaps. */
const MEASURED = { timeoutMs: WAIT.timeoutMs, everyMs: 100 };
/** Each change makes every node rewrite its rules. A gap is measured too short by at most this pause. */
const MOVE_PAUSE_MS = IS_RELEASE_RUN ? 300 : 4000;
/** Each call starts several processes. A gap is measured too long by at most this pause. */
const CALL_PAUSE_SECONDS = IS_RELEASE_RUN ? '0.25' : '1';
const CLIENTS = readFileSync('test/conformance/machines/clients.yaml', 'utf8').replaceAll('PAUSE', CALL_PAUSE_SECONDS);

/** The manual's application with a Pod on every machine, and the clients of `clients.yaml`. */
export class Application {
  readonly #all: readonly SystemdMachine[];
  #watched: readonly SystemdMachine[];
  #token = '';
  #port = 8000;
  /** When the last change of the beacon began that has reached all watched machines. */
  #lastMove = 0;

  constructor(all: readonly SystemdMachine[]) {
    this.#all = all;
    this.#watched = all;
  }

  /** Spreads the running application, and starts its clients. */
  async start(master: SystemdMachine): Promise<void> {
    await master.type('kubectl apply -f -', CLIENTS);
    this.#token = (await master.type('kubectl create token default')).trim();
    const strategy = { rollingUpdate: { maxSurge: '100%', maxUnavailable: 0 } };
    await this.#send(WEB, { spec: { replicas: this.#all.length, strategy } });
    await this.settle();
  }

  /** Removes the clients, and returns the application to the manual's form. */
  async stop(master: SystemdMachine): Promise<void> {
    await master.type('kubectl delete -f -', CLIENTS);
    await master.type(`kubectl patch deployment web --type merge -p '{"spec":{"replicas":2,"strategy":null}}'
      kubectl rollout status deployment/web`);
  }

  /** Begins to replace all Pods. */
  async roll(): Promise<void> {
    await this.#send(WEB, { spec: { template: { metadata: { annotations: { at: String(uptime()) } } } } });
  }

  /** Waits until the rollout is complete, and every machine has reached the application and its current beacon. */
  async settle(): Promise<void> {
    const isRolled = async () => {
      const { metadata, spec, status } = JSON.parse(await this.#send(WEB));
      const counts = [status.replicas, status.updatedReplicas, status.availableReplicas];
      assert.ok(
        status.observedGeneration === metadata.generation && counts.every((n) => n === spec.replicas),
        JSON.stringify(status),
      );
      return true;
    };
    await eventually('the rollout', isRolled, { ...WAIT, everyMs: 1000 });
    const now = uptime();
    for (const machine of this.#all) {
      await awaitCall(machine, now);
      await this.#awaitBeacon(machine);
    }
  }

  /** During `measure`, waits until every watched machine has made a new call and has received new endpoints. */
  async awaitProgress(): Promise<void> {
    const now = uptime();
    await eventually('new endpoints', () => this.#lastMove > now, WAIT);
    for (const machine of this.#watched) await awaitCall(machine, now);
  }

  /** Waits until a failed machine's Pods have left their Services. No rollout removes the client's Pod earlier. */
  async awaitRemoval({ name }: SystemdMachine): Promise<void> {
    const isRemoved = async () => {
      const { subsets } = JSON.parse(await this.#send('/api/v1/namespaces/default/endpoints/beacon'));
      return !JSON.stringify(subsets[0].addresses).includes(`"nodeName":"${name}"`);
    };
    await eventually(`the removal of ${name}'s endpoints`, isRemoved, WAIT);
  }

  /** Returns the gaps during `work`, on all machines but the `lost` one. */
  async measure(work: () => Promise<void>, lost?: SystemdMachine): Promise<Gaps> {
    this.#watched = this.#all.filter((machine) => machine !== lost);
    const [from, done] = [uptime(), new AbortController()];
    const [endpointSeconds] = await Promise.all([this.#moveBeacon(done.signal), work().finally(() => done.abort())]);
    const gaps = this.#watched.flatMap((machine) => {
      const times = [...callsOn(machine).filter((at) => at > from), uptime()];
      return times.map((at, i) => at - (times[i - 1] ?? from));
    });
    this.#watched = this.#all;
    // The lost machine may still have a port from before its fault.
    await this.#moveBeacon(done.signal);
    await this.#moveBeacon(done.signal);
    return { callSeconds: Math.max(...gaps), endpointSeconds };
  }

  /** Changes the beacon's port at least once, and returns the longest time that a change took. */
  async #moveBeacon(signal: AbortSignal): Promise<number> {
    let longest = 0;
    do {
      await delay(MOVE_PAUSE_MS, undefined, { signal }).catch(() => undefined);
      const from = uptime();
      this.#port ^= 1;
      const spec = { ports: [{ port: 80, targetPort: this.#port }] };
      await this.#send('/api/v1/namespaces/default/services/beacon', { spec });
      for (const machine of this.#watched) await this.#awaitBeacon(machine);
      this.#lastMove = from;
      longest = Math.max(longest, uptime() - from);
    } while (!signal.aborted);
    return longest;
  }

  #awaitBeacon(machine: SystemdMachine): Promise<true> {
    const isCurrent = () => machine.read('/var/log/client/beacon').endsWith(`${this.#port}\n`);
    return eventually(`new endpoints on ${machine.name}`, isCurrent, MEASURED);
  }

  /** Gets or patches an object through a machine's balancer, with retries. */
  #send(path: string, patch?: object): Promise<string> {
    const machine = this.#watched.at(-1) ?? assert.fail('no machine is left');
    const write = patch === undefined ? '' : '-X PATCH -H Content-Type:application/merge-patch+json -d @-';
    const command = `curl -fsSk -m 3 --oauth2-bearer ${this.#token} ${write} https://127.0.0.1:7443${path}`;
    return eventually(path, () => machine.type(command, JSON.stringify(patch)), MEASURED);
  }
}

const awaitCall = (machine: SystemdMachine, since: number): Promise<number> =>
  eventually(`a call on ${machine.name}`, () => callsOn(machine).find((at) => at > since), WAIT);

const callsOn = (machine: SystemdMachine): readonly number[] =>
  (machine.read('/var/log/client/calls').match(/^\S+ /gm) ?? []).map(Number);
