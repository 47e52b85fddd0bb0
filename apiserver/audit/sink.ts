import type { AuditEvent } from './event.ts';

/** A destination for audit events. */
export interface AuditSink {
  /**
   * Resolves when the events' requests may proceed, which depends on the sink's mode. Resolves to false if an event
   * could not be recorded and the request must not be served. Never rejects.
   */
  record(events: readonly AuditEvent[]): Promise<boolean>;
  /** Flushes the queued events, for a bounded time, and stops. */
  close(): Promise<void>;
}

/** Called when events are lost. `plugin` is the component that failed, as kube-apiserver's metrics name it. */
export type OnLoss = (plugin: string, error: unknown, events: number) => void;

/** Returns a sink that sends every event to all sinks. A request proceeds only if all of them allow it. */
export function everySink(sinks: readonly AuditSink[]): AuditSink {
  return {
    record: async (events) => (await Promise.all(sinks.map((sink) => sink.record(events)))).every((done) => done),
    close: async () => void (await Promise.all(sinks.map((sink) => sink.close()))),
  };
}

/**
 * Implements the mode `blocking`: requests wait for their events to be recorded, but proceed even if recording fails.
 */
export const ignoringLosses = (sink: AuditSink): AuditSink => ({
  record: async (events) => {
    await sink.record(events);
    return true;
  },
  close: () => sink.close(),
});
