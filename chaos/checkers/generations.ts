import type { Violations } from './operation.ts';

/** The clusters of a run: the first one, and the one that a restore or recovery has made of it. */
export type Side = 'original' | 'successor';

/** What the machines of a run with several generations did. The flags are facts that only the simulator knows. */
export type GenerationEvent = { readonly master: string } & (
  | {
      readonly type: 'served';
      /** Whether a successor was within its reach during its whole start, and its own cluster was not running. */
      readonly couldKnow: boolean;
    }
  | {
      readonly type: 'fenced';
      /** Whether it has been down or cut off since its successor began, or at that time. */
      readonly wasInterrupted: boolean;
    }
  /** The operator or its running cluster has overruled the successor. */
  | { readonly type: 'released' }
);

/** The masters of a healed network, after they have had time to find each other. */
export interface GenerationsOutcome {
  readonly phase: string;
  /** The sides of which every master must accept writes, and those of which none may. */
  readonly running: readonly Side[];
  readonly stopped: readonly Side[];
  readonly masters: readonly {
    readonly name: string;
    readonly side: Side;
    readonly acceptsWrites: boolean;
    readonly hasData: boolean;
    readonly reportsConflict: boolean;
  }[];
}

/** Checks that only an interrupted master fences itself, and that none serves against what it knows or could know. */
export function checkFencing(events: readonly GenerationEvent[]): Violations {
  const marked = new Set<string>();
  return events.flatMap((event) => {
    const { master } = event;
    if (event.type === 'served') {
      if (marked.has(master)) return `${master} served although it had fenced itself`;
      return event.couldKnow ? `${master} served although it could reach its successor or the archive` : [];
    }
    if (event.type === 'released') marked.delete(master);
    else marked.add(master);
    return event.type === 'fenced' && !event.wasInterrupted ? `${master} fenced itself, but was never interrupted` : [];
  });
}

/** Checks that the right clusters run with their data, and that a conflict is reported exactly if two do. */
export function checkCoexistence({ phase, running, stopped, masters }: GenerationsOutcome): Violations {
  const writing = masters.filter(({ acceptsWrites }) => acceptsWrites);
  const isSplit = new Set(writing.map(({ side }) => side)).size > 1;
  return masters
    .flatMap(({ name, side, acceptsWrites, hasData, reportsConflict }) => {
      if (!acceptsWrites) return running.includes(side) ? `${name} accepts no writes` : [];
      if (stopped.includes(side)) return `${name} accepts writes beside its successor`;
      if (!hasData) return `${name} has lost its data`;
      return reportsConflict === isSplit ? [] : `${name} reports ${isSplit ? 'no' : 'a'} conflict`;
    })
    .map((text) => `${phase}: ${text}`);
}
