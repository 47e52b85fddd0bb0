import type { Transcript } from './transcript.ts';

/** An etcdctl that works on one store. Both stores get the same commands in the same order. */
export interface Ctl extends Pick<Transcript, 'run' | 'start' | 'ended' | 'note' | 'store'> {
  /** 4 for etcdctl 3.4. Scenarios check it for the features that the version supports. */
  readonly minor: number;
  /** A folder of this store's own. */
  readonly folder: string;
}

export type Scenario = (ctl: Ctl) => Promise<void>;
