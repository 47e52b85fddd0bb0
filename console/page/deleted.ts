import { get, post } from './api.ts';
import type { DeletedObjects, PastName, PastPoint, Undeletion } from './contract.ts';
import { h, update } from './dom.ts';
import { EVERYWHERE, namespaceField } from './namespaces.ts';
import { failure, notice, recovered, refreshFailure, textOf } from './notice.ts';
import { age, clock, plural } from './text.ts';
import { repeat, type View } from './view.ts';

const EVERY_MS = 5_000;
/** How far back to look, in hours. Without a number, only the store's own history is read. */
const PERIODS = [
  ['', 'Recently'],
  ['1', 'In the last hour'],
  ['24', 'In the last day'],
  ['168', 'In the last week'],
] as const;
/** The rows of a dialog. Those with notes come first. */
const MAX_ROWS = 300;

type Deleted = DeletedObjects['objects'][number];

/** Lists the deleted objects of a namespace and the deleted namespaces, and undeletes them. */
export function deletedView(chosen: string): View {
  const namespace = chosen === '' ? EVERYWHERE : chosen;
  const places = namespaceField(namespace, 'deleted');
  const period = h('select', { id: 'period' }, ...PERIODS.map(([value, text]) => h('option', { value }, text)));
  const list = h('div', {}, h('p', {}, 'Loading …'));
  const periodField = h('span', { class: 'field' }, h('label', { for: 'period' }, 'Deleted'), period);
  const tools = h('div', { class: 'tools' }, places.element, periodField);
  const element = h('section', { class: 'deleted' }, h('h1', {}, 'Deleted objects'), tools, list);
  const refresh = async (): Promise<void> => {
    const hours = period.value;
    const since = hours === '' ? {} : { since: new Date(Date.now() - Number(hours) * 3_600_000).toISOString() };
    const found = await get<DeletedObjects>('/api/deleted', {
      namespace: namespace === EVERYWHERE ? '' : namespace,
      ...since,
    });
    if (hours !== period.value) return;
    recovered();
    update(list, ...contents(found, (object) => void offer(element, object, refresh).catch(failure)));
  };
  period.onchange = () => {
    update(list, h('p', {}, 'Loading …'));
    refresh().catch(refreshFailure);
  };
  const run = (signal: AbortSignal): void => {
    places.run(signal);
    // Reading the archive is expensive, so a longer period is read once.
    repeat(EVERY_MS, signal, async () => (period.value === '' ? refresh() : undefined), refreshFailure);
  };
  return { title: 'Deleted objects', element, run };
}

function contents({ objects, notes }: DeletedObjects, undelete: (object: Deleted) => void): readonly HTMLElement[] {
  const row = (object: Deleted): HTMLElement => {
    const { group, resource, kind, namespace, name, deleted } = object;
    const label = `Undelete ${kind} ${name}`;
    return h(
      'tr',
      { key: [group, resource, namespace, name].join('/') },
      h('td', {}, ...nameOf(object)),
      h('td', {}, namespace),
      h('td', { class: 'when' }, pointText(deleted)),
      h(
        'td',
        { class: 'action' },
        h('button', { type: 'button', 'aria-label': label, onclick: () => undelete(object) }, 'Undelete…'),
      ),
    );
  };
  const head = ['Object', 'Namespace', 'Deleted'].map((text) => h('th', { scope: 'col' }, text));
  const action = h('th', { scope: 'col' }, h('span', { class: 'hidden' }, 'Action'));
  return [
    objects.length === 0
      ? h('p', {}, 'Nothing was deleted in this period.')
      : h('table', {}, h('thead', {}, h('tr', {}, ...head, action)), h('tbody', {}, ...objects.map(row))),
    ...['objects that a controller owns come back with their owner', ...notes].map(hintOf),
  ];
}

const hintOf = (note: string): HTMLElement =>
  h('p', { class: 'hint' }, `${note.charAt(0).toUpperCase()}${note.slice(1)}.`);

const nameOf = ({ kind, name }: PastName): readonly (Node | string)[] => [
  h('span', { class: 'kind' }, `${kind} `),
  name,
];

const pointText = ({ revision, time }: PastPoint): string =>
  time === undefined ? `revision ${revision}` : `${clock(time)}, ${age(time)} ago`;

/** Shows a dry run, and undeletes exactly that state if the user confirms. */
async function offer(parent: HTMLElement, object: Deleted, refresh: () => Promise<void>): Promise<void> {
  const { group, resource, kind, namespace, name, deleted } = object;
  const named = { group, resource, namespace, name };
  notice(`Looking for the last state of ${kind} ${name} …`);
  const plan = await post<Undeletion>('/api/undelete', { ...named, at: deleted.revision - 1, dryRun: true });
  notice('');
  const dialog = h('dialog', { 'aria-label': `Undelete ${kind} ${name}` });
  const close = (text: string): HTMLElement => h('button', { type: 'button', onclick: () => dialog.close() }, text);
  const show = (title: string, text: string, result: Undeletion, ...buttons: readonly (HTMLElement | false)[]): void =>
    dialog.replaceChildren(
      h('h2', {}, title),
      h('p', { role: 'status' }, text),
      ...(result.notes ?? []).map(hintOf),
      outcomes(result, result === plan),
      h('div', { class: 'tools' }, ...buttons),
    );
  const confirm = async (): Promise<void> => {
    show(`Undeleting ${kind} ${name} …`, 'It continues if you leave this page.', plan);
    try {
      const request = { ...named, at: plan.point.revision, skipExisting: plan.blocked };
      const result = await post<Undeletion>('/api/undelete', request);
      const text = result.blocked ? 'Nothing was restored: a name is taken.' : `Restored ${countOf(result)}.`;
      show(`${kind} ${name}`, text, result, close('Close'));
    } catch (error) {
      show(`${kind} ${name}`, `The undelete failed, and can be repeated: ${textOf(error)}`, plan, close('Close'));
    }
    await refresh().catch(refreshFailure);
  };
  const action = plan.blocked ? 'Undelete the others' : 'Undelete';
  const canRestore = plan.objects.some(({ outcome }) => outcome === 'restored');
  const taken = plan.blocked ? ' Some names are taken; those objects stay as they are.' : '';
  show(
    `Undelete ${kind} ${name}?`,
    `This restores ${countOf(plan)} as of ${pointText(plan.point)}.${taken}`,
    plan,
    close('Cancel'),
    canRestore && h('button', { type: 'button', class: 'main', onclick: () => void confirm() }, action),
  );
  dialog.onclose = () => dialog.remove();
  parent.append(dialog);
  dialog.showModal();
}

const countOf = ({ objects }: Undeletion): string =>
  plural(objects.filter(({ outcome }) => outcome === 'restored').length, 'object');

function outcomes({ objects }: Undeletion, isPlan: boolean): HTMLElement {
  const sorted = objects.toSorted((a, b) => Number(b.notes.length > 0) - Number(a.notes.length > 0));
  const rows = sorted.slice(0, MAX_ROWS).map((object) => {
    const { outcome, notes } = object;
    const isBad = outcome === 'conflict' || outcome === 'failed';
    return h(
      'tr',
      {},
      h('td', {}, ...nameOf(object), ...notes.map((note) => h('span', { class: 'hint' }, note))),
      h('td', { class: isBad ? 'alarm' : '' }, isPlan && outcome === 'restored' ? 'to restore' : outcome),
    );
  });
  const more = sorted.length > MAX_ROWS && h('p', { class: 'hint' }, `And ${sorted.length - MAX_ROWS} more.`);
  return h('div', { class: 'outcomes' }, h('table', {}, h('tbody', {}, ...rows)), more);
}
