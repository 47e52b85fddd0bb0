import { builtInResources } from '../../apiserver/api/built-ins.ts';
import { echoServices } from '../apiserver/services.ts';
import { type Blocks, codeList, table } from './markdown.ts';

const ALL_VERBS = 'create, delete, deletecollection, get, list, patch, update, watch';

/** Returns the table of the kinds that an API server serves. */
export function kindBlocks(): Blocks {
  const rows = builtInResources(echoServices)
    .toSorted((a, b) => a.group.localeCompare(b.group, 'en') || a.kind.localeCompare(b.kind, 'en'))
    .map(({ group, kind, version, plural, shortNames, scope, verbs, subresources }) => [
      group === '' ? version : `${group}/${version}`,
      kind,
      codeList([plural, ...shortNames]),
      scope === 'Namespaced' ? 'yes' : 'no',
      codeList(subresources.map(({ name }) => name)),
      verbs.join(', ').replace(ALL_VERBS, 'all'),
    ]);
  return { kinds: table(['API version', 'kind', 'name in kubectl', 'namespaced', 'subresources', 'verbs'], rows) };
}
