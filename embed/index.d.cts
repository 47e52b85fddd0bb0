// The types of keelson.d.ts, for CommonJS modules.
import type * as keelson from './keelson.js' with { 'resolution-mode': 'import' };

export type * from './keelson.js' with { 'resolution-mode': 'import' };
export const startCluster: typeof keelson.startCluster;
