import { get, post } from './api.ts';
import type { Change, DiffLine, History, ObjectView, Reversion, Version } from './contract.ts';
import { h, update } from './dom.ts';
import { failure, notice } from './notice.ts';
import { age, clock, plural } from './text.ts';

/** The comparison that is shown for the chosen version. */
type Against = 'before' | 'now' | 'yaml';

/** Creates the panel that lists an object's versions and shows the selected one beside them. */
export function historyPanel(path: string): {
  readonly element: HTMLElement;
  /** The query of requests for this object. It is replaced when a Secret's values are shown or hidden. */
  readonly query: Readonly<Record<string, string>>;
  update(object: ObjectView): Promise<void>;
  gone(): void;
} {
  return new HistoryPanel(path);
}

class HistoryPanel {
  readonly element: HTMLElement;
  query: Readonly<Record<string, string>>;
  readonly #path: string;
  readonly #list = h('div', { class: 'versions' });
  readonly #shown = h('div', { class: 'shown' });
  #current: ObjectView | undefined;
  #versions: readonly Version[] = [];
  #end: History['end'] = 'more';
  /** The selected version, or undefined for the current object. */
  #chosen: string | undefined;
  #against: Against = 'before';
  #withStatus = false;
  #isGone = false;

  constructor(path: string) {
    this.#path = path;
    this.query = { path };
    this.element = h('div', { class: 'history' }, this.#list, this.#shown);
  }

  /** Reads the newest versions when the object has changed. */
  async update(object: ObjectView): Promise<void> {
    if (this.#current?.resourceVersion === object.resourceVersion && !this.#isGone) {
      this.#draw(); // keep showing the stale versions
      return;
    }
    this.#current = object;
    this.#isGone = false;
    if (this.#chosen === undefined) this.#show(object.yaml);
    const { query } = this;
    const { versions, end } = await get<History>('/api/history', query);
    if (query !== this.query) return;
    const known = this.#versions.findIndex(
      ({ resourceVersion }) => resourceVersion === versions.at(-1)?.resourceVersion,
    );
    // Keep the older versions that were already loaded.
    this.#versions = known < 0 ? versions : [...versions, ...this.#versions.slice(known + 1)];
    if (known < 0 || end !== 'more') this.#end = end;
    this.#draw();
    if (this.#chosen !== undefined) await this.#showChosen();
  }

  /** Marks the object as deleted. The panel keeps showing its last state. */
  gone(): void {
    if (this.#isGone || this.#current === undefined) return;
    this.#isGone = true;
    this.#draw();
    if (this.#chosen === undefined) this.#show(this.#current.yaml);
  }

  get #newest(): string {
    return this.#isGone ? 'Last state' : 'Current state';
  }

  async #readOlder(): Promise<void> {
    const last = this.#versions.at(-1);
    if (last === undefined) return;
    const { versions, end } = await get<History>('/api/history', { ...this.query, from: last.resourceVersion });
    this.#versions = [...this.#versions.slice(0, -1), ...versions];
    this.#end = end;
    this.#draw();
  }

  #draw(): void {
    const shown = this.#versions.filter(
      ({ statusOnly }, i) => this.#withStatus || !statusOnly || i === this.#versions.length - 1,
    );
    const hidden = this.#versions.length - shown.length;
    const toggle = (): void => {
      this.#withStatus = !this.#withStatus;
      this.#draw();
    };
    update(
      this.#list,
      h('h2', {}, 'History'),
      h('ol', {}, this.#item(undefined), ...shown.map((version) => this.#item(version))),
      (hidden > 0 || this.#withStatus) &&
        h(
          'button',
          { key: 'status', type: 'button', class: 'quiet', onclick: toggle },
          this.#withStatus ? 'Hide status updates' : `Show ${plural(hidden, 'status update')}`,
        ),
      this.#end === 'more' &&
        h(
          'button',
          { key: 'older', type: 'button', class: 'quiet', onclick: () => void this.#readOlder().catch(failure) },
          'Show older versions',
        ),
      this.#end === 'compacted' &&
        h(
          'p',
          { key: 'end', class: 'hint' },
          'Older versions have been compacted. By default the store keeps them for a few minutes.',
        ),
    );
  }

  /** Creates the list item for a version, or for the current object if `version` is undefined. */
  #item(version: Version | undefined): HTMLElement {
    const isChosen = version?.resourceVersion === this.#chosen;
    const onclick = (): void => {
      this.#chosen = version?.resourceVersion;
      this.#against = 'before';
      this.#draw();
      void this.#showChosen().catch(failure);
    };
    const text = version === undefined ? [h('span', { class: 'who' }, this.#newest)] : this.#textOf(version);
    return h(
      'li',
      { key: version?.resourceVersion ?? 'now' },
      h('button', { type: 'button', 'aria-pressed': String(isChosen), onclick }, ...text),
    );
  }

  #textOf(version: Version): readonly Node[] {
    const isLast = version === this.#versions.at(-1);
    const { writers, changes, moreChanges, resourceVersion } = version;
    const time = writers.reduce((latest, each) => (each.time > latest ? each.time : latest), '');
    const who = [...new Set(writers.map(({ manager }) => manager))].join(', ') || 'unknown writer';
    const fallback =
      isLast && this.#end === 'created'
        ? 'created it'
        : isLast && this.#end === 'compacted'
          ? 'oldest available version'
          : 'no field changed';
    return [
      h('span', { class: 'who' }, who),
      h(
        'span',
        { class: 'when', title: `version ${resourceVersion}` },
        time === '' ? `version ${resourceVersion}` : `${clock(time)}, ${age(time)} ago`,
      ),
      ...(changes.length === 0 ? [h('span', { class: 'change' }, fallback)] : changes.slice(0, 4).map(changeLine)),
      ...(changes.length + moreChanges > 4
        ? [h('span', { class: 'change' }, `and ${changes.length + moreChanges - 4} more`)]
        : []),
    ];
  }

  async #showChosen(): Promise<void> {
    if (this.#against === 'before' && this.#chosen !== undefined && this.#beforeChosen() === undefined)
      this.#against = 'yaml';
    const chosen = this.#chosen;
    const against = this.#against;
    const content = await this.#readChosen();
    // This response may arrive after the response for a later selection.
    if (chosen === this.#chosen && against === this.#against && content !== undefined) this.#show(content);
  }

  #beforeChosen(): Version | undefined {
    return this.#versions[this.#versions.findIndex(({ resourceVersion }) => resourceVersion === this.#chosen) + 1];
  }

  async #readChosen(): Promise<string | readonly DiffLine[] | undefined> {
    const chosen = this.#chosen;
    const current = this.#current;
    if (chosen === undefined || current === undefined) return current?.yaml;
    if (this.#against === 'yaml')
      return (await get<ObjectView>('/api/object', { ...this.query, version: chosen })).yaml;
    const pair =
      this.#against === 'now'
        ? { before: chosen, after: current.resourceVersion }
        : { before: this.#beforeChosen()?.resourceVersion ?? '', after: chosen };
    const isOfStatus = this.#versions.some((each) => each.resourceVersion === chosen && each.statusOnly);
    return get<readonly DiffLine[]>('/api/diff', { ...this.query, ...pair, ...(isOfStatus && { status: 'too' }) });
  }

  #show(content: string | readonly DiffLine[]): void {
    const chosen = this.#chosen;
    const title = chosen === undefined ? this.#newest : `Version ${chosen}`;
    const isNewest = chosen === this.#current?.resourceVersion;
    update(
      this.#shown,
      h('h2', {}, title),
      this.#current?.isSecret === true &&
        !this.#isGone &&
        h(
          'div',
          { key: 'reveal', class: 'tools' },
          h(
            'button',
            { type: 'button', onclick: () => void this.#toggleValues().catch(failure) },
            'reveal' in this.query ? 'Hide values' : 'Show values',
          ),
        ),
      chosen !== undefined &&
        h(
          'div',
          { key: 'tools', class: 'tools' },
          this.#choice('before', 'Changes in this version'),
          !isNewest && this.#choice('now', 'Changes since'),
          this.#choice('yaml', 'YAML'),
          !isNewest &&
            h(
              'button',
              { key: 'restore', type: 'button', onclick: () => void this.#askToRestore(chosen).catch(failure) },
              'Revert to this version …',
            ),
        ),
      typeof content === 'string' ? h('pre', { key: 'yaml', tabindex: '0' }, content) : diffElement(content),
    );
  }

  async #toggleValues(): Promise<void> {
    const query = { path: this.#path, ...(!('reveal' in this.query) && { reveal: 'true' }) };
    const object = await get<ObjectView>('/api/object', query);
    [this.query, this.#current, this.#chosen, this.#versions] = [query, undefined, undefined, []];
    await this.update(object);
  }

  #choice(against: Against, text: string): HTMLElement {
    const onclick = (): void => {
      this.#against = against;
      void this.#showChosen().catch(failure);
    };
    return h(
      'button',
      { key: against, type: 'button', class: 'choice', 'aria-pressed': String(this.#against === against), onclick },
      text,
    );
  }

  async #askToRestore(version: string): Promise<void> {
    const current = this.#current;
    if (current === undefined) return;
    const { lines, notes, seen, isWithheld } = await get<Reversion>('/api/revert', { ...this.query, version });
    const hasChanges = lines.some(({ kind }) => kind === 'added' || kind === 'removed');
    const otherwise = isWithheld ? 'This cannot be reverted here.' : 'Nothing to revert.';
    const dialog = h('dialog', { 'aria-labelledby': 'restore-title' });
    const restore = async (): Promise<void> => {
      dialog.close();
      await post('/api/restore', { path: this.#path, version, seen });
      this.#chosen = undefined;
      await this.update(await get<ObjectView>('/api/object', this.query));
      notice(`Reverted ${current.kind} ${current.name} to version ${version}.`);
    };
    dialog.append(
      h('h2', { id: 'restore-title' }, `Revert ${current.kind} ${current.name} to version ${version}?`),
      h('p', {}, hasChanges ? 'This updates the object as your user, with these changes:' : otherwise),
      ...(hasChanges ? [diffElement(lines)] : []),
      ...notes.map((note) => h('p', { class: 'hint' }, `Note: ${note}.`)),
      h(
        'div',
        { class: 'tools' },
        h('button', { type: 'button', autofocus: true, onclick: () => dialog.close() }, 'Cancel'),
        hasChanges &&
          h('button', { type: 'button', class: 'main', onclick: () => void restore().catch(failure) }, 'Revert'),
      ),
    );
    dialog.onclose = () => dialog.remove();
    document.body.append(dialog);
    dialog.showModal();
  }
}

function changeLine({ path, before, after }: Change): HTMLElement {
  const value = (text: string): Node => h('code', {}, text);
  const what =
    before === undefined
      ? [' set to ', value(after ?? '')]
      : after === undefined
        ? [' removed']
        : [' ', value(before), ' → ', value(after)];
  return h('span', { class: 'change' }, path, ...what);
}

const MARKS = { same: ' ', added: '+', removed: '-', skipped: ' ' } as const;

function diffElement(lines: readonly DiffLine[]): HTMLElement {
  if (lines.every(({ kind }) => kind === 'skipped')) return h('p', { key: 'same' }, 'The two versions are the same.');
  const texts = lines.map(({ kind, text }) =>
    h('span', { class: kind }, kind === 'skipped' ? `··· ${text}` : `${MARKS[kind]} ${text}`),
  );
  return h('pre', { key: 'diff', class: 'diff', tabindex: '0' }, ...texts);
}
