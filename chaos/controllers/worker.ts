/** A process that runs the searches that `main.ts` sends, side by side. */
import { type Result, type Search, search } from './search.ts';

export interface Order extends Search {
  readonly id: number;
}

export interface Reply {
  readonly id: number;
  readonly result: Result;
}

// Each search listens for signals.
process.setMaxListeners(0);
process.on('disconnect', () => process.exit());
process.on('message', async (order: Order) => {
  const result = await search(order).catch(
    (error: unknown): Result => ({ outcome: 'error', summary: String(error), failures: [], warnings: [] }),
  );
  process.send?.({ id: order.id, result } satisfies Reply);
});
