import { badRequest } from '../errors.ts';
import { BASELINE_FEATURES, isAvailable } from '../scheme/features.ts';
import { parseFieldSelector, requiredValue } from '../selectors/field-selector.ts';
import { NO_QUORUM } from '../store/quorum-monitor.ts';
import { reinitializing } from '../store/store-failure.ts';
import { chosen } from './chosen.ts';
import { formFor, tableForm } from './forms.ts';
import { HANDLER_LIMITS } from './limits.ts';
import { cacheFor, freshen, stateOfStore } from './list.ts';
import { parseListOptions, validateListOptions, watchStart } from './list-options.ts';
import { PROTOBUF, protobufEvents } from './protobuf.ts';
import type { Reply } from './reply.ts';
import { selectionOf } from './requested-selection.ts';
import { type HandlerDeps, outputOf, type ResourceCall, schemaOf } from './resource-call.ts';
import { pastState } from './stale.ts';
import { includeObjectOf, tableHead } from './table.ts';
import { withColumnsOnce } from './table-watch.ts';
import { jsonEvents } from './watch-events.ts';
import { Watcher } from './watcher.ts';

/** Serves GET with watch=true, or on a legacy /watch/ path, which may name one object. */
export async function watch(call: ResourceCall): Promise<Reply> {
  const { definition, context, deps } = call;
  // Most of a watch's work begins with an event, outside of its time slices.
  const job = deps.clock.job?.();
  const clock = job === undefined ? deps.clock : { ...deps.clock, job: () => job };
  const output = outputOf(call, { forms: ['Table', 'PartialObjectMetadata'], stream: true });
  const includeObject = includeObjectOf(context.query);
  const withoutWatchList = deps.features?.disabledGates.includes('WatchList') === true;
  const parsed = parseListOptions(context.query, { watch: true, withoutWatchList });
  const options = { ...parsed, fieldSelector: withName(parsed.fieldSelector, context.info.name) };
  validateListOptions(options, { withoutWatchList });
  if (deps.quorum?.isLost) throw reinitializing(NO_QUORUM);
  const start = watchStart(options);
  const selection = selectionOf(call, options);
  const isTable = output.as === 'Table';
  const objects = isTable
    ? tableForm(definition, { metaVersion: output.metaVersion, includeObject, columns: null }, deps)
    : formFor(definition, output, includeObject, deps);
  const isBinary = output.mediaType === PROTOBUF;
  const cache = await cacheFor(call, selection.detail);
  // Wait for a future revision, and reject it if it does not arrive, before the stream begins.
  if (typeof start.atLeast === 'number') await freshen(cache, start.atLeast, clock);
  const form = isBinary ? protobufEvents(objects, schemaOf(call, output), deps.formCache) : jsonEvents(objects);
  const past = start.initialState
    ? await pastState(call, selection, { form, endBookmark: start.endBookmark })
    : undefined;
  const mayCompress =
    start.endBookmark && isAvailable(deps.features ?? BASELINE_FEATURES, { gate: 'WatchListCompression' });
  let hasBegun = false;
  return {
    type: 'stream',
    // Later events go to many watchers, and each would compress them again.
    ...(mayCompress && { isCompressing: () => !hasBegun }),
    status: 200,
    headers: { 'content-type': isBinary ? `${PROTOBUF};stream=watch` : 'application/json' },
    run: (client, onBegun) => {
      const sink = isTable ? withColumnsOnce(client, tableHead(definition)) : client;
      for (const parts of past?.events ?? []) sink.writeParts(parts);
      return new Watcher(
        {
          cache,
          clock,
          random: deps.random,
          selection,
          form,
          start: past?.start ?? start,
          readState: () =>
            cache.detail === 'events' ? stateOfStore(call, selection, clock) : chosen(cache, selection, 0, clock),
          bookmarks: options.allowWatchBookmarks,
          timeoutMs: watchSeconds(options.timeoutSeconds, deps) * 1000,
          signal: deps.quorum?.signal ?? deps.stopping,
          isCutOff: () => deps.quorum?.isLost === true,
          onBegun: () => {
            hasBegun = true;
            onBegun?.();
          },
          onSent: (events) => deps.countWatchEvents(definition, events),
        },
        sink,
      ).run();
    },
  };
}

/** A watch covers only the name that was authorized. Errors: ApiError 400. */
function withName(selector: string, name: string): string {
  if (name === '') return selector;
  if (selector === '') return `metadata.name=${name.replace(/[\\,=]/g, '\\$&')}`;
  if (requiredValue(parseFieldSelector(selector), 'metadata.name') !== name)
    throw badRequest("fieldSelector metadata.name doesn't match requested name");
  return selector;
}

/**
 * By default a watch ends after one to two times --min-request-timeout, at random: clients of a restarted server must not come
 * back in step.
 */
function watchSeconds(
  wanted: number | undefined,
  { random, minWatchSeconds = HANDLER_LIMITS.minWatchSeconds }: HandlerDeps,
): number {
  if (wanted !== undefined && wanted > 0) return Math.min(wanted, 2 ** 31 / 1000 - 1);
  return minWatchSeconds * (1 + random.unit());
}
