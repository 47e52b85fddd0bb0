import type { ResourceDefinition } from '../registry/definition.ts';
import { rawExtension, shape, text } from '../scheme/shapes.ts';
import { type Operation, prefixOf } from './operations.ts';
import { PARAMETERS } from './parameters.ts';

const watchEvent = shape('io.k8s.apimachinery.pkg.apis.meta.v1.WatchEvent', 'A single event in a watch stream.', {
  type: text(1, 'Type of the event: ADDED, MODIFIED, DELETED, BOOKMARK or ERROR.', { required: true }),
  object: rawExtension(2, 'New state of the object, its last state for DELETED, or a Status for ERROR.', {
    required: true,
  }),
});

const WATCH_EVENT = { ...watchEvent, groupVersionKinds: [{ group: '', version: 'v1', kind: 'WatchEvent' }] };

/**
 * Returns the operations of the deprecated /watch/ paths, which mirror the lists and the GET of a built-in resource.
 * kube-apiserver does not publish them for custom resources.
 */
export function watchOperations(definition: ResourceDefinition, others: readonly Operation[]): readonly Operation[] {
  const { builtIn, verbs, kind, plural } = definition;
  if (!builtIn || !verbs.includes('watch')) return [];
  const prefix = prefixOf(definition);
  return others
    .filter(({ action, path }) => action === 'list' || (action === 'get' && path.endsWith(`/${plural}/{name}`)))
    .map((read) => ({
      ...read,
      path: `${prefix}/watch${read.path.slice(prefix.length)}`,
      action: read.action === 'list' ? 'watchlist' : 'watch',
      id:
        read.action === 'list'
          ? read.id.replace(/^list(.*?)(ForAllNamespaces)?$/, 'watch$1List$2')
          : read.id.replace(/^read/, 'watch'),
      description: `Watches ${kind} objects. Deprecated: use the watch parameter of a list request.`,
      parameters: PARAMETERS.list,
      answer: WATCH_EVENT,
      stream: true,
    }));
}
