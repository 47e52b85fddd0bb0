import { get, post } from './api.ts';
import type { ApiServerState, BackupState, MemberState, SessionInfo, StoreState } from './contract.ts';
import { button, dot, h, update } from './dom.ts';
import { failure, loading, notice, recovered, refreshFailure, retract } from './notice.ts';
import { size } from './text.ts';
import { storeVerdict } from './verdicts.ts';
import { repeat, type View } from './view.ts';
import { writesPanel } from './writes.ts';

const EVERY_MS = 1_000;
const BACKUP_EVERY_MS = 10_000;
/** The server reuses the state of the members for less than this. */
const STALE_MS = 1_000;

/** When each member was last killed from this page. */
const killedMs = new Map<string, number>();
const killedText = (name: string): string => `Killed ${name} and its API server. They will be restarted.`;

/** Shows the members of the store and the API servers, live. */
export function membersView({ kill }: SessionInfo): View {
  const summary = h('p', { class: 'summary' }, loading());
  const table = h('div', { class: 'scroll' });
  const servers = h('ul', { class: 'plain' });
  const backup = h('div', { class: 'backup' });
  const writes = kill ? writesPanel() : undefined;
  const element = h(
    'section',
    {},
    h('h1', {}, 'Members'),
    summary,
    table,
    h('div', { class: 'panels' }, panel('API servers', servers), panel('Backup', backup)),
    writes?.element,
  );
  const refresh = async (): Promise<void> => {
    const askedMs = performance.now();
    const state = await get<StoreState>('/api/members');
    recovered();
    for (const { name, role } of state.members)
      if (role !== 'down' && askedMs > (killedMs.get(name) ?? 0) + STALE_MS) retract(killedText(name));
    update(summary, ...sentence(state));
    update(table, tableOf(state, kill));
  };
  const refreshServers = async (): Promise<void> =>
    update(servers, ...(await get<readonly ApiServerState[]>('/api/api-servers')).map(serverLine));
  const run = (signal: AbortSignal): void => {
    // A state that cannot be refreshed must not stay on the page as if it were current.
    repeat(EVERY_MS, signal, refresh, (error) => {
      update(summary, dot('bad'), h('strong', {}, 'The state of the members is unknown.'));
      update(table);
      refreshFailure(error);
    });
    repeat(EVERY_MS, signal, refreshServers, () => update(servers, h('li', {}, dot('bad'), 'Their state is unknown.')));
    const showBackup = (state: BackupState | null): void => update(backup, ...backupLines(state));
    repeat(
      BACKUP_EVERY_MS,
      signal,
      () => get<BackupState | null>('/api/backup').then(showBackup),
      () => showBackup(null),
    );
    writes?.run(signal);
  };
  return { title: 'Members', element, run };
}

function panel(title: string, content: HTMLElement): HTMLElement {
  return h('div', {}, h('h2', {}, title), content);
}

function sentence(state: StoreState): readonly (Node | string)[] {
  const { mark, text } = storeVerdict(state);
  return [
    dot(mark),
    h('strong', {}, text),
    ` Term ${state.term}, revision ${state.revision.toLocaleString('en')}.`,
    ...state.alarms.map((alarm) => h('span', { class: 'alarm' }, ` Alarm: ${alarm}.`)),
  ];
}

function backupLines(state: BackupState | null): readonly HTMLElement[] {
  if (state === null) return [h('p', {}, dot('bad'), 'Its state is unknown.')];
  return [
    ...state.lines.map((line) => h('p', {}, state.isProven && dot('good'), line)),
    ...state.problems.map((problem) => h('p', {}, dot('bad'), problem)),
  ];
}

function serverLine({ url, state, problem }: ApiServerState): HTMLElement {
  const detail = problem === '' ? state : `${state} (${problem})`;
  return h('li', { key: url }, dot(state === 'ready' ? 'good' : 'bad'), h('code', {}, url), ` is ${detail}`);
}

function tableOf({ members }: StoreState, kill: boolean): HTMLElement {
  const heads = ['Member', 'Role', 'Log index', 'Lag', 'Size', 'In use', 'etcd API'];
  return h(
    'table',
    { class: 'members' },
    h(
      'thead',
      {},
      h(
        'tr',
        {},
        ...heads.map((text) => h('th', { scope: 'col' }, text)),
        kill && h('th', { scope: 'col' }, h('span', { class: 'hidden' }, 'Kill')),
      ),
    ),
    h('tbody', {}, ...members.map((member) => rowOf(member, kill))),
  );
}

function rowOf(member: MemberState, kill: boolean): HTMLElement {
  const { name, id, role, error, version = '', logIndex = 0, lag, sizeBytes = 0, inUseBytes = 0 } = member;
  const cell = (label: string, text: string): HTMLElement => h('td', { 'data-label': label, class: 'number' }, text);
  const values =
    role === 'down'
      ? [h('td', { colspan: 5, class: 'why', 'data-label': 'Error' }, error ?? '')]
      : [
          cell('Log index', logIndex.toLocaleString('en')),
          cell('Lag', lag?.toLocaleString('en') ?? ''),
          cell('Size', size(sizeBytes)),
          cell('In use', size(inUseBytes)),
          cell('etcd API', version),
        ];
  return h(
    'tr',
    { key: id, class: role },
    h('th', { scope: 'row', title: `id ${id}` }, name === '' ? id : name),
    h('td', { 'data-label': 'Role' }, h('span', { class: `role ${role}` }, role)),
    ...values,
    kill && h('td', { class: 'action' }, killButton(name, role === 'down')),
  );
}

function killButton(name: string, isDown: boolean): HTMLElement {
  const killed = (): void => {
    killedMs.set(name, performance.now());
    notice(killedText(name));
  };
  const onclick = (): void => void post(`/api/members/${encodeURIComponent(name)}/kill`).then(killed, failure);
  return button('Kill', onclick, { class: 'danger', disabled: isDown, 'aria-label': `Kill ${name}` });
}
