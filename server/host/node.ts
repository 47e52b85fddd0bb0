import type { Host } from './host.ts';
import { servingHost } from './serving.ts';

/** This machine. */
export const nodeHost: Host = {
  ...servingHost,
  // Most commands need no RocksDB.
  openStorage: async () => ({
    ...(await import('../../history/archive/member-io.ts')).restoreIo(),
    soon: (run) => void setImmediate(run),
  }),
};
