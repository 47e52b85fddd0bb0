import { isPluralOf } from './activity.ts';
import type { Finding } from './finding.ts';
import type { Fixture } from './fixture.ts';
import { isSuccess } from './requests.ts';
import { titleOf } from './state/entry.ts';
import { comparedPart } from './state/ignore.ts';
import { generatedPrefix } from './state/normalize.ts';
import { isReplaceable } from './state/severity.ts';

/**
 * Reports each object of the current, settled state that the program deletes. Creating it again would hide the loss
 * from a comparison. Pods are replaceable, and so are objects that the program creates whenever it starts.
 * Returns the function that ends the reports.
 */
export function onLostObject(
  { activity, faults, observer, replicas, settings }: Fixture,
  report: (finding: Finding) => void,
): () => void {
  const lasting = new Set(
    observer
      .snapshot()
      .filter(
        (entry) =>
          !isReplaceable(entry) &&
          entry.createRevision > activity.startRevision &&
          comparedPart(entry, settings.ignore) !== undefined,
      ),
  );
  return faults.onRequest((request) => {
    if (
      request.verb !== 'delete' ||
      !request.isWrite ||
      !isSuccess(request) ||
      !replicas.some(({ name }) => name === request.user)
    )
      return;
    for (const entry of lasting) {
      if (entry.name !== request.name || !isPluralOf(entry.kind, request.resource)) continue;
      if (entry.namespace !== '' && entry.namespace !== request.namespace) continue;
      lasting.delete(entry);
      // A finding is confirmed by its subject, which must therefore be the same in every run.
      const prefix = generatedPrefix(entry);
      const subject = titleOf(prefix === undefined ? entry : { ...entry, name: `${prefix}*` });
      report({ kind: 'deleted', subject, text: `${subject} was deleted because of a stale list` });
    }
  });
}
