import { get } from './api.ts';
import type { DiffLine, History, ObjectView, Version } from './contract.ts';
import { diffElement, fieldLines, writersText } from './diff.ts';
import { button, h, update } from './dom.ts';
import { failure } from './notice.ts';
import { offerRevert } from './revert.ts';
import { age, clock, plural } from './text.ts';

/** The comparison that is shown for the chosen version. */
type Against = 'before' | 'now' | 'yaml';

/** The query of the requests for an object. With `reveal`, their responses have a Secret's values. */
type Query = { readonly path: string; readonly reveal?: 'true' };

/** Lists an object's versions, and shows the selected one beside them. */
export class HistoryPanel {
  readonly element: HTMLElement;
  readonly query: Query;
  readonly #reverted: () => void;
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
  #mayRevert = false;

  constructor(query: Query, reverted: () => void) {
    this.query = query;
    this.#reverted = reverted;
    this.element = h('div', { class: 'history' }, this.#list, this.#shown);
  }

  get reveals(): boolean {
    return this.query.reveal !== undefined;
  }

  /** Reads the newest versions when the object has changed. */
  async update(object: ObjectView): Promise<void> {
    if (this.#current?.resourceVersion === object.resourceVersion && this.#versions.length > 0 && !this.#isGone) {
      this.#draw(); // updates the ages
      return;
    }
    this.#current = object;
    this.#isGone = false;
    if (this.#chosen === undefined) this.#show(object.yaml);
    const { versions, end, mayRevert } = await get<History>('/api/history', this.query);
    this.#mayRevert = mayRevert;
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
    this.#chosen = undefined;
    update(this.#list);
    this.#show(this.#current.yaml);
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
    const toggleText = this.#withStatus ? 'Hide status updates' : `Show ${plural(hidden, 'status update')}`;
    const older = (): void => void this.#readOlder().catch(failure);
    update(
      this.#list,
      h('h2', {}, 'History'),
      h('ol', {}, this.#item(undefined), ...shown.map((version) => this.#item(version))),
      h(
        'div',
        { class: 'links' },
        (hidden > 0 || this.#withStatus) && button(toggleText, toggle, { key: 'status', class: 'quiet' }),
        this.#end === 'more' && button('Show older versions', older, { key: 'older', class: 'quiet' }),
      ),
      this.#end === 'compacted' &&
        h('p', { class: 'hint' }, 'Older versions have been compacted. “Its changes” also reads the archive.'),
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
    const { writers, changes, resourceVersion } = version;
    const time = writers.reduce((latest, each) => (each.time > latest ? each.time : latest), '');
    const who = writersText(version) || 'unknown writer';
    const end = isLast ? this.#end : 'more';
    const fallback =
      end === 'more' ? 'no field changed' : end === 'compacted' ? 'oldest available version' : `${end} it`;
    return [
      h('span', { class: 'who' }, who),
      h(
        'span',
        { class: 'when', title: `version ${resourceVersion}` },
        time === '' ? `version ${resourceVersion}` : `${clock(time)}, ${age(time)} ago`,
      ),
      ...(changes.length === 0 ? [h('span', { class: 'change' }, fallback)] : fieldLines(version)),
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
      chosen !== undefined &&
        h(
          'div',
          { key: 'tools', class: 'tools' },
          this.#choice('before', 'Changes in this version'),
          !isNewest && this.#choice('now', 'Changes since'),
          this.#choice('yaml', 'YAML'),
          !isNewest &&
            this.#mayRevert &&
            button('Revert to this version…', () => this.#revert(chosen), { key: 'revert' }),
        ),
      typeof content === 'string' ? h('pre', { key: 'yaml', tabindex: '0' }, content) : diffElement(content),
    );
  }

  #choice(against: Against, text: string): HTMLElement {
    const onclick = (): void => {
      this.#against = against;
      void this.#showChosen().catch(failure);
    };
    return button(text, onclick, { key: against, class: 'choice', 'aria-pressed': String(this.#against === against) });
  }

  #revert(version: string): void {
    const what = `${this.#current?.kind} ${this.#current?.name} to version ${version}`;
    const reverted = (): void => {
      this.#chosen = undefined;
      this.#reverted();
    };
    offerRevert(what, { ...this.query, version }, { namespace: this.#current?.namespace ?? '', reverted });
  }
}
