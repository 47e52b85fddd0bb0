import type { ResourceDefinition } from '../../../apiserver/registry/definition.ts';
import { apiVersionOf } from '../../../apiserver/scheme/decode.ts';
import { featuresOf } from '../../../apiserver/scheme/features.ts';
import { isObject, type Json, type JsonObject } from '../../../apiserver/scheme/json.ts';
import { type CaseTable, type Changes, changed } from '../cases/case.ts';
import type { Outcome } from '../cases/outcome.ts';
import { type RecordedRelease, recordedOutcomes } from '../cases/recorded.ts';
import { nameOf } from '../cases/run.ts';
import { tablesOf } from '../cases/tables.ts';
import { defaultKinds } from '../services.ts';
import { type Field, fieldsOf } from './paths.ts';
import { SPECIMENS } from './specimens.ts';

/** A kind with objects and statuses that a real server accepts. */
export interface Subject {
  readonly definition: ResourceDefinition;
  readonly fields: readonly Field[];
  readonly objects: readonly JsonObject[];
  readonly statuses: readonly Json[];
}

const MAX_OBJECT_BYTES = 4000;

/** The kinds of the oldest recording. */
export const DEFINITIONS: readonly ResourceDefinition[] = defaultKinds();

/** Returns the built-in kinds. Their valid objects are the recorded cases that the real server accepted. */
export function subjects(release: RecordedRelease = '1.36'): readonly Subject[] {
  return defaultKinds(featuresOf(release))
    .filter(({ verbs }) => verbs.includes('create'))
    .flatMap((definition) => {
      const { kind } = definition;
      const apiVersion = apiVersionOf(definition);
      const tables = tablesOf(release).filter(
        ([name, { base, ranges }]) =>
          base['kind'] === kind &&
          base['apiVersion'] === apiVersion &&
          ranges === undefined &&
          !/^(admission|apply|cel)\//.test(name),
      );
      const objects = [
        ...tables.flatMap(([name, table]) =>
          accepted(recordedOutcomes(name, release), table, 'create').map((changes) => changed(table.base, changes)),
        ),
        ...tables.map(([, { base }]) => base),
        ...(SPECIMENS[kind] ?? []).map((rest) => ({ apiVersion, kind, ...rest })),
      ].filter((object) => JSON.stringify(object).length < MAX_OBJECT_BYTES);
      const statuses = tables
        .flatMap(([name, table]) =>
          accepted(recordedOutcomes(name, release), table, 'status').map((changes) =>
            changed(changed({}, table.existing ?? {}), changes),
          ),
        )
        .map(({ status }) => status)
        .filter(isObject);
      return objects.length === 0 ? [] : [{ definition, fields: fieldsOf(definition.schema), objects, statuses }];
    });
}

function accepted(
  outcomes: ReadonlyMap<string, Outcome>,
  table: CaseTable,
  verb: 'create' | 'status',
): readonly Changes[] {
  return (table[verb] ?? []).filter((changes) => (outcomes.get(nameOf(verb, changes))?.code ?? 500) < 300);
}
