/**
 * The view state that is not part of the address. It is stored in the browser's history entry, so Back and Reload
 * restore it, and following a link resets it.
 */
export interface Place {
  /** How far the page was scrolled, in pixels. */
  readonly top: number;
  /** The number of items that each extended list shows, by key. */
  readonly lengths: Readonly<Record<string, number>>;
  /** Whether each collapsible section that the user has toggled is open, by key. */
  readonly open: Readonly<Record<string, boolean>>;
}

const START: Place = { top: 0, lengths: {}, open: {} };

export const place = (): Place => ({ ...START, ...(history.state as Partial<Place> | null) });

export const keepPlace = (part: Partial<Place>): void => history.replaceState({ ...place(), ...part }, '');

/** Saves the scroll position when the user leaves a page. */
export function keepScroll(): void {
  // The browser would scroll before there is anything to scroll to.
  history.scrollRestoration = 'manual';
  const keep = (): void => keepPlace({ top: scrollY });
  addEventListener('click', keep, { capture: true });
  addEventListener('pagehide', keep);
}

/** Saves the state of the sections that the user collapses or expands in `element`. */
export function keepFolds(element: HTMLElement): void {
  element.addEventListener('click', ({ target }) => {
    const summary = target instanceof Element && target.closest('a') === null ? target.closest('summary') : null;
    const details = summary?.parentElement;
    if (!(details instanceof HTMLDetailsElement) || details.dataset['key'] === undefined) return;
    // The click has not toggled the section yet.
    keepPlace({ open: { ...place().open, [details.dataset['key']]: !details.open } });
  });
}
