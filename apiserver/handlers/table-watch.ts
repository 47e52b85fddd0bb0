import type { JsonObject } from '../scheme/json.ts';
import { type Sink, sinkWith } from './reply.ts';

const KEY = '"columnDefinitions":';
const WITHOUT_COLUMNS = `${KEY}null`;

/**
 * Returns a sink that adds the column definitions to the first event of a Table watch. Events are encoded without them,
 * once for all watchers, and each write holds whole events.
 */
export function withColumnsOnce(sink: Sink, columns: readonly JsonObject[]): Sink {
  let isSent = false;
  const writeParts = (parts: readonly Buffer[]): boolean => {
    if (isSent) return sink.writeParts(parts);
    const events = Buffer.concat(parts);
    const at = events.indexOf(WITHOUT_COLUMNS);
    if (at < 0) return sink.write(events);
    isSent = true;
    const added = Buffer.from(KEY + JSON.stringify(columns));
    return sink.writeParts([events.subarray(0, at), added, events.subarray(at + WITHOUT_COLUMNS.length)]);
  };
  return sinkWith(sink, { write: (chunk) => (isSent ? sink.write(chunk) : writeParts([chunk])), writeParts });
}
