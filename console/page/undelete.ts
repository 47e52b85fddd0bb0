import { post } from './api.ts';
import type { PastName, PastPoint, Undeletion } from './contract.ts';
import { openDialog, type Stage } from './dialog.ts';
import { button, type Child, h, hint } from './dom.ts';
import { inNamespace, plural, pointText } from './text.ts';

/** The rows of a dialog. Failures come first, and then other objects with notes. */
const MAX_ROWS = 300;
/** The rows of each kind for objects without a note. */
const PLAIN_ROWS = 10;

type Outcome = Undeletion['objects'][number];

/** Returns a button that shows a dry run, and undeletes exactly that state if the user confirms. */
export function undeleteButton(object: PastName, deleted: PastPoint, undeleted: () => void): HTMLElement {
  const { group, resource, kind, namespace, name } = object;
  const named = { group, resource, namespace, name };
  const plan = async (): Promise<Stage> => {
    const dryRun = await post<Undeletion>('/api/undelete', { ...named, at: deleted.revision - 1, dryRun: true });
    const { point, blocked } = dryRun;
    const count = dryRun.objects.filter(isRestored).length;
    if (count === 0) return { title: 'Nothing can be restored.', content: outcomes(dryRun, 'to restore') };
    const run = async (): Promise<Stage> => {
      const request = { ...named, at: point.revision, skipExisting: blocked };
      return resultOf(await post<Undeletion>('/api/undelete', request).finally(undeleted));
    };
    const taken = blocked ? ' Some names are taken; those objects stay as they are.' : '';
    const text = `This restores ${plural(count, 'object')}${inNamespace(namespace)} as of ${pointText(point)}.${taken}${failuresOf(dryRun)}`;
    return {
      title: `Undelete ${kind} ${name}?`,
      content: [h('p', {}, text), ...outcomes(dryRun, 'to restore')],
      confirm: { text: blocked ? 'Undelete the others' : 'Undelete', run },
    };
  };
  const onclick = (): void => openDialog(`undelete of ${kind} ${name}`, plan);
  return button('Undelete…', onclick, { 'aria-label': `Undelete ${kind} ${name}` });
}

const isRestored = ({ outcome }: Outcome): boolean => outcome === 'restored';
const isBad = ({ outcome }: Outcome): boolean => outcome === 'conflict' || outcome === 'failed';

function failuresOf({ objects }: Undeletion): string {
  const count = objects.filter(({ outcome }) => outcome === 'failed').length;
  return count === 0 ? '' : ` ${plural(count, 'object')} cannot be restored.`;
}

function resultOf(result: Undeletion): Stage {
  const content = outcomes(result, result.blocked ? 'not restored' : 'restored');
  if (result.blocked) return { title: 'Nothing was restored: a name is taken.', content, isFailure: true };
  const restored = plural(result.objects.filter(isRestored).length, 'object');
  const bad = result.objects.filter(isBad).length;
  if (bad === 0) return { title: `Restored ${restored}.`, content };
  return { title: `Could not restore ${plural(bad, 'object')}; restored ${restored}.`, content, isFailure: true };
}

function outcomes({ objects, notes }: Undeletion, restoredText: string): readonly Child[] {
  const rank = (one: Outcome): number => (isBad(one) ? 0 : one.notes.length > 0 ? 1 : 2);
  const row = (one: Outcome): HTMLElement =>
    h(
      'tr',
      {},
      h(
        'td',
        {},
        h('span', { class: 'kind' }, `${one.kind} `),
        one.name,
        ...one.notes.map((note) => h('span', { class: 'hint' }, note)),
      ),
      h('td', { class: isBad(one) ? 'alarm' : '' }, isRestored(one) ? restoredText : one.outcome),
    );
  const kinds = [...new Set(objects.map(({ kind }) => kind))].map((kind) => objects.filter((one) => one.kind === kind));
  const rows = kinds
    .flatMap((all) => all.filter((one, i) => i < PLAIN_ROWS || !isRestored(one) || one.notes.length > 0))
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, MAX_ROWS);
  const more = objects.length > rows.length && hint(`and ${objects.length - rows.length} more`);
  const counts =
    objects.length > 1 && h('p', {}, `By kind: ${kinds.map((all) => `${all[0]?.kind} ${all.length}`).join(', ')}.`);
  const table = h('table', {}, h('tbody', {}, ...rows.map(row)));
  return [counts, ...notes.map(hint), h('div', { class: 'outcomes', tabindex: '0' }, table, more)];
}
