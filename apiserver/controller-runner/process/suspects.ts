import { same } from '../../api/meta/rules.ts';
import type { EventSubject } from '../../controller-api/record.ts';
import { textKey } from '../../controller-api/watches.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { API_SERVER } from '../identities.ts';
import { localObjects } from '../local-objects.ts';
import type { ControllerFailures } from '../report.ts';
import type { RecordServices } from '../runner.ts';
import { GUEST_LIMITS } from './limits.ts';
import { type Exit, idOfTask, type Precautions, type Task } from './protocol.ts';

interface Suspect {
  readonly task: Task;
  readonly object: KubeObject | undefined;
  readonly failures: number;
  readonly skippedUntilMs: number;
}

/**
 * The tasks that were running when a guest ended. After its second failure a task is skipped until its object changes.
 * If the failure may have had another cause, or there is no object, the task is tried again after a while.
 */
export class Suspects {
  readonly #services: Pick<RecordServices, 'clock' | 'catalog' | 'registry' | 'events'>;
  readonly #suspects = new Map<string, Suspect>();
  #tracedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(services: Pick<RecordServices, 'clock' | 'catalog' | 'registry' | 'events'>) {
    this.#services = services;
  }

  get skipped(): ControllerFailures['skipped'] {
    return this.#skippedTasks.map(({ controller, key, resource }) => ({
      controller,
      object: `${resource?.plural ?? 'key'} ${key}`,
    }));
  }

  /** Records a failure. Reports whether its task is skipped from now on. */
  blame({ task, isExternal, reason }: Exit): boolean {
    const nowMs = this.#services.clock.nowMs();
    this.#tracedUntilMs = nowMs + GUEST_LIMITS.suspicionMs;
    if (task === undefined) return false;
    const object = this.#find(task);
    const failures = (this.#suspects.get(idOfTask(task))?.failures ?? 0) + 1;
    const isCertain = !isExternal && object !== undefined;
    const skippedMs = isCertain ? Number.POSITIVE_INFINITY : GUEST_LIMITS.firstRetrialMs * 2 ** (failures - 2);
    const isSkipped = failures > 1;
    this.#suspects.set(idOfTask(task), { task, object, failures, skippedUntilMs: nowMs + (isSkipped ? skippedMs : 0) });
    const [oldest = ''] = this.#suspects.keys();
    if (this.#suspects.size > GUEST_LIMITS.suspects) this.#suspects.delete(oldest);
    if (isSkipped && object !== undefined) {
      const period = isCertain ? 'until it changes' : `for ${skippedMs / 1_000} s`;
      const message = `The controller ${task.controller} skips this object ${period}, because its process failed ${failures} times on it: ${reason}`;
      const facts = { type: 'Warning', reason: 'ControllerSkipped', message } as const;
      this.#services.events.record(object as EventSubject, API_SERVER, facts);
    }
    return isSkipped;
  }

  /** Forgets the tasks whose objects have changed or that have caused no further failure, and returns what remains. */
  review(): Precautions {
    const nowMs = this.#services.clock.nowMs();
    for (const [id, { task, object, skippedUntilMs }] of this.#suspects) {
      if (nowMs > skippedUntilMs + GUEST_LIMITS.suspicionMs) this.#suspects.delete(id);
      else if (!same(withoutStatus(object), withoutStatus(this.#find(task)))) {
        this.#suspects.delete(id);
        this.#tracedUntilMs = nowMs + GUEST_LIMITS.suspicionMs;
      }
    }
    const skipped = this.#skippedTasks.map(idOfTask);
    return { skipped, isTraced: nowMs < this.#tracedUntilMs || this.#suspects.size > skipped.length };
  }

  get #skippedTasks(): readonly Task[] {
    const nowMs = this.#services.clock.nowMs();
    return [...this.#suspects.values()].filter(({ skippedUntilMs }) => nowMs < skippedUntilMs).map(({ task }) => task);
  }

  #find({ key, resource }: Task): KubeObject | undefined {
    const { catalog, registry } = this.#services;
    const { namespace, name } = textKey(key);
    const definition = resource && catalog.lookup(resource.group, resource.version, resource.plural);
    return definition && localObjects(registry, definition).get(namespace, name)?.object();
  }
}

/** Kubelets and other controllers keep writing the status, which must not count as a change. */
function withoutStatus(object: KubeObject | undefined): KubeObject | undefined {
  // In the summary of a Secret or ConfigMap, only the resourceVersion shows a new value.
  if (object?.['status'] === undefined && object?.metadata?.generation === undefined) return object;
  return { ...object, status: null, metadata: { ...object.metadata, resourceVersion: '', managedFields: [] } };
}
