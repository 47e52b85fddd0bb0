import { channel } from 'node:diagnostics_channel';

/** A channel, because a bundle and its launcher each have their own copy of this module. */
export const STARTED = channel('keelson:started');

/** Reports that this process has run its startup code, which is therefore worth caching (`code-cache.ts`). */
export const noteStarted = (): void => STARTED.publish({ isLast: false });

/** Reports what `noteStarted` does, for a process that is about to be killed. */
export const noteFinished = (): void => STARTED.publish({ isLast: true });
