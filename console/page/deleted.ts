import { get } from './api.ts';
import type { DeletedObjects } from './contract.ts';
import { type Child, h, hint } from './dom.ts';
import { periodView } from './period.ts';
import { pointText } from './text.ts';
import { undeleteButton } from './undelete.ts';
import type { View } from './view.ts';

/** Lists the deleted objects of a namespace or of the whole cluster, and undeletes them. */
export const deletedView = (namespace: string): View =>
  periodView(namespace, {
    name: 'deleted',
    title: 'Deleted objects',
    async read(query, reload) {
      const deleted = await get<DeletedObjects>('/api/deleted', query);
      return { ...deleted, children: contents(deleted, reload) };
    },
  });

function contents({ objects, notes }: DeletedObjects, reload: () => void): readonly Child[] {
  const row = (object: DeletedObjects['objects'][number]): HTMLElement =>
    h(
      'tr',
      {},
      h('td', {}, h('span', { class: 'kind' }, `${object.kind} `), object.name),
      h('td', {}, object.namespace),
      h('td', { class: 'when' }, pointText(object.deleted)),
      h('td', { class: 'action' }, object.mayUndelete && undeleteButton(object, object.deleted, reload)),
    );
  const head = ['Object', 'Namespace', 'Deleted'].map((text) => h('th', { scope: 'col' }, text));
  const action = h('th', { scope: 'col' }, h('span', { class: 'hidden' }, 'Action'));
  return [
    objects.length === 0
      ? h('p', {}, 'No deletion was found.')
      : h('table', {}, h('thead', {}, h('tr', {}, ...head, action)), h('tbody', {}, ...objects.map(row))),
    ...notes.map(hint),
    hint('objects that a controller owns come back with their owner. Deleted namespaces are under (all namespaces)'),
  ];
}
