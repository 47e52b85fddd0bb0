type Command = 'inject' | 'test' | 'run';

/** The names that faults had up to 0.7.0, which are still read. Those of `inject` apply to the other rows too. */
const FORMER_NAMES: Readonly<Record<Command, Readonly<Record<string, string>>>> = {
  inject: { 'lost-response': 'lose-response' },
  test: { 'failed-write': 'error', 'late-watch': 'delay-watch', 'broken-watch': 'expire-watch' },
  // Only replay files have these. A second word is the fault's `status` or `ending`.
  run: {
    reject: 'error',
    'reject 409': 'conflict',
    'hold-watch deliver': 'delay-watch',
    'hold-watch cut': 'cut-watch',
    'hold-watch expire': 'expire-watch',
    'stale-list': 'stale-read',
    'kill-leader': 'kill',
    'freeze-leader': 'freeze',
    'partition-leader': 'partition',
    'restart-all': 'restart',
  },
};

const rowsOf = (command: Command) => Object.entries({ ...FORMER_NAMES.inject, ...FORMER_NAMES[command] });

/** Returns the current name for a former one, and otherwise undefined. */
export const renamed = (command: Command, name: unknown): string | undefined =>
  rowsOf(command).find(([former]) => former === name)?.[1];

/** Returns the former names of a kind of fault. */
export const formerNamesOf = (command: Command, kind: string): string[] =>
  rowsOf(command).flatMap(([former, current]) => (current === kind ? former : []));

/** Returns a fault of a replay file in its current form. */
export function upgraded(command: Command, fault: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const { kind, outage, status, ending, code = status } = fault;
  const current = (name: unknown): string | undefined => renamed(command, String(name).toLowerCase());
  const name = current(`${kind} ${status ?? ending}`) ?? current(kind) ?? kind;
  return { ...fault, kind: name, outage: current(outage) ?? outage, code };
}
