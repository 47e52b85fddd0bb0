import { eventually } from '../../kit/process.ts';

/** Waits for a change of the server's configuration to take effect. */
export const until = (what: string, holds: () => Promise<boolean>): Promise<true> =>
  eventually(what, async () => (await holds()) || undefined, { timeoutMs: 30_000 });
