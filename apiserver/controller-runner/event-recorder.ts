import { createHash } from 'node:crypto';
import { unless } from '../controller-api/calls.ts';
import { ApiError } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { timestamp } from '../registry/object-meta.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import type { KubeObject } from '../scheme/json.ts';
import { builtIn, type ControllerServices } from './controller.ts';

/** An event that a controller reports about an object. */
export interface ReportedEvent {
  readonly about: {
    readonly definition: ResourceDefinition;
    readonly namespace: string;
    readonly name: string;
    readonly uid: string;
  };
  readonly component: string;
  readonly reason: string;
  readonly message: string;
}

/**
 * Writes an Event of type Warning. Its name derives from its content, so identical reports about an object share one
 * Event while it exists. Events of cluster-scoped objects are in the namespace `default`.
 * Source: client-go tools/record.
 */
export async function warnAbout(
  { catalog, registry, clock }: ControllerServices,
  report: ReportedEvent,
): Promise<void> {
  const events = builtIn(catalog, '', 'v1', 'events');
  if (events === undefined) return;
  const { about, component, reason, message } = report;
  const { definition, namespace, name, uid } = about;
  const id = createHash('sha256')
    .update(JSON.stringify([uid, reason, message]))
    .digest('hex')
    .slice(0, 16);
  const home = namespace === '' ? 'default' : namespace;
  const now = timestamp(clock.wallMs());
  const event: KubeObject = {
    kind: 'Event',
    apiVersion: 'v1',
    metadata: { name: `${name}.${id}`, namespace: home },
    involvedObject: {
      kind: definition.kind,
      ...(namespace === '' ? {} : { namespace }),
      name,
      uid,
      apiVersion: apiVersionOf(definition),
    },
    reason,
    message,
    source: { component },
    firstTimestamp: now,
    lastTimestamp: now,
    count: 1,
    type: 'Warning',
    reportingComponent: component,
    reportingInstance: '',
  };
  // A rejected event does not fail the work that it reports.
  await unless(registry.create(events, home, event), (error) => error instanceof ApiError);
}
